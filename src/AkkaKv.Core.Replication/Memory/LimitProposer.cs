using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Decides which <see cref="MemoryLimits"/> the leader's server logs (rule R23).</summary>
internal static class LimitProposer
{
    /// <summary><see cref="MemoryLimits.LocalBytes"/> is logged again when it has changed by the limit divided by this number.</summary>
    private const int ToleranceDivisor = 256;

    /// <summary>Returns the wanted limits, with the logged <see cref="MemoryLimits.LocalBytes"/> unless that must change.</summary>
    public static MemoryLimits WithLocalBytes(MemoryLimits wanted, KeyValueState state)
    {
        if (state.MemoryLimits is not { LocalBytes: var logged }) return wanted;
        var (bytes, use) = (wanted.LocalBytes, new MemoryUse(state, wanted));
        var tolerance = MemoryFigures.SmallerMax(use.Max, use.Heap.DataBytes) / ToleranceDivisor;

        // An index that this server is still building keeps its room, which the data would otherwise take.
        var changes = bytes > logged
            ? bytes - logged > tolerance
            : bytes == 0 || (logged - bytes > tolerance && state.Derived.IsBuilt);
        return changes ? wanted : wanted with { LocalBytes = logged };
    }

    /// <summary>Returns the limits to log with a round of eviction; null if the state has them, or needs none.</summary>
    /// <param name="evicted">The keys that the round evicts.</param>
    public static MemoryLimits? Next(MemoryLimits wanted, KeyValueState state, List<(Item Item, int Database)> evicted)
    {
        var (logged, use) = (state.MemoryLimits, new MemoryUse(state, wanted));
        if (!state.Features.HasMemoryLimits || (logged is null && use.Max == 0 && wanted.Servers == ServerLimits.None)) return null;

        var (evictedBytes, isForMemory) = (0L, use.AlwaysResident.Excess > use.Data.Excess);
        foreach (var (item, database) in evicted)
        {
            evictedBytes += isForMemory
                ? KeyEvictor.AlwaysResidentBytesOf(state, item, database)
                : KeyEvictor.BytesOf(state, item, database);
        }

        // Writes may use half of what eviction frees until a lowered limit is reached.
        var dataMaxDecrease = Math.Max(0, (logged?.Servers.DataMax ?? 0) - wanted.Servers.DataMax);
        var allowedExcess = (logged?.FormerMax ?? use.Heap.DataBytes) - use.UnweightedAlwaysResidentMax + dataMaxDecrease;
        var next = wanted with
        {
            FormerMax = use.Max == 0 || use.Policy == EvictionPolicy.NoEviction
                ? use.Heap.DataBytes
                : use.UnweightedAlwaysResidentMax + Math.Max(0, Math.Min(allowedExcess - ((evictedBytes + 1) / 2), use.Excess)),
        };
        return next == logged ? null : next;
    }
}
