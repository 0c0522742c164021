using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>The replies that feature level 7 corrects. Each case also has the reply of level 6, which must not change.</summary>
public sealed class QueryReplyTests
{
    private static readonly string[] Setup =
    [
        "FT.CREATE i SCHEMA n NUMERIC at NUMERIC id NUMERIC r NUMERIC t AS title TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2",
        "HSET a t 1.0 n 25.0",
        "HSET b n 3 at 1700000000123 id 9007199254740993 r 0.12345678901234 v floats:1",
        "FT.CREATE j ON JSON SCHEMA $.n AS n NUMERIC $.m AS m NUMERIC",
        """JSON.SET c $ {"n":1e16,"m":[2.0,1],"id":18446744073709551615}""",
    ];

    [Theory]
    [InlineData("25.0", "25")]
    [InlineData("100", "100")]
    [InlineData("+01.50", "1.5")]
    [InlineData("-0.0", "0")]
    [InlineData(".0000000000000000", "0")]
    [InlineData("1.700000000123E12", "1700000000123")]
    [InlineData("-Infinity", "-inf")]
    [InlineData("9223372036854775800", "9223372036854775800")]
    [InlineData("9223372036854775800.00", "9223372036854775800")]
    [InlineData("0.123456789012345678901230", "0.12345678901234567890123")]
    [InlineData("[1.0]", "[1.0]")]
    [InlineData("", "")]
    public void Stored_number_loses_its_decoration_but_no_digit(string stored, string expected) =>
        Assert.Equal(expected, TestLog.Text(ExactNumber.Normalize(TestLog.Bytes(stored), WorkBudget.Unlimited()).ToArray()));

    [Theory]
    [InlineData("i @n>9 RETURN 2 n title", "a, [n, 25, title, 1.0]", "a, [n, 25.0, title, 1.0]")]
    [InlineData("j * RETURN 2 n m", "c, [n, 10000000000000000, m, [2.0,1]]", "c, [n, 1e16, m, [2.0,1]]")]
    [InlineData("i @n>9 RETURN 4 t n AS t", "a, [t, 1.0]", "a, [t, 1.0, t, 25.0]")]
    [InlineData("i @n>9 RETURN 3 __key AS k", "a, [k, a]", "a, []")]
    [InlineData("j * RETURN 1 __key", "c, [__key, c]", "c, []")]
    [InlineData("i @n>9 SORTBY n", "a, [n, 25.0, t, 1.0]", "a, [t, 1.0, n, 25.0]")]
    [InlineData("i @n>9 SORTBY title", "a, [title, 1.0, t, 1.0, n, 25.0]", "a, [t, 1.0, n, 25.0]")]
    [InlineData("i @n<9 SORTBY at WITHSORTKEYS NOCONTENT", "b, #1700000000123", "b, $1.70000000012e+12")]
    [InlineData("i `*=>[KNN 1 @v $q AS d]` RETURN 3 id n d SORTBY n PARAMS 2 q floats:3",
        "b, [d, 4, n, 3, id, 9007199254740993]", "b, [id, 9007199254740993, n, 3, d, 4]")]
    public void Search_shows_the_values_that_Redis_shows(string arguments, string current, string old) =>
        Check($"FT.SEARCH {arguments} DIALECT 2", $"[1, {current}]", $"[1, {old}]");

    [Theory]
    [InlineData("i @n<9 LOAD 2 id r APPLY @r*1 AS s",
        "id, 9007199254740993, r, 0.12345678901234, s, 0.123456789012", "id, 9007199254740992, r, 0.123456789012, s, 0.123456789012")]
    [InlineData("j * LOAD 1 $.id", "$.id, 18446744073709551615", "$.id, 1.84467440737e+19")]
    [InlineData("j * GROUPBY 1 @m REDUCE SUM 1 @m AS s DIALECT 3", "m, [[2.0,1]], s, 2", "m, 2, s, 2")]
    [InlineData("i @n>9 GROUPBY 0 REDUCE MIN 1 @r AS low REDUCE MAX 1 @r AS high", "low, inf, high, -inf", "low, nil, high, nil")]
    public void Aggregation_shows_whole_values(string arguments, string current, string old) =>
        Check($"FT.AGGREGATE {arguments}", $"[1, [{current}]]", $"[1, [{old}]]");

    [Theory]
    [InlineData("to_number('10')>to_number('9')", "[1, [x, 1]]")]
    [InlineData("to_number('ten')", "-Could not convert 'ten' to a number")]
    [InlineData("to_str(10)>to_str('9')", "[1, [x, 0]]")]
    [InlineData("to_str(NULL)", "[1, [x, ]]")]
    public void Values_can_be_converted(string expression, string expected) => Check(
        $"FT.AGGREGATE j * APPLY {expression} AS x",
        expected,
        $"-Unknown function name '{expression.Split('(')[0]}' at offset 0: there is no such function");

    [Theory]
    [InlineData("FT.SEARCH j * FORMAT STRING NOCONTENT", "[1, c]")]
    [InlineData("FT.AGGREGATE j * FORMAT string", "[1, []]")]
    [InlineData("FT.SEARCH j * FORMAT XML", "-Bad arguments for FORMAT: expected STRING or EXPAND")]
    public void Format_is_an_option(string line, string expected) => Check(line, expected, "-Unknown argument `FORMAT` at position 3");

    [Theory]
    [InlineData("FT.SEARCH x *", "-No such index x: no such index", "-x: no such index")]
    [InlineData("FT.AGGREGATE x *", "-No such index x: no such index", "-x: no such index")]
    [InlineData("FT.ALTER x SCHEMA ADD t TAG", "-Unknown index name x: no such index", "-Unknown index name")]
    [InlineData("FT.ALIASADD y x",
        "-Unknown index name (or name is an alias itself) x: no such index", "-Unknown index name (or name is an alias itself)")]
    public void Absent_index_is_reported_in_the_words_of_Redis_7_and_8(string line, string current, string old) =>
        Assert.Equal((current, old), (StoreAt(FeatureLevel.Current).Do(line), StoreAt(FeatureLevel.V6).Do(line)));

    [Theory]
    [InlineData(FeatureLevel.V7, 12)]
    [InlineData(FeatureLevel.V6, 10)]
    public void Sort_by_no_property_keeps_all_rows(int level, int rows)
    {
        var store = StoreAt(level);
        for (var i = 0; i < 10; i++) store.Do($"HSET k{i} n 1");

        Assert.Equal($"[12, {string.Join(", ", Enumerable.Repeat("[]", rows))}]", InScript(store, "FT.AGGREGATE i * SORTBY 0"));
    }

    private static void Check(string line, string current, string old)
    {
        var store = StoreAt(FeatureLevel.Current);
        Assert.Equal(current, store.Read(line));
        Assert.Equal(current, InScript(store, line));
        Assert.Equal(old, InScript(StoreAt(FeatureLevel.V6), line));
    }

    /// <summary>Runs a query in the log, and returns its RESP2 reply.</summary>
    private static string InScript(SearchStore store, string line) => store.Do($"EVAL `return redis.pcall(unpack(ARGV))` 0 {line}");

    private static SearchStore StoreAt(int level)
    {
        var store = new SearchStore(TestLog.AtLevel(level));
        foreach (var line in Setup) Assert.DoesNotMatch("^-", store.Do(line));
        return store;
    }
}
