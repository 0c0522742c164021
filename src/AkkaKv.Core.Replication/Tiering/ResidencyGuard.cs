using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Keeps the resident data of a server with tiering within <c>max-memory</c> (rule R38). Only what a checkpoint has written can leave
/// memory, so it asks for one early, and applying waits if the disk is slower than the writes.
/// </summary>
internal sealed class ResidencyGuard(ReplicationSettings settings)
{
    /// <summary>Applying waits while the limit is exceeded by the limit divided by this number.</summary>
    private const int SlackDivisor = 32;

    /// <summary>A checkpoint is due when dirty values fill the room for all values divided by this number.</summary>
    private const int DirtyDivisor = 3;

    private readonly ServerLimits _own = ServerLimits.Of(settings.MemoryBytesMax, settings.LowestMemoryBytesMax, settings.Heap.Limit);

    /// <summary>True if a checkpoint should begin, because it lets values leave memory.</summary>
    public bool WantsCheckpoint { get; private set; }

    /// <summary>Returns true if the next entry must wait. It does not if too few values are left to drop, so that deletions work.</summary>
    public bool MustWait(KeyValueState state)
    {
        if (state.Residency is not { HasTiering: true } || !state.Features.HasCheckpoints) return false;
        var (max, tiers) = (BytesMaxOf(state), state.Tiers);
        return Math.Min(state.ResidentBytes - max, tiers.OffloadableBytes - tiers.SavedBytes) > max / SlackDivisor;
    }

    /// <summary>Drops and promotes some values. Returns true if there is more to do.</summary>
    public bool Step(KeyValueState state)
    {
        if (state.Residency is not { } residency || !state.Features.HasCheckpoints) return false;
        var max = BytesMaxOf(state);
        var hasMore = residency.Step(settings.DropsAllValues ? 0 : max);
        if (!residency.HasTiering) return hasMore;
        var tiers = state.Tiers;
        var room = Math.Max(max / SlackDivisor, max - (state.MemoryBytes - tiers.OffloadableBytes));
        WantsCheckpoint = tiers.DirtyBytes > room / DirtyDivisor || (!hasMore && MustWait(state))
            || (settings.DropsAllValues && state.Tables.Any(static found => found.Table.Files.Size.DirtyBytes > 0));
        residency.Values.AwaitsCheckpoint = WantsCheckpoint;
        return hasMore;
    }

    /// <summary>Leaves room for the indexes that this server has yet to build, because a single entry may have to finish them.</summary>
    private long BytesMaxOf(KeyValueState state)
    {
        var unbuilt = (state.MemoryLimits?.LocalBytes ?? 0) - state.Derived.MemoryBytes - state.SurplusSlabBytes;
        var max = LimitOf(state);
        return max - Math.Clamp(unbuilt, 0, max - (max / SlackDivisor));
    }

    /// <summary>Large collections count twice, as without tiering, but the values that can be cold keep half of their share.</summary>
    private long LimitOf(KeyValueState state)
    {
        var configured = state.Settings.Override(new MemoryLimit(settings.MemoryBytesMax, settings.EvictionPolicy)).Max;
        var (max, tiers) = (MemoryFigures.SmallerMax(configured, _own.Heap.DataBytes - _own.Heap.LoadReserveBytes), state.Tiers);
        var least = state.MemoryBytes - tiers.OffloadableBytes + (MemoryUse.ValueShareOf(max) / 2);
        return _own.WeightedMax == 0
            ? max
            : Math.Min(max, Math.Max(least, _own.MaxBeside(tiers.ResidentCollectionBytes + state.Derived.MemoryBytes)));
    }
}
