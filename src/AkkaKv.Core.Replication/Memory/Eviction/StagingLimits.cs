using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Decides how far a restore or a slot move may fill a store (rules R23, R26). The origin of their chunks applies this.</summary>
internal static class StagingLimits
{
    /// <summary>
    /// Nothing is evicted for what a restore has staged. A cache refuses writes when both together exceed the limit by this much, or by an
    /// eighth of it if that is more.
    /// </summary>
    private const long RestoreExcessBytesMax = 64 * 1024 * 1024;

    /// <summary>
    /// A restore into an empty store may exceed the limit by the limit divided by this number. The data of a full store exceeds it too, so
    /// its backup would otherwise not fit into an equal store.
    /// </summary>
    private const int RestoreAllowanceDivisor = 16;

    /// <summary>Without eviction, a move leaves the limit divided by this number to the shard's own clients.</summary>
    private const int MoveReserveDivisor = 16;

    /// <summary>Returns the size up to which a shard that does not evict accepts moved keys.</summary>
    public static long MaxForMoves(long max) => max - (max / MoveReserveDivisor);

    /// <summary>Returns the size up to which a restore may fill a store that has this much data of its own.</summary>
    public static long MaxForRestore(long max, long dataBytes) => max + Math.Max(0, (max / RestoreAllowanceDivisor) - dataBytes);

    /// <summary>Returns true if a store that is being restored refuses all writes, including the restore's.</summary>
    public static bool RefusesWrites(KeyValueState state, in MemoryUse use)
    {
        var evicts = use.Evicts;
        return IsReached(use.Data, state.DataBytes) || IsReached(use.AlwaysResident, state.DataBytes - use.LiveOffloadableBytes);

        bool IsReached(Occupancy size, long dataBytes) =>
            size.Bytes >= (evicts ? size.Max + Math.Max(RestoreExcessBytesMax, size.Max / 8) : MaxForRestore(size.Max, dataBytes));
    }

    /// <summary>Returns true if an open staging area may not grow.</summary>
    public static bool IsFull(KeyValueState state, in MemoryUse use)
    {
        if (state.Staging.Area is null) return false;

        // Below level 7, the end of a move holds its records twice, and it cannot be refused. One slot may be of any size.
        if (use.Data.IsMove && !state.HasMemoryLimits && use.Bytes + state.StagedBytes > use.Heap.TotalBytes) return true;
        var evicts = use.Evicts && EvictionSample.CandidatesIn(state, use.Policy) > 0;
        return use.Max > 0
            && (IsReached(use.Data, state.DataBytes) || IsReached(use.AlwaysResident, state.DataBytes - use.LiveOffloadableBytes));

        bool IsReached(Occupancy size, long dataBytes) => !size.IsMove ? size.Bytes >= MaxForRestore(size.Max, dataBytes)
            : evicts ? size.Bytes >= size.Max && size.StagedBytes >= size.MovedBytesMax
            : size.Bytes >= MaxForMoves(size.Max);
    }
}
