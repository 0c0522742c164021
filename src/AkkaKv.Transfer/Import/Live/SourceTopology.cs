using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>The servers that hold the source's data: the given one, or the primary of each shard if it runs in cluster mode.</summary>
internal sealed class SourceTopology
{
    private readonly SourceAddress _seed;

    /// <summary>The owner of each slot; empty unless the source is a cluster.</summary>
    private readonly SourceAddress[] _owners = [];

    /// <exception cref="IOException">The source is unreachable, or is a cluster that does not serve every slot.</exception>
    public SourceTopology(SourceAddress seed)
    {
        _seed = seed;
        using var connection = new SourceConnection(seed);
        if (IsClusterNode(connection))
            _owners = ReadOwners(connection);
        Shards = _owners.Length == 0 ? [seed] : [.. _owners.Distinct()];
        RequireNoMigration();
    }

    public IReadOnlyList<SourceAddress> Shards { get; }

    /// <summary>A key that moves between shards during the import can be missed on both, so any such change is an error.</summary>
    /// <exception cref="IOException">Slots have moved or are moving.</exception>
    public void RequireUnchanged()
    {
        if (_owners.Length == 0)
            return;
        using var connection = new SourceConnection(_seed);
        if (!ReadOwners(connection).SequenceEqual(_owners))
            throw new IOException("The source cluster was resharded or failed over during the import. Import again.");
        RequireNoMigration();
    }

    private static bool IsClusterNode(SourceConnection connection)
    {
        if (connection.Info("cluster") is { } info)
            return info.GetValueOrDefault("cluster_enabled") == "1";

        // HELLO needs no permission, so it also works for a user who may only replicate.
        var hello = connection.Call("HELLO", "2");
        return hello.IsError ? !connection.Call("CLUSTER", "SLOTS").IsError : hello.ShowsClusterMode();
    }

    private SourceAddress[] ReadOwners(SourceConnection connection)
    {
        // A certificate is usually issued for the host name.
        var table = SlotTable.FromSlots(
            connection.Require("CLUSTER", "SLOTS"), _seed.Server, usesReplicas: false, prefersHostNames: _seed.Server.Tls is not null);
        if (table.IsMalformed)
            throw new IOException($"The source {_seed} sent an invalid reply to CLUSTER SLOTS.");
        return [.. Enumerable.Range(0, HashSlot.Count).Select(OwnerOf)];

        SourceAddress OwnerOf(int slot) => table.ServersOf(slot) is [var primary]
            ? _seed with { Server = primary }
            : throw new IOException($"No node of the source cluster serves slot {slot}, so the import would be incomplete.");
    }

    private void RequireNoMigration()
    {
        foreach (var shard in Shards.Count > 1 ? Shards : [])
        {
            using var connection = new SourceConnection(shard);
            var nodes = connection.Call("CLUSTER", "NODES").Text;
            if (nodes.Contains("->-", StringComparison.Ordinal) || nodes.Contains("-<-", StringComparison.Ordinal))
                throw new IOException($"The source {shard} is migrating slots. Import when the resharding has finished.");
        }
    }
}
