using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Actors;

/// <summary>Measures the storage of a running replica on demand. Callable from any thread, and never waits for the disk.</summary>
/// <param name="replayedAfter">The last entry of the snapshot that the replica has started from.</param>
internal sealed class StorageMeter(ReplicaStorage storage, LogIndex replayedAfter)
{
    /// <summary>Adds the current figures to a status.</summary>
    public StorageStatus Measure(StorageStatus status, KeyValueState state, int damagedValues)
    {
        var (size, files) = (storage.SnapshotSize, storage.Snapshots.DataFiles);
        var (applied, last) = (state.AppliedIndex, LogIndex.Min(state.ReplayedUpTo, state.LastLogIndex));
        var hasFigures = storage.Snapshots.Preload.HasTiering || damagedValues > 0;
        return status with
        {
            SnapshotIndex = storage.Log.Base.Index,
            SnapshotBytes = size.Bytes,
            LogBytes = storage.Log.BytesAfter(storage.Log.Base.Index),
            DataFiles = size.DataFiles,
            DataFileBytes = size.DataFileBytes,
            DeadBytes = state.IsMetadataOnly ? 0 : Math.Clamp(size.DataFileBytes - LiveBytesOf(state), 0, size.DataFileBytes),
            DirtyBytes = state.Size.DirtyBytes,
            ReserveBytes = storage.Budget.ReservedBytes,
            FreeBytes = storage.Budget.FreeBytes,
            IsDamaged = storage.IsSnapshotDamaged,
            Replay = applied < last ? (applied - replayedAfter, last - replayedAfter) : default,
            ValuesToPreload = state.Residency is { IsPreloading: true } ? state.Tiers.Stubs : 0,
            Tiering = !hasFigures || files.Values is not { } values ? null : new TieringStatus
            {
                IsActive = state.IsTiered,
                DataBytesMax = state.MemoryLimits?.Servers.DataMax is < ServerLimits.FigureMax and { } max ? max : 0,
                ResidentBytes = state.ResidentBytes,
                ColdValues = state.Tiers.Stubs,
                DamagedValues = damagedValues,
                Misses = values.Misses,
                Rewrites = values.Rewrites,
                RewrittenBytes = values.RewrittenBytes,
                ReadTimes = files.ReadTimes,
            },
        };
    }

    /// <summary>The tables lack the files of a flushed database, and already have those that a running checkpoint writes.</summary>
    private long LiveBytesOf(KeyValueState state)
    {
        var current = storage.Log.Base.Index;
        return state.Tables.SelectMany(static found => found.Table.Files.ListFiles())
            .Where(file => file.Length > 0 && file.Id.Checkpoint <= current).Sum(static file => file.LiveLength);
    }
}
