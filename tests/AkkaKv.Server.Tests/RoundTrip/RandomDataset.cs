using System.Globalization;
using System.Text;

namespace AkkaKv.Server.Tests.RoundTrip;

/// <summary>Generates the commands that fill a store with every type of data. Each character of a string stands for one byte.</summary>
internal sealed class RandomDataset(int seed)
{
    /// <summary>The max-value-size that the store needs for <see cref="Large"/>.</summary>
    public const int ValueBytesMax = 2 * 1024 * 1024;

    /// <summary>More elements than one command can add to a collection.</summary>
    public const int LargeCount = 33_500;

    /// <summary>The year 2100 in Unix milliseconds, so that nothing expires during a test.</summary>
    private const long Future = 4_102_444_800_000;

    private static readonly string[] Types = ["string", "list", "set", "zset", "hash", "stream"];
    private static readonly string[] SpecialScores = ["inf", "-inf", "0", "5e-324", "1.7976931348623157e308", "9007199254740993", "0.1"];

    private readonly Random _random = new(seed);

    /// <summary>Many small keys in several databases, function libraries and scripts.</summary>
    public IEnumerable<string[]> Small()
    {
        var commands = new List<string[]>();
        foreach (var database in (int[])[15, _random.Next(1, 15), 0])
        {
            commands.Add(["SELECT", $"{database}"]);
            commands.AddRange(Key("", Types[_random.Next(Types.Length)], 3));
            for (var i = 0; i < 60; i++)
                commands.AddRange(Key($"{i}:{Bytes(6)}", Types[i % Types.Length], _random.Next(1, 40)));
            commands.AddRange(UnusualStreams());
        }

        foreach (var name in (string[])["shared", $"only{seed}"])
        {
            commands.Add(["FUNCTION", "LOAD", $"#!lua name={name}\nredis.register_function('{name}', function() return {seed} end)"]);
            commands.Add(["SCRIPT", "LOAD", $"return '{name} {seed}'"]);
        }

        return commands;
    }

    /// <summary>Search indexes with aliases and documents in database 0. One has the same name for all seeds.</summary>
    public IEnumerable<string[]> Indexes() => new[]
    {
        "SELECT 0",
        $"FT.CREATE shared PREFIX 1 doc: STOPWORDS 1 x SCHEMA t AS text{seed} TEXT WEIGHT 0.3 SORTABLE",
        "FT.ALTER shared SCHEMA ADD weight NUMERIC",
        $"FT.CREATE only{seed} ON JSON SCHEMA $.v AS v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 M 5",
        "FT.ALIASADD shared-alias shared",
        $"HSET doc:{seed} t words weight {_random.Next()}",
    }.Select(static command => command.Split(' '));

    /// <summary>One large collection of each type, and values of the maximum size alone and between short ones.</summary>
    public IEnumerable<string[]> Large()
    {
        var commands = Types.Skip(1).SelectMany(type => Key($"large {type}", type, LargeCount)).ToList();
        var (longest, medium) = (Bytes(ValueBytesMax), Bytes(200_000));
        commands.Add(["SET", "long string", longest]);
        commands.Add(["SET", Bytes(20_000), "long key"]);
        foreach (var element in (string[])["first", medium, longest, "", medium + "2"])
        {
            commands.Add(["RPUSH", "long list", element]);
            commands.Add(["SADD", "long set", element]);
            commands.Add(["ZADD", "long zset", Score(), element]);
            commands.Add(["HSET", "long hash", Bytes(8), element]);
            commands.Add(["XADD", "long stream", "*", "field", element]);
        }

        return commands;
    }

    private IEnumerable<string[]> Key(string key, string type, int count)
    {
        IEnumerable<string[]> commands = type switch
        {
            "string" => [["SET", key, Element()]],
            "list" => Batches("RPUSH", key, count, _ => [Element()]),
            "set" => Batches("SADD", key, count, i => [Unique(i)]),
            "zset" => Batches("ZADD", key, count, i => [Score(), Unique(i)]),
            "hash" => Hash(key, count),
            _ => Stream(key, count),
        };
        return _random.Next(3) == 0 ? commands.Append(["PEXPIREAT", key, Expiry()]) : commands;
    }

    private IEnumerable<string[]> Hash(string key, int count)
    {
        var fields = Enumerable.Range(0, count).Select(Unique).ToList();
        var expiring = PickRandom(fields, percent: count == LargeCount ? 10 : 50 * _random.Next(3));
        return Batches("HSET", key, count, i => [fields[i], Element()])
            .Concat(expiring.Chunk(3).Select(batch => (string[])["HPEXPIREAT", key, Expiry(), "FIELDS", $"{batch.Length}", .. batch]));
    }

