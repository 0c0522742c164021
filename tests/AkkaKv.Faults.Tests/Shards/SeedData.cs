using System.Text;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Faults.Tests.Shards;

/// <summary>Keys of all types in several databases, and a function library. No client changes them once they are written.</summary>
internal static class SeedData
{
    /// <summary>A key's name is this prefix, its type, a colon and a unique suffix.</summary>
    public const string Prefix = "seed:";

    /// <summary>A function that returns the string in its key.</summary>
    public const string Function = "seed_get";

    private const int Kinds = 12;
    private const int CommandsPerBatch = 1000;
    private const int ElementsPerCommand = 500;
    private const string Day = "86400000";

    /// <summary>Some keys expire at times that are spread over this period, and thus before, during and after their moves.</summary>
    private const int ShortLifetimeMillisecondsMax = 600_000;

    /// <summary>The databases with keys. Half of the keys are in the first.</summary>
    public static IReadOnlyList<string> Databases { get; } = ["0", "1", "15"];

    /// <summary>Some strings of the first database with their values, in slots all over the range.</summary>
    public static IEnumerable<(string Key, string Value)> Samples =>
        Enumerable.Range(0, 50).Select(static i => SmallKey(i * Kinds)[0]).Select(static set => (set[1], set[2]));

    public static void Write(FailoverConnection connection, int keys)
    {
        var library = $"#!lua name=seed\nredis.register_function('{Function}', function(keys) return redis.call('get', keys[1]) end)";
        foreach (var batch in LargeKeys(elements: Math.Max(keys / 20, 2000)).Prepend(["FUNCTION", "LOAD", library]).Chunk(CommandsPerBatch))
            ExecuteAll(connection, batch);
        int[] bounds = [0, keys / 2, keys * 3 / 4, keys];
        foreach (var (index, database) in Databases.Index())
        {
            var numbers = Enumerable.Range(bounds[index], bounds[index + 1] - bounds[index]);
            foreach (var batch in numbers.SelectMany(SmallKey).Prepend(["SELECT", database]).Chunk(CommandsPerBatch))
                ExecuteAll(connection, batch);
        }
    }

    /// <summary>Pipelines commands, none of which may fail.</summary>
    public static IReadOnlyList<RespValue> ExecuteAll(FailoverConnection connection, IReadOnlyList<string[]> commands)
    {
        var replies = connection.ExecuteAll([.. commands.Select(static command => Array.ConvertAll(command, Encode))]);
        foreach (var (command, reply) in commands.Zip(replies).Where(static pair => pair.Second.IsError))
            Assert.Fail($"{string.Join(' ', command.Take(4))} at {connection.Server}: {reply}");
        return replies;

        static ReadOnlyMemory<byte> Encode(string argument) => Encoding.UTF8.GetBytes(argument);
    }

    private static string[][] SmallKey(int number)
    {
        var value = $"{number}".PadRight(20 + (number % 97), '.');
        string Key(string type) => $"{Prefix}{type}:{number}";
        return (number % Kinds) switch
        {
            0 => [["SET", Key("string"), $"{number}"]],
            1 => [["SET", Key("string"), value, "PX", Day]],
            2 => [["SET", Key("string"), value, "PX", $"{1000 + (number * 7919L % ShortLifetimeMillisecondsMax)}"]],
            3 => [["SET", Key("string"), value.PadRight(2000, '-')]],
            4 => [["RPUSH", Key("list"), "first", value, "first"], ["PEXPIRE", Key("list"), Day]],
            5 => [["SADD", Key("set"), "1", "2", number % 5 == 0 ? "3" : value]],
            6 => [["ZADD", Key("zset"), "-inf", "lowest", $"{number}.25", value, "0.1", "tenth"]],
            7 => [["HSET", Key("hash"), "a", value, "b", "2"]],
            8 => [["HSET", Key("hash"), "a", value, "b", "2", "c", "3"], ["HPEXPIRE", Key("hash"), Day, "FIELDS", "2", "a", "c"]],
            9 => [.. Enumerable.Range(1, 4).Select(id => AddEntry(Key("stream"), id)), .. ConsumeStream(Key("stream"), entries: 3)],
            _ => [["SET", Key("string"), value]],
        };
    }

    private static IEnumerable<string[]> LargeKeys(int elements)
    {
        foreach (var chunk in Enumerable.Range(1, elements).Chunk(ElementsPerCommand))
        {
            var names = Array.ConvertAll(chunk, static number => $"element-{number}");
            yield return ["RPUSH", Key("list"), .. names];
            yield return ["SADD", Key("set"), .. names];
            yield return ["ZADD", Key("zset"), .. names.SelectMany(static (name, i) => new[] { $"{i}", name })];
            yield return ["HSET", Key("hash"), .. names.SelectMany(static name => new[] { name, name })];
            yield return ["HPEXPIRE", Key("hash"), Day, "FIELDS", "1", names[0]];
            foreach (var id in chunk)
                yield return AddEntry(Key("stream"), id);
        }

        foreach (var command in ConsumeStream(Key("stream"), elements / 2))
            yield return command;
        yield return ["SET", Key("string"), string.Join(',', Enumerable.Range(0, 100_000))];

        // The tag has slot 15495, which changes its shard when the store grows.
        static string Key(string type) => $"{Prefix}{type}:large{(type is "hash" or "stream" or "string" ? "{a}" : "")}";
    }

    private static string[] AddEntry(string key, int id) => ["XADD", key, $"{id}-1", "number", $"{id}"];

    /// <summary>Leaves two groups, an idle consumer, and pending entries of which one has been deleted.</summary>
    private static string[][] ConsumeStream(string key, int entries) =>
    [
        ["XGROUP", "CREATE", key, "workers", "0"], ["XGROUP", "CREATE", key, "late", "$"],
        ["XGROUP", "CREATECONSUMER", key, "workers", "idle"],
        ["XREADGROUP", "GROUP", "workers", "busy", "COUNT", $"{entries}", "STREAMS", key, ">"],
        ["XACK", key, "workers", "1-1"], ["XDEL", key, "2-1"],
    ];
}
