using System.Security.Cryptography;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Compatibility.Tests;

/// <summary>
/// The logical content of a store as sorted lines. It is read with ordinary commands and omits everything that depends on the internal
/// layout: encodings, memory sizes and iteration order. Fixtures contain this form, so it must not change.
/// </summary>
internal static class ContentDump
{
    private static readonly string[] StreamFields =
    [
        "length", "last-generated-id", "max-deleted-entry-id", "entries-added", "entries", "groups", "name", "last-delivered-id",
        "entries-read", "pending", "consumers", "seen-time", "active-time",
    ];

    private static readonly string[] IndexFields = ["index_name", "index_options", "index_definition", "attributes", "stopwords_list"];

    /// <summary>The items whose counts stand for a sketch, which cannot list its counters.</summary>
    private static readonly string[] CountedItems = ["a", "b", "c", "z", .. Enumerable.Range(0, 50).Select(static i => $"{i}")];

    private delegate RespValue Query(params string[] command);

    /// <summary>One line for each key of a running server.</summary>
    public static List<string> Keys(RawClient client)
    {
        var lines = new List<string>();
        for (var database = 0; database < Limits.DatabasesMax && !client.Request("SELECT", $"{database}").IsError; database++)
            lines.AddRange(client.Require("KEYS", "*").Items.Select(key => Line(database, Latin1(key.Bytes.Span), client.Require)));
        client.Require("SELECT", "0");
        return Sorted(lines);
    }

    /// <summary>One line for each key of a state in this process, in the same form as for a running server.</summary>
    public static List<string> Keys(KeyValueState state)
    {
        var lines = new List<string>();
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            var items = new List<Item>();
            state.Scan(0, int.MaxValue, items, database);
            foreach (var item in items.Select(found => state.Find(found.Key, database)!))
                lines.Add(Line(database, Latin1(item.Key), command => Read(state, item, command)));
        }

