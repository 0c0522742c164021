using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Keeps the resident data of a server with tiering within <c>max-memory</c> (rule R38). Only what a checkpoint has written can leave
/// memory, so it asks for one early, and applying waits if the disk is slower than the writes.
/// </summary>
internal sealed class ResidencyGuard(ReplicationSettings settings, StoreRules rules)
{
    /// <summary>Applying waits while the limit is exceeded by the limit divided by this number.</summary>
    private const int SlackDivisor = 32;

    /// <summary>Under memory pressure, a checkpoint is due when dirty values fill the memory for values divided by this number.</summary>
    private const int DirtyDivisor = 3;

    /// <summary>Memory is under pressure once that memory divided by this number has been dropped since the last checkpoint.</summary>
    private const int DroppedDivisor = 8;

    private readonly ServerLimits _own = ServerLimits.Of(settings.MemoryBytesMax, settings.LowestMemoryBytesMax, settings.Heap.Limit);

    /// <summary>True if a checkpoint should begin, because it lets values leave memory.</summary>
    public bool WantsCheckpoint { get; private set; }

    /// <summary>Returns true if values must leave memory before more are written or loaded. It is false if too few are left.</summary>
    public bool IsExceeded(KeyValueState state)
    {
        if (state.Residency is not { HasTiering: true }) return false;
        var (max, tiers) = (BytesMaxOf(state), state.Tiers);
        return Math.Min(state.ResidentBytes - max, tiers.OffloadableBytes - tiers.SavedBytes) > max / SlackDivisor;
    }

    /// <summary>Drops and promotes some values. Returns true if there is more to do.</summary>
    public bool Step(KeyValueState state)
    {
        WantsCheckpoint = false;
        if (state.Residency is not { } residency) return false;
        var max = BytesMaxOf(state);
        var dropsAll = settings.DropsAllValues && state.Features.HasCheckpoints;
        var hasMore = residency.Step(dropsAll ? 0 : max);
        if (!residency.HasTiering) return hasMore;
        var tiers = state.Tiers;
        var valueBytesMax = Math.Max(max / SlackDivisor, max - (state.MemoryBytes - tiers.OffloadableBytes));
        var isUnderPressure = residency.DroppedBytes > valueBytesMax / DroppedDivisor || (!hasMore && state.ResidentBytes > max)
            || !rules.CheckpointsOnlyUnderPressure;
        WantsCheckpoint = (isUnderPressure && tiers.DirtyBytes > valueBytesMax / DirtyDivisor) || (!hasMore && IsExceeded(state))
            || (dropsAll && state.Tables.Any(static found => found.Table.Files.Size.DirtyBytes > 0));
        residency.Values.AwaitsCheckpoint = WantsCheckpoint;
        return hasMore;
    }

    /// <summary>Leaves room for the indexes that this server has yet to build, because a single entry may have to finish them.</summary>
    private long BytesMaxOf(KeyValueState state)
    {
        // Below feature level 7, only a server that was restarted with less memory than its data needs lets values go.
        if (!state.Features.HasCheckpoints && !state.HasColdValues) return _own.Heap.HardBytes;
        var unbuilt = (state.MemoryLimits?.LocalBytes ?? 0) - state.Derived.MemoryBytes - state.SurplusSlabBytes;
        var max = LimitOf(state);
        return max - Math.Clamp(unbuilt, 0, max - (max / SlackDivisor));
    }

    /// <summary>Large collections count twice, as without tiering, but the values that can be cold keep half of their share.</summary>
    private long LimitOf(KeyValueState state)
    {
        var configured = state.Settings.Override(new MemoryLimit(settings.MemoryBytesMax, settings.EvictionPolicy)).Max;
        var (max, tiers) = (MemoryFigures.SmallerMax(configured, _own.Heap.DataBytes - _own.Heap.LoadReserveBytes), state.Tiers);
        var least = state.MemoryBytes - tiers.OffloadableBytes + (DataLimits.ValueShareOf(max) / 2);
        return _own.WeightedMax == 0
            ? max
            : Math.Min(max, Math.Max(least, _own.MaxBeside(tiers.ResidentCollectionBytes + state.Derived.MemoryBytes)));
    }
}
