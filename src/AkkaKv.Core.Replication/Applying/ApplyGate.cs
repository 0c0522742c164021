using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Holds committed entries back while this server lacks the memory (rules R23 and R38) or the disk space (R19) to apply them. Other threads
/// free both, so the gate is polled.
/// </summary>
internal sealed class ApplyGate(ReplicationSettings settings, StoreRules rules, IClock clock)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private readonly ClientGuard _clients = new(settings.Heap, clock);

    public ViewGuard Views { get; } = new(settings.Heap, clock);

    public ResidencyGuard Residency { get; } = new(settings);

    /// <inheritdoc cref="Replica.MustWaitForDisk"/>
    public Func<KeyValueState, bool>? MustWaitForDisk { get; set; }

    public bool WaitsForDisk { get; private set; }

    /// <summary>While entries are held back, the time of the next attempt; otherwise null.</summary>
    public Instant? ClosedUntil { get; private set; }

    /// <summary>Forgets the last wait. Called before each attempt to apply entries.</summary>
    public void Open() => (ClosedUntil, WaitsForDisk) = (null, false);

    /// <summary>Returns true if a batch of entries may be applied now.</summary>
    public bool TryPass(KeyValueState state)
    {
        var lacksMemory = Views.Check(state) | _clients.Check();
        WaitsForDisk = MustWaitForDisk?.Invoke(state) == true;
        var isClosed = (lacksMemory && rules.WaitsForMemory) || WaitsForDisk || (Residency.MustWait(state) && !Residency.Step(state));
        ClosedUntil = isClosed ? clock.Now + PollInterval : null;
        return !isClosed;
    }
}
