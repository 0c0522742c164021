using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Storage.Recovery;

/// <summary>Keeps a server without tiering from starting on data that only fits with it, and would be evicted or fill the heap.</summary>
internal static class UntieredStart
{
    /// <summary>Measures a checkpoint that was written with tiering. That takes its keys, but none of its separate values.</summary>
    /// <param name="own">The limits of this server.</param>
    /// <exception cref="StorageRefusedException">The data does not fit.</exception>
    public static void Check(IFileSystem files, SnapshotFileReader snapshot, ServerLimits own, Func<KeyValueState> load)
    {
        if (!snapshot.IsTiered) return;
        using var values = new OfflineValues(files);
        var usual = (snapshot.Values, snapshot.Preload);
        (snapshot.Values, snapshot.Preload) = (values.Store, PreloadRule.OnDemand);
        var state = load();
        (snapshot.Values, snapshot.Preload) = usual;

        var logged = state.MemoryLimits!.Value;
        var bytes = new MemoryUse(state, logged).Bytes;
        Require(own, "this server");

        // One server without tiering makes the smallest max-memory of all servers the limit of the data.
        if (Enumerable.Range(0, Limits.ReplicasMax).Count(ordinal => state.Stores[new ReplicaId((byte)ordinal)] != StoreId.None) > 1)
            Require(logged.Servers with { DataMax = 0 }, "the smallest server at the last checkpoint");

        void Require(ServerLimits limits, string owner)
        {
            if (TieringSwitch.Fits(bytes, state, limits, out var max)) return;
            throw new StorageRefusedException(
                $"Without tiering, the data in {files.Root} needs {(bytes >> 20) + 1} MiB of memory, but max-memory and the heap of "
                + $"{owner} allow {max >> 20} MiB. Start it with tiering = on. To switch tiering off, first delete data or give all "
                + "servers that much max-memory, and then send this server BGREWRITEAOF");
        }
    }
}
