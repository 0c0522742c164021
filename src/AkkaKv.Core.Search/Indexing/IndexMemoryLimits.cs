using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>The bytes that the contents of all indexes of a server may occupy, beside its other data (rule R34).</summary>
/// <param name="New">Beyond this, a new index is not built any further. It follows from <c>max-memory</c>.</param>
/// <param name="All">Beyond this, the data would take the memory of the command that is being applied, so an index is discarded.</param>
internal readonly record struct IndexMemoryLimits(long New, long All)
{
    /// <summary>A build may exceed a cache's limit by the limit divided by this number, which makes eviction free memory for it.</summary>
    private const int EvictionMarginDivisor = 32;

    public static IndexMemoryLimits Unlimited => new(long.MaxValue, long.MaxValue);

    /// <summary>Beyond this, no index is built any further, not even one that the log lists as built.</summary>
    public long Rebuilt { get; init; } = All;

    /// <summary>The bytes that the data and the indexes that one entry queries may have together on every server.</summary>
    public long Ceiling { get; init; } = long.MaxValue;

    /// <param name="state">The data.</param>
    /// <param name="heap">This server's heap.</param>
    /// <param name="limit">The <c>max-memory</c> and the policy in effect.</param>
    /// <param name="smallest">The smallest limits of all servers, as far as this one knows.</param>
    /// <param name="claimedBytes">The memory of the indexes when values could last be dropped.</param>
    public static IndexMemoryLimits Of(KeyValueState state, HeapTable heap, MemoryLimit limit, HeapLimit smallest, long claimedBytes)
    {
        // An upload is the input of a command, and has that command's share.
        var (own, others) = (heap.Limit, state.MemoryBytes - state.Indexes.MemoryBytes - state.Uploads.MemoryBytes);
        var alwaysResidentMax = state.IsTiered
            ? Math.Min(limit.Max, new MemoryUse(state, state.MemoryLimits!.Value).AlwaysResident.Max)
            : limit.Max;
        var margin = limit.Policy == EvictionPolicy.NoEviction ? 0 : alwaysResidentMax / EvictionMarginDivisor;
        var belowLimit = limit.Max == 0 ? long.MaxValue : limit.Max + margin - others;

        // With tiering, values give way to the indexes, but only between entries. What they leave free is for loading others.
        var resident = others;
        if (state is { IsTiered: true, MemoryLimits.LocalBytes: var logged, Tiers: var tiers })
        {
            resident = Math.Min(others - tiers.SavedBytes + own.LoadReserveBytes, own.DataBytes - Math.Max(claimedBytes, logged));
            others -= tiers.OffloadableBytes;
        }

        // Indexing works in slices, so the last quarter of a command's memory is left to the slice that exceeds the limit.
        var all = own.TotalBytes - (own.CommandBytes / 4) - Math.Max(others, resident);
        return new IndexMemoryLimits(Math.Min(belowLimit, own.HardBytes - others), all)
        {
            Rebuilt = own.CeilingBytes - others,
            Ceiling = smallest.CeilingBytes,
        };
    }
}
