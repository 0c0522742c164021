using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Measures whether this server has the memory (rules R23 and R38) and the disk space (R19) for a batch of entries, and frees what it can.
/// </summary>
internal sealed class ApplyGate(ReplicationSettings settings, StoreRules rules, IClock clock)
{
    private readonly ClientGuard _clients = new(settings.Heap, clock);

    public ViewGuard Views { get; } = new(settings.Heap, clock);

    public ResidencyGuard Residency { get; } = new(settings);

    /// <inheritdoc cref="Replica.MustWaitForDisk"/>
    public Func<KeyValueState, bool>? MustWaitForDisk { get; set; }

    public ApplyConditions Measure(KeyValueState state)
    {
        var conditions = new ApplyConditions
        {
            SnapshotExceedsShare = Views.Check(state) && rules.WaitsForMemory,
            ClientsExceedShare = _clients.Check() && rules.WaitsForMemory,
            LacksDiskSpace = MustWaitForDisk?.Invoke(state) == true,
        };
        if (conditions != default || !Residency.MustWait(state)) return conditions;

        // While values can still be dropped, that is maintenance. Afterwards only a checkpoint helps.
        return conditions with { ValuesExceedMemory = !Residency.Step(state) };
    }
}
