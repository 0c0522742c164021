using System.Security.Cryptography;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Faults.Tests.Shards;

/// <summary>The location of every key, and a digest of each key of the <see cref="SeedData"/>, as clients read them.</summary>
internal sealed class KeyInventory
{
    private const int KeysPerBatch = 200;
    private const int CommandsPerKey = 3;

    /// <summary>The reply to PEXPIRETIME for a key that does not exist.</summary>
    private const long Missing = -2;

    private readonly Dictionary<(string Database, string Key), int> _shards = [];
    private readonly Dictionary<(string Database, string Key), (Guid Digest, long ExpiresAt)> _contents = [];

    /// <summary>The time at which the last key had been read, in Unix milliseconds.</summary>
    private long _readAt;

    public int Count => _shards.Count;

    /// <summary>Reads all keys, and asserts that none is on two shards. No slot may be moving.</summary>
    public static KeyInventory Read(params IEnumerable<ProcessShard> shards)
    {
        var inventory = new KeyInventory();
        foreach (var shard in shards)
        {
            using var connection = shard.Connect();
            foreach (var database in SeedData.Databases)
                inventory.ReadDatabase(connection, shard.Id, database);
        }

        inventory._readAt = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return inventory;
    }

    /// <summary>Describes the keys that are on another shard than that of their slot.</summary>
    public IEnumerable<string> FindMisplaced(Func<int, int> shardOfSlot) => _shards
        .Where(entry => shardOfSlot(ClusterClient.SlotOf(entry.Key.Key)) != entry.Value)
        .Select(static entry => $"{entry.Key} is on shard {entry.Value}, which does not own its slot.");

    /// <summary>Describes the keys that have changed or appeared since an earlier inventory, or are gone before their expiry.</summary>
    public IEnumerable<string> FindChangesSince(KeyInventory earlier)
    {
        foreach (var (key, before) in earlier._contents)
        {
            if (_contents.TryGetValue(key, out var now) ? now != before : before.ExpiresAt < 0 || before.ExpiresAt > _readAt)
                yield return now == default ? $"{key} is lost." : $"{key} on shard {_shards[key]} has changed from {before} to {now}.";
        }

        foreach (var key in _contents.Keys.Where(key => !earlier._contents.ContainsKey(key)))
            yield return $"{key} has appeared on shard {_shards[key]}.";
    }

    /// <summary>Returns the commands that read a key. The expiry is last, to reveal whether the key has expired meanwhile.</summary>
    private static string[][] ReadCommands(string key) =>
    [
        key.Split(':')[1] switch
        {
            "list" => ["LRANGE", key, "0", "-1"],
            "set" => ["SMEMBERS", key],
            "zset" => ["ZRANGE", key, "0", "-1", "WITHSCORES"],
            "hash" => ["HGETALL", key],
            "stream" => ["XINFO", "STREAM", key, "FULL", "COUNT", "0"],
            _ => ["GET", key],
        },
        key.Split(':')[1] == "hash" ? ["HPEXPIRETIME", key, "FIELDS", "5", "a", "b", "c", "element-1", "element-2"] : ["TYPE", key],
        ["PEXPIRETIME", key],
    ];

    /// <summary>Formats a reply, with sets and maps in a fixed order.</summary>
    private static string Format(RespValue reply) => reply.Kind switch
    {
        RespKind.Set => Sorted(reply.Items.Select(Format)),
        RespKind.Map => Sorted(reply.Items.Chunk(2).Select(static pair => $"{pair[0]}={Format(pair[1])}")),
        RespKind.Array => $"[{string.Join(',', reply.Items.Select(Format))}]",
        _ => reply.ToString(),
    };

    private static string Sorted(IEnumerable<string> items) => string.Join(',', items.Order(StringComparer.Ordinal));

    private void ReadDatabase(FailoverConnection connection, int shard, string database)
    {
        SeedData.ExecuteAll(connection, [["SELECT", database]]);
        var (keys, cursor) = (new HashSet<string>(), "0");
        do
        {
            var page = SeedData.ExecuteAll(connection, [["SCAN", cursor, "COUNT", "5000"]])[0].Items;
            cursor = page[0].Text;
            keys.UnionWith(page[1].Items.Select(static key => key.Text));
        }
        while (cursor != "0");

        foreach (var key in keys.Where(key => !_shards.TryAdd((database, key), shard)))
            Assert.Fail($"{(database, key)} is on shards {_shards[(database, key)]} and {shard}.");
        foreach (var batch in keys.Where(static key => key.StartsWith(SeedData.Prefix, StringComparison.Ordinal)).Chunk(KeysPerBatch))
        {
            var replies = SeedData.ExecuteAll(connection, [.. batch.SelectMany(ReadCommands)]).Chunk(CommandsPerKey);
            foreach (var (key, content) in batch.Zip(replies).Where(static pair => pair.Second[^1].Integer != Missing))
            {
                var digest = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', content.Select(Format))));
                _contents.Add((database, key), (new Guid(digest.AsSpan(0, 16)), content[^1].Integer));
            }
        }
    }
}