        return Sorted(lines);
    }

    /// <summary>One line for each user.</summary>
    public static List<string> Users(RawClient client) => Sorted(client.Require("ACL", "LIST").Items.Select(Render));

    /// <summary>One line for each function library.</summary>
    public static List<string> Functions(RawClient client) =>
        Sorted(client.Require("FUNCTION", "LIST", "WITHCODE").Items.Select(static library => Render(library.Items[^1])));

    /// <summary>
    /// One line for each search index, with its definition, its documents and whether it has the alias NAME:alias. Earlier releases and
    /// the fixtures of deployments have none.
    /// </summary>
    public static List<string> Indexes(RawClient client) => Sorted(
        from name in client.Request("FT._LIST").Items.Select(static name => name.Text)
        let found = client.Require("FT.SEARCH", name, "*", "NOCONTENT", "LIMIT", "0", "10000").Items
        let definition = client.Require("FT.INFO", name).Items.Chunk(2).Where(static pair => IndexFields.Contains(pair[0].Text))
        select $"{string.Join(' ', definition.Select(static pair => $"{pair[0].Text}={Render(pair[1])}"))} "
            + $"alias={!client.Request("FT.INFO", $"{name}:alias").IsError} "
            + $"{found[0].Text} documents: {string.Join(' ', Sorted(found.Skip(1).Select(Render)))}");

    private static string Line(int database, string key, Query query)
    {
        var type = query("TYPE", key).Text;
        var value = type switch
        {
            "string" => Render(query("GET", key)),
            "list" => Render(query("LRANGE", key, "0", "-1")),
            "set" => string.Join(' ', Sorted(query("SMEMBERS", key).Items.Select(Render))),
            "zset" => Render(query("ZRANGE", key, "0", "-1", "WITHSCORES")),
            "hash" => Hash(key, query),
            "stream" => Stream(query("XINFO", "STREAM", key, "FULL", "COUNT", "0")),
            "ReJSON-RL" => Render(query("JSON.GET", key)),
            "MBbloom--" => Filter("BF", key, query),
            "MBbloomCF" => Filter("CF", key, query),
            "CMSk-TYPE" => $"{Info("CMS", key, query)} {Render(query(["CMS.QUERY", key, .. CountedItems]))}",
            "TopK-TYPE" => $"{Info("TOPK", key, query)} {Render(query("TOPK.LIST", key, "WITHCOUNT"))} "
                + Render(query(["TOPK.COUNT", key, .. CountedItems])),
            "TDIS-TYPE" => $"{Info("TDIGEST", key, query)} {Render(query("TDIGEST.QUANTILE", key, "0", "0.1", "0.5", "0.9", "0.99", "1"))}",
            "trietype0" => Render(query("FT.SUGGET", key, "", "MAX", "1000000", "WITHSCORES", "WITHPAYLOADS")),
            "vectorset" => Render(query("VINFO", key)) + string.Concat(query("VRANGE", key, "-", "+").Items.Select(name =>
                $" {Render(name)}={Render(query("VEMB", key, Latin1(name.Bytes.Span), "RAW"))}"
                + Render(query("VGETATTR", key, Latin1(name.Bytes.Span))))),
            _ => throw new InvalidDataException($"Key '{key}' has the unexpected type '{type}'."),
        };
        return $"db {database} {Printable.Of(Encoding.Latin1.GetBytes(key))} {type} expires {query("PEXPIRETIME", key).Text}: {value}";
    }

    private static string Hash(string key, Query query)
    {
        var pairs = query("HGETALL", key).Items.Chunk(2).ToList();
        var expiries = query(["HPEXPIRETIME", key, "FIELDS", $"{pairs.Count}", .. pairs.Select(pair => Latin1(pair[0].Bytes.Span))]);
        return string.Join(' ', Sorted(pairs.Select((pair, i) => $"{Render(pair[0])}={Render(pair[1])}@{expiries.Items[i].Text}")));
    }

    private static string Info(string type, string key, Query query) => string.Join(
        ' ',
        from pair in query($"{type}.INFO", key).Items.Chunk(2)
        where pair[0].Text is not ("Size" or "Memory usage")
        select $"{pair[0].Text}={Render(pair[1])}");

    /// <summary>Renders the parameters of a filter, and a hash of its bytes that does not depend on how SCANDUMP divides them.</summary>
    private static string Filter(string type, string key, Query query)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (var iterator = "0"; query($"{type}.SCANDUMP", key, iterator).Items is [{ Integer: > 0 } next, var piece]; iterator = next.Text)
            hash.AppendData(piece.Bytes.Span);
        return $"{Info(type, key, query)} {Convert.ToHexString(hash.GetHashAndReset())}";
    }

    /// <summary>Renders the description of a stream, of one of its groups, or of a consumer.</summary>
    private static string Stream(RespValue map) => string.Join(
        ' ',
        from pair in map.Items.Chunk(2)
        let name = pair[0].Text
        where StreamFields.Contains(name)
        select $"{name}={(name is "groups" or "consumers" ? $"[{string.Join(", ", pair[1].Items.Select(Stream))}]" : Render(pair[1]))}");

    private static string Render(RespValue value) =>
        value.IsNull ? "nil"
        : value.Kind == RespKind.Array ? $"[{string.Join(' ', value.Items.Select(Render))}]"
        : value.Kind == RespKind.Integer ? value.Text
        : $"'{Printable.Of(value.Bytes.Span)}'";

    private static RespValue Read(KeyValueState state, Item item, string[] command)
    {
        using var reply = new ReplyWriter();
        var operation = OperationTable.Named(command[0] == "XINFO" ? "xinfo|stream" : command[0].ToLowerInvariant());
        operation.Read(RandomCommands.ArgumentsOf(command), item, reply, new ReadEnvironment(int.MaxValue, state.Timestamp));
        new ReplyReader().Read(reply.Written.Span, out var value, out _);
        return value!;
    }

    private static string Latin1(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    private static List<string> Sorted(IEnumerable<string> lines) => [.. lines.Order(StringComparer.Ordinal)];
}
