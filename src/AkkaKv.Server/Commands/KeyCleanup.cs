using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands;

/// <summary>Deletes the keys that <c>bench</c> has written.</summary>
internal static class KeyCleanup
{
    private const int KeysPerDelete = 500;

    /// <summary>Deletes all keys with a prefix, in every shard if the store is in cluster mode.</summary>
    /// <exception cref="IOException">The keys cannot be listed.</exception>
    public static void DeleteAll(FailoverConnection connection, string prefix)
    {
        if (ClusterMode.ReadSlots(connection) is null)
        {
            foreach (var batch in Scan(connection, prefix))
                connection.Execute(["UNLINK", .. batch]);
            return;
        }

        // A pass misses the keys that move to a shard which it has already visited.
        while (ClusterMode.ReadSlots(connection)?.Shards.Sum(shard => DeleteInShard(shard, prefix)) > 0)
            continue;
    }

    /// <summary>Returns the number of deleted keys. One command may name only keys of one slot, so each key has its own.</summary>
    private static long DeleteInShard(IEnumerable<ServerAddress> shard, string prefix)
    {
        using var connection = new FailoverConnection(shard);
        return Scan(connection, prefix)
            .SelectMany(batch => connection.ExecuteAll([.. batch.Select(static key => Arg.Command("UNLINK", key))]))
            .Sum(static reply => reply.Integer);
    }

    private static IEnumerable<string[]> Scan(FailoverConnection connection, string prefix)
    {
        var cursor = "0";
        do
        {
            var page = connection.Execute("SCAN", cursor, "MATCH", $"{prefix}*", "COUNT", "10000");
            if (page.IsError)
                throw new IOException($"Cannot delete the benchmark keys ({prefix}*): {page.Text}");
            cursor = page.Items[0].Text;
            foreach (var batch in page.Items[1].Items.Select(static key => key.Text).Chunk(KeysPerDelete))
                yield return batch;
        }
        while (cursor != "0");
    }
}
