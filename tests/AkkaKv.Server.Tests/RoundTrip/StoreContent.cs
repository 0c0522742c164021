using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Resp;

namespace AkkaKv.Server.Tests.RoundTrip;

/// <summary>Describes everything that clients can read from a store, in lines that are equal if the content is equal.</summary>
internal static class StoreContent
{
    /// <summary>Starts the lines with consumers' seen and active times, which no command can set.</summary>
    public const string ConsumerTimes = "consumer times";

    private const int FieldsPerCommand = 10_000;

    /// <summary>Connects with RESP3, in which scores and maps have types of their own.</summary>
    public static RawClient Connect(ServerUnderTest server)
    {
        var client = server.Connect();
        client.Require("HELLO", "3");
        return client;
    }

    /// <returns>The hashes of the scripts that the commands load.</returns>
    public static List<string> Fill(RawClient client, List<string[]> commands) =>
        [.. commands.Zip(client.RequireAll(commands)).Where(pair => pair.First[0] == "SCRIPT").Select(pair => pair.Second.Text)];

    /// <param name="client">A connection to the store.</param>
    /// <param name="scripts">The SHA-1 hashes of the scripts to look for, because no command lists them.</param>
    public static List<string> Read(RawClient client, IEnumerable<string> scripts)
    {
        List<string> lines =
        [
            .. client.Require("FUNCTION", "LIST", "WITHCODE").Items.Select(static library => $"library {library}"),
            .. scripts.Select(hash => $"script {hash} {client.Require("SCRIPT", "EXISTS", hash)}"),
        ];
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            client.Require("SELECT", $"{database}");
            foreach (var key in client.Require("KEYS", "*").Items.Select(TextOf))
                lines.AddRange(Describe(client, key, $"{database} '{Uri.EscapeDataString(key)}'"));
        }

        lines.Sort(StringComparer.Ordinal);
        return lines;
    }

    /// <summary>Describes the definition and the documents of each search index, and of an alias.</summary>
    public static List<string> ReadIndexes(RawClient client, string alias) =>
    [
        .. from name in client.Require("FT._LIST").Items.Select(TextOf).Append(alias)
           let found = client.Require("FT.SEARCH", name, "*")
           let info = Pairs(client.Require("FT.INFO", name))
           let definition = info.TakeWhile(static pair => pair.Name != "num_docs")
               .Concat(info.Where(static pair => pair.Name == "stopwords_list"))
           select $"index {name} {string.Join(' ', definition.Select(static pair => pair.Value))} {found}",
    ];

    public static List<string> WithoutConsumerTimes(List<string> lines) =>
        lines.FindAll(static line => !line.StartsWith(ConsumerTimes, StringComparison.Ordinal));

    public static void AssertEqual(List<string> expected, List<string> actual) => Assert.True(
        expected.SequenceEqual(actual),
        $"Missing:\n{string.Join('\n', expected.Except(actual).Take(10))}\n"
        + $"Unexpected:\n{string.Join('\n', actual.Except(expected).Take(10))}");

    private static IEnumerable<string> Describe(RawClient client, string key, string name)
    {
        var header = client.RequireAll([["TYPE", key], ["PEXPIRETIME", key]]);
        yield return $"key {name} {header[0]} expires {header[1]}";
        IEnumerable<string> lines = header[0].Text switch
        {
            "string" => [$"value {name} {Digest([Flatten(client.Require("GET", key))])}"],
            "list" => [$"value {name} {Digest(client.Require("LRANGE", key, "0", "-1").Items.Select(Flatten))}"],
            "set" => [$"value {name} {Digest(client.Require("SMEMBERS", key).Items.Select(Flatten).Order(StringComparer.Ordinal))}"],
            "zset" => [$"value {name} {Digest(client.Require("ZRANGE", key, "0", "-1", "WITHSCORES").Items.Select(Flatten))}"],
            "hash" => DescribeHash(client, key, name),
            _ => DescribeStream(client.Require("XINFO", "STREAM", key, "FULL", "COUNT", "0"), name),
        };
        foreach (var line in lines)
            yield return line;
    }

    private static IEnumerable<string> DescribeHash(RawClient client, string key, string name)
    {
        var pairs = Pairs(client.Require("HGETALL", key)).OrderBy(static pair => pair.Name, StringComparer.Ordinal).ToList();
        yield return $"value {name} {Digest(pairs.SelectMany(static pair => (string[])[pair.Name, Flatten(pair.Value)]))}";
        var expiries = pairs.Select(static pair => pair.Name).Chunk(FieldsPerCommand)
            .SelectMany(fields => client.Require(["HPEXPIRETIME", key, "FIELDS", $"{fields.Length}", .. fields]).Items);
        yield return $"field expiries {name} {Digest(expiries.Select(Flatten))}";
    }

    private static IEnumerable<string> DescribeStream(RespValue stream, string name)
    {
        // The radix-tree fields describe the layout in memory.
        foreach (var (field, value) in Pairs(stream).Where(static pair => !pair.Name.StartsWith("radix-tree", StringComparison.Ordinal)))
        {
            if (field != "groups")
                yield return $"stream {name} {field} {Summarize(value)}";
        }

        foreach (var group in Field(stream, "groups").Items)
        {
            var groupName = $"{name} {Field(group, "name")}";
            foreach (var (field, value) in Pairs(group).Where(static pair => pair.Name != "consumers"))
                yield return $"group {groupName} {field} {Summarize(value)}";
            foreach (var consumer in Field(group, "consumers").Items)
            {
                var consumerName = $"{groupName} {Uri.EscapeDataString(TextOf(Field(consumer, "name")))}";
                yield return $"consumer {consumerName} {Summarize(Field(consumer, "pending"))}";
                yield return $"{ConsumerTimes} {consumerName} {Field(consumer, "seen-time")} {Field(consumer, "active-time")}";
            }
        }
    }

    private static IEnumerable<(string Name, RespValue Value)> Pairs(RespValue map) =>
        map.Items.Chunk(2).Select(static pair => (TextOf(pair[0]), pair[1]));

    private static RespValue Field(RespValue map, string name) => Pairs(map).First(pair => pair.Name == name).Value;

    private static string Summarize(RespValue value) => value.Kind == RespKind.Array ? Digest(value.Items.Select(Flatten)) : $"{value}";

    private static string Flatten(RespValue value) =>
        value.Items.Count == 0 ? TextOf(value) : string.Concat(value.Items.Select(Flatten).Select(WithLength));

    /// <summary>Redis does not always print a score with the fewest digits.</summary>
    private static string TextOf(RespValue value) => value.Kind switch
    {
        RespKind.Integer => value.Text,
        RespKind.Double when double.TryParse(value.Text, CultureInfo.InvariantCulture, out var score) => $"{score:R}",
        _ => Encoding.Latin1.GetString(value.Bytes.Span),
    };

    private static string WithLength(string text) => $"{text.Length}:{text}";

    private static string Digest(IEnumerable<string> elements)
    {
        var all = elements.Select(WithLength).ToList();
        return $"{all.Count} {Convert.ToHexString(SHA256.HashData(Encoding.Latin1.GetBytes(string.Concat(all))), 0, 8)}";
    }
}
