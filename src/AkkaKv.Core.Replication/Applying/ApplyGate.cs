using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Measures whether this server has the memory (rules R23 and R38) and the disk space (R19) for a batch of entries, and frees what it can.
/// No wait depends on an entry that is behind it in the log, so a committed deletion is always applied.
/// </summary>
internal sealed class ApplyGate(ReplicationSettings settings, StoreRules rules, IClock clock)
{
    private readonly ClientGuard _clients = new(settings.Heap, clock);
    private readonly ValueDemand _demand = new(settings.Operations);
    private CheckpointSpace _space;

    public ViewGuard Views { get; } = new(settings.Heap, clock);

    public ResidencyGuard Residency { get; } = new(settings, rules);

    /// <summary>Null for a disk that always has space.</summary>
    public ICheckpointSpace? Disk { get; set; }

    /// <summary>True while commands that may dirty values must stay out of the log, because no checkpoint could write those.</summary>
    public bool RefusesDirtyValues { get; private set; }

    /// <param name="next">The first entry of the batch.</param>
    public ApplyConditions Measure(KeyValueState state, Entry next)
    {
        _space = Disk?.Measure(state) ?? CheckpointSpace.Enough;
        if (_space == CheckpointSpace.KeptByReaders && rules.EndsReadersForSpace) Views.AbandonReadersOfFiles(state);
        var conditions = new ApplyConditions
        {
            SnapshotExceedsShare = Views.Check(state) && rules.WaitsForMemory,
            ClientsExceedShare = _clients.Check() && rules.WaitsForMemory,
            LacksDiskSpace = _space is CheckpointSpace.Growing or CheckpointSpace.KeptByReaders,
        };
        if (conditions != default || !LacksMemoryFor(next, state)) return conditions;

        // While values can still be dropped, that is maintenance. Afterwards only a checkpoint helps.
        return conditions with { ValuesExceedMemory = !Residency.Step(state) };
    }

    /// <summary>
    /// Returns true if values must leave memory before an entry. While no checkpoint fits, nothing further of that kind enters the log, and
    /// the entries that are in it may use the heap up to its hard limit.
    /// </summary>
    public bool LacksMemoryFor(Entry entry, KeyValueState state)
    {
        if (!Residency.IsExceeded(state)) return false;
        if (!rules.AlwaysAppliesDeletions) return true;
        if (_space == CheckpointSpace.Exhausted && state.ResidentBytes < settings.Heap.Limit.HardBytes) return false;
        return _demand.MayDirtyValues(entry, state);
    }

    /// <summary>Called between entries. A full disk keeps the rest of its reserve for a backup, which would otherwise fail.</summary>
    public void OnFlushed(KeyValueState state, DiskRoom disk)
    {
        Views.Check(state);
        RefusesDirtyValues = disk <= DiskRoom.Short && state.Residency is { HasTiering: true } && rules.AlwaysAppliesDeletions
            && (Views.KeepFiles || Disk?.Measure(state) == CheckpointSpace.Exhausted);
    }
}