    /// <summary>Groups read part of the stream before entries are deleted and trimmed, so some pending entries have no message.</summary>
    private IEnumerable<string[]> Stream(string key, int count)
    {
        var ids = Enumerable.Range(1, count).Select(i => $"{i}-{_random.Next(3)}").ToList();
        foreach (var id in ids)
            yield return ["XADD", key, id, .. Enumerable.Range(0, 2 * _random.Next(1, 3)).Select(_ => Element())];
        for (var groups = count == LargeCount ? 2 : _random.Next(3); groups > 0; groups--)
        {
            var group = $"group {groups}";
            yield return ["XGROUP", "CREATE", key, group, "0"];
            yield return ["XGROUP", "CREATECONSUMER", key, group, "idle"];
            foreach (var consumer in (string[])["", Bytes(5)])
            {
                var delivered = 1 + _random.Next(Math.Min(count, 1500));
                yield return ["XREADGROUP", "GROUP", group, consumer, "COUNT", $"{delivered}", "STREAMS", key, ">"];
            }

            yield return ["XACK", key, group, "0-1", .. PickRandom(ids, percent: 20)];
            yield return ["XCLAIM", key, group, "claimer", "0", ids[0], "TIME", $"{_random.Next()}", "RETRYCOUNT", $"{_random.Next(9)}"];
        }

        if (count == LargeCount || _random.Next(2) == 0)
            yield return ["XDEL", key, "0-1", .. PickRandom(ids, percent: count == LargeCount ? 1 : 30)];
        if (count == LargeCount || _random.Next(2) == 0)
            yield return ["XTRIM", key, "MINID", $"{_random.Next(Math.Min(count + 3, 50))}"];
    }

    private static IEnumerable<string[]> UnusualStreams() => ((string[])
    [
        "XGROUP CREATE unused group $ MKSTREAM",
        "XGROUP CREATE bare group $ MKSTREAM", "XGROUP DESTROY bare group",
        "XADD emptied 5-1 a 1", "XDEL emptied 5-1",
        "XADD trimmed 5-1 a 1", "XGROUP CREATE trimmed group 0", "XREADGROUP GROUP group reader STREAMS trimmed >",
        "XTRIM trimmed MAXLEN 0",
        "XADD moved 5-1 a 1", "XSETID moved 90-0 ENTRIESADDED 70 MAXDELETEDID 80-0", "XGROUP CREATE moved group 99-0 ENTRIESREAD 60",
        "XADD rewound 9-0 a 1", "XGROUP CREATE rewound group 0", "XREADGROUP GROUP group reader STREAMS rewound >",
        "XTRIM rewound MAXLEN 0", "XSETID rewound 2-0 MAXDELETEDID 1-0", "XADD rewound 3-0 a 1",
        "XADD full 18446744073709551615-18446744073709551615 a 1",
    ]).Select(static line => line.Split(' '));

    private static IEnumerable<string[]> Batches(string command, string key, int count, Func<int, string[]> element) =>
        Enumerable.Range(0, count).Select(element).Chunk(1000).Select(
            batch => (string[])[command, key, .. batch.SelectMany(static e => e)]);

    private List<string> PickRandom(List<string> all, int percent) => [.. all.Where(_ => _random.Next(100) < percent)];

    private string Expiry() => $"{Future + _random.Next()}";

    private string Score() => _random.Next(4) == 0
        ? SpecialScores[_random.Next(SpecialScores.Length)]
        : Math.ScaleB(_random.NextDouble() - 0.5, _random.Next(-80, 80)).ToString("R", CultureInfo.InvariantCulture);

    private string Unique(int index) => index == 0 ? "" : $"{index}:{Element()}";

    private string Element() => _random.Next(1000) switch
    {
        < 50 => "",
        < 300 => _random.Next(-1000, 1000).ToString(CultureInfo.InvariantCulture),
        < 980 => Bytes(_random.Next(1, 20)),
        < 999 => Bytes(_random.Next(20, 500)),
        _ => Bytes(_random.Next(500, 20_000)),
    };

    private string Bytes(int length)
    {
        var bytes = new byte[length];
        _random.NextBytes(bytes);
        return Encoding.Latin1.GetString(bytes);
    }
}
