using System.Globalization;

namespace AkkaKv.Testing;

/// <summary>The pools that templates draw from. They are small, so that commands meet each other's keys, members and ids.</summary>
internal static class Values
{
    private const string Max = "9223372036854775807";
    private const string Min = "-9223372036854775808";

    /// <summary>Every key that an episode starts with, of each type, and one that does not exist.</summary>
    private static readonly string[] AnyKey = ["str1", "list1", "set1", "hash1", "zset1", "stream1", "missing"];

    private static readonly Dictionary<string, string[]> Keys = new()
    {
        ["str"] = ["str1", "str2", "str3"],
        ["hll"] = ["hll1", "hll2", "hll3"],
        ["list"] = ["list1", "list1", "list2"],
        ["set"] = ["set1", "set2", "set3"],
        ["hash"] = ["hash1", "hash1", "hash2"],
        ["zset"] = ["zset1", "zset2"],
        ["zsource"] = ["zset1", "zset2", "zset1", "zset2", "set1"],
        ["geo"] = ["geo1", "geo2"],
        ["stream"] = ["stream1", "stream1", "stream1", "stream1", "stream2"],
        ["bf"] = ["bf1", "bf1", "bf2"],
        ["cf"] = ["cf1", "cf1", "cf2"],
        ["cms"] = ["cms1", "cms2", "cms1", "cms2", "cms3"],
        ["topk"] = ["topk1", "topk1", "topk2"],
        ["tdigest"] = ["tdigest1", "tdigest2", "tdigest1", "tdigest2", "tdigest3"],
        ["sug"] = ["sug1", "sug1", "sug2"],
        ["vset"] = ["vset1", "vset1", "vset2", "vset3", "vset4"],
        ["doc"] = ["doc1", "doc1", "doc2"],
        ["sortable"] = ["list1", "list2", "set1", "zset1"],
        ["key"] = AnyKey,
    };

    private static readonly Dictionary<string, ArgumentTemplate> Patterns = new()
    {
        ["expiry"] = new("(EX <seconds>|PX <milliseconds>|EXAT <unix-seconds>|PXAT <unix-milliseconds>)"),
        ["references"] = new("(KEEPREF|DELREF|ACKED)"),
        ["trim"] = new("(MAXLEN [=] <count>|MINID [=] <id>|MAXLEN <count>|MINID <id>|MAXLEN ~ (<count>|1000) [LIMIT <count>])"),
        ["geo-option"] = new("(WITHCOORD|WITHDIST|WITHHASH|ASC|DESC|COUNT <count>|COUNT 1000 ANY)"),
        ["geo-center"] = new("(FROMMEMBER <member>|FROMLONLAT <point>)"),
        ["geo-shape"] = new("(BYRADIUS <distance> <unit>|BYBOX <distance> <distance> <unit>)"),
        ["schema-field"] = new(
            "(<member>|$.a) [AS <member>] (TEXT [WEIGHT <float>]|TAG [SEPARATOR <member>]|NUMERIC|GEO"
            + "|VECTOR (FLAT|HNSW) 6 TYPE (FLOAT32|INT8) DIM <count> DISTANCE_METRIC (L2|COSINE)) {SORTABLE|INDEXMISSING|NOINDEX}"),
        ["vector"] = new("VALUES 3 <component> <component> <component>"),
        ["sort-option"] = new("(BY (w_*|h_*->f|nosort)|GET (#|w_*|h_*->f|x)|LIMIT <index> <index>|ASC|DESC|ALPHA)"),
    };

    /// <summary>Arguments that are wrong in most positions.</summary>
    public static string[] Junk { get; } =
        ["", "junk", "-1", "0", "1.5", " 1", "+1", "01", "-0", "nan", "inf", "1e400", "99999999999999999999", "(", "NX", "COUNT", "FIELDS"];

    /// <summary>DUMP payloads that the reference server has produced.</summary>
    public static List<string> Dumps { get; } = [];

    public static T Pick<T>(this Random random, IReadOnlyList<T> values) => values[random.Next(values.Count)];

    public static IEnumerable<string> Draw(string pool, Random random)
    {
        if (Patterns.TryGetValue(pool, out var pattern)) return pattern.Generate(random);
        if (Keys.TryGetValue(pool, out var keys)) return [random.Pick(random.Next(10) == 0 ? AnyKey : keys)];
        return pool == "point" ? Point(random) : [Scalar(pool, random)];
    }

    private static string Scalar(string pool, Random random)
    {
        string Of(params string[] values) => random.Pick(values);
        string Mostly(string usual, params string[] odd) => random.Next(7) == 0 ? Of(odd) : usual;
        string Between(long min, long max, long unit = 1) => (random.NextInt64(min, max + 1) * unit).ToString(CultureInfo.InvariantCulture);
        string Long() => Of("a", "b", "\xff") + new string('x', random.Pick([63, 64, 300, 2000, 9000])) + Of("", "1");
        string Operand() => Of("0", "1", "2", "-1.5", "null", "\"ab\"", "\"b\"", "\"2\"", "\"\"", "[1,\"b\"]");
        string Operator() => $" {random.Pick("+ - * / % ** == != < <= > >= in in and or && ||".Split(' '))} ";
        string Term() => Of("", "", "not ") + Of(".a", ".b", ".c", Operand()) + Operator() + Of(".a", ".b", Operand());

        return pool switch
        {
            "member" => Mostly(Of("a", "b", "c", "d", "ab", "B", "1", "2", "10", ""), Long(), "m" + Between(0, 999), "a\0b", "\xff", "-1"),
            "value" => Mostly(Of("", "a", "abc", "hello world", "ohmytext", "10", "-3", "1.5"), Long()[..^60], "\0\xff\r\n", " 1", "007"),
            "bits" => Of("\0\0\0", "\xff\xff\xff", "\xff\xf0\0", "\0\x0f\xff", new string('\xff', 70), new string('\0', 70) + "\x01"),
            "small" => Between(-2, 12),
            "int" => Mostly(Between(-20, 300), Max, Min, "9223372036854775806", "-9223372036854775807", "4294967296", "2147483648"),
            "float" => Mostly(Of("0", "1", "-1", "0.5", "-2.25", "100", "1e3", "3.0"), "inf", "-inf", ".5", "5.", "+2", "1E2"),
            "index" => Mostly(Between(-9, 9), Max, Min, "100", "-100", "2147483648", "-2147483649", "4294967297"),
            "count" => Mostly(Between(0, 5), "-1", "100", Max, Min, "4294967297"),
            "draws" => Mostly(Between(-5, 5), "1000", "-1000", Min, Max),
            "offset" => Mostly(Between(0, 40), "-1", "5000", "70000", Max),
            "bittype" => Mostly(Of("i", "u") + Of("1", "4", "5", "8", "16", "31", "32", "63"), "i64", "i64", "u64", "i0", "I8", "i65"),
            "bitoffset" => Mostly(Of("", "#") + Between(0, 20), "-1", "#-1", "5000", Max),
            "score" => Mostly(Between(-3, 6), "inf", "-inf", "+inf", "1.5", "-0", "0.25", "1e17", "1e-7", "0x10", "123456789.125"),
            "rate" => Mostly(Of("0.001", "0.01", "0.1", "0.5", "0.9"), "0", "1", "-0.1", "1e-30", "5e-324"),
            "weight" => Mostly(Between(-2, 3), "inf", "-inf", "0.5"),
            "bound" => Of("", "", "(") + Mostly(Of(Between(-3, 6), Between(-3, 6), "-inf", "+inf"), "1.5", "inf", "-0", "1e400", ""),
            "lexbound" => Of("-", "+", "[" + Scalar("member", random), "(" + Scalar("member", random)),
            "pattern" => Of("*", "a*", "?", "[a-c]", "[^a]*", "*b", "\\a", "[", "[c-a]", "a\\", "", "**?", "[]", "[a-]", "m*[0-4]"),
            "digest" => Of("78af5f94892f3950", "E6C632B61E964E1F", "0000000000000000", "abc"),
            "dump" => random.Pick(Dumps),
            "json" => Mostly(JsonSamples.Value(random), "{", "", "1e999", "\"\xff\""),
            "document" => JsonSamples.Document(random),
            "path" => Mostly(JsonSamples.Path(random), "$[", "$.", "", "$[?(@.a=~'(')]"),
            "search-index" => Mostly(Of("index1", "index1", "index2", "index3"), "", "\xff"),
            "query" => Mostly(Of("*", "@a:{a|abc|10}", "-@b:[0 (5]", "hello | ohmy*", "@c:\"\"", "ismissing(@a)"), "(", "@a:{", "$p", ""),
            "component" => Between(-9999, 9999) + "e-3",
            "attributes" => Mostly($"{{\"a\":{Operand()},\"b\":[1,{Operand()}],\"c\":{Of("true", "{}", Operand())}}}", "x", "{\"a\":1"),
            "filter" => Mostly(Term() + Of("", Operator() + Term(), $"{Operator()}({Term()})"), "", "(", "1 $ 2", ".a in [1 2]", ".a = 1"),
            "timeout" => "0.001",
            "unit" => Of("m", "km", "km", "KM", "mi", "ft"),
            "distance" => Mostly(Of("50", "200", "1000", "30000", "500000"), "0", "-1", "0.5", "inf"),
            "group" => Mostly(Of("g1", "g1", "g2"), "g3"),
            "consumer" => Of("c1", "c2", "c3"),
            "idle" => Mostly(Of("0", "0", "1000000"), "-1"),
            "age" => Between(100, 9_999, 100_000),
            "id" => Mostly(Between(1, 6) + Of("", "-0", "-1", "-1"), "0", "0-1", "18446744073709551615-18446744073709551615", "7-0"),
            "new-id" => Mostly(Between(5, 12) + Of("", "-1", "-*"), "*", "0-0", "0-*", "18446744073709551615-18446744073709551615"),
            "range-id" => Of("-", "+", Scalar("id", random), Scalar("id", random), "(" + Scalar("id", random)),

            // Expiry times are far apart, so that no comparison between two of them depends on when the commands ran.
            "seconds" => Mostly(Between(1_000, 99_999, 100), "0", "-1", Max, Min),
            "milliseconds" => Mostly(Between(1_000, 99_999, 100_000), "0", "-1", Max, Min),
            "unix-seconds" => Mostly(Between(40, 44, 100_000_000), "0", "-1", "100000", Max, "100000000000"),
            "unix-milliseconds" => Mostly(Between(40, 44, 100_000_000_000), "0", "-1", "4000000000499", "4000000000500", Max),
            _ => throw new ArgumentException($"Unknown pool '{pool}'.", nameof(pool)),
        };
    }

    private static string[] Point(Random random)
    {
        var (longitude, latitude) = random.Next(8) > 0
            ? (13 + (random.NextDouble() * 3), 37 + (random.NextDouble() * 2))
            : ((random.NextDouble() * 362) - 181, (random.NextDouble() * 172) - 86);
        return [longitude.ToString("F6", CultureInfo.InvariantCulture), latitude.ToString("F6", CultureInfo.InvariantCulture)];
    }
}
