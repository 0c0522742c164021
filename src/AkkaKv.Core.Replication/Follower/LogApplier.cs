using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Owns a replica's state, and applies committed entries to it in bounded batches.</summary>
internal sealed class LogApplier(
    ReplicationSettings settings, ProtocolRules rules, IClock clock, ReplicaLog log, EntryTracer tracer,
    RequestForwarder forwarder, Ready ready, KeyValueState state)
{
    private static readonly TimeSpan DiskPollInterval = TimeSpan.FromMilliseconds(10);

    private readonly ViewGuard _views = new(settings.Heap, clock);
    private readonly ClientGuard _clients = new(settings.Heap, clock);
    private ILargeWork? _large;
    private Instant? _waitsForDiskUntil;

    /// <summary>True from the end of large work until a flush has ended. Snapshots and expiry need that gap.</summary>
    private bool _isResting;

    public LogReloader Entries { get; } = new(settings, ready, log);

    public KeyValueState State { get; private set; } = Configure(state, settings);

    /// <summary>The last applied entry.</summary>
    public LogIndex Applied => State.AppliedIndex;

    /// <summary>
    /// Whether <see cref="ILargeWork"/> is being executed on another thread (rule R27). Until it completes, the replica's thread applies
    /// nothing and uses the state only as other threads may.
    /// </summary>
    public bool IsBusy => _large is not null;

    public ServiceClock ServiceClock { get; } = new();

    /// <summary>The time at which the last large work was completed.</summary>
    public Instant BusyUntil { get; private set; } = Instant.LongAgo;

    /// <summary>The end of a wait for memory or disk space, during which nothing is applied; null if there is none.</summary>
    public Instant? PausedUntil => (rules.WaitsForMemory ? _views.WaitsUntil ?? _clients.WaitsUntil : null) ?? _waitsForDiskUntil;

    /// <inheritdoc cref="Replica.MustWaitForDisk"/>
    public Func<KeyValueState, bool>? MustWaitForDisk { get; set; }

    public bool WaitsForDisk => _waitsForDiskUntil is not null;

    public bool IsFarBehind => State.IsMetadataOnly || settings.IsFarBehind(log, Applied);

    /// <inheritdoc cref="ViewGuard.AwaitsNextSnapshot"/>
    public bool AwaitsNextSnapshot => _views.AwaitsNextSnapshot;

    /// <summary>Replaces the state with a new or a loaded one.</summary>
    public void Replace(KeyValueState next)
    {
        next.ReplayedUpTo = State.ReplayedUpTo;
        State.Derived.Close();
        _views.Collect(State);
        State = Configure(next, settings);
    }

    /// <summary>
    /// Applies one batch of committed entries, bounded by bytes and by work. A starting replica may have minutes of entries to apply, and
    /// must acknowledge heartbeats meanwhile.
    /// </summary>
    /// <param name="commit">The last entry that may be applied.</param>
    /// <param name="onApplied">Called after each entry.</param>
    /// <returns>Whether a batch was applied.</returns>
    public bool TryApply(LogIndex commit, Action onApplied)
    {
        _waitsForDiskUntil = null;
        if (commit <= Applied || IsBusy) return false;
        _views.Check(State);
        _clients.Check();
        if (MustWaitForDisk?.Invoke(State) == true) _waitsForDiskUntil = clock.Now + DiskPollInterval;
        if (PausedUntil is not null) return false;

        settings.Heap.CollectGarbage();
        var bytes = 0L;
        var workMax = State.WorkDone + Limits.EntryWorkBytesMax;
        var began = clock.Now;
        for (var index = Applied.Next; index <= commit && bytes < settings.MessageBytes && State.WorkDone < workMax; index = index.Next)
        {
            var entry = Entries[index];
            tracer.OnApplying(index, began);
            if (State.IsLarge(entry, out var isUpload))
            {
                if (!_isResting) BeginLarge(new LargeEntry(State, entry, forwarder) { IsUpload = isUpload });
                break;
            }

            State.Apply(entry, forwarder);
            onApplied();
            bytes += entry.EncodedLength;
        }

        var now = clock.Now;
        settings.Times.Apply.Add(began, now);
        if (LowPriorityQueue.SlowThreshold <= now - began) forwarder.PauseLowPriority(ServiceClock.At(now), now - began);

        // The tail serves other members after a failover.
        log.Trim(Applied, State.Stores.Roster?.Members.Length == 1 ? 0 : settings.Log.ReplicaTailBytes);
        return true;
    }

    /// <summary>Continues to build the derived state, on another thread if necessary. Returns true if there may be more to do.</summary>
    public bool StepDerivedState()
    {
        if (State.IsMetadataOnly) return false;
        var (derived, mayBuild) = (State.Derived, !State.IsReplaying);
        var hasWorked = derived.Step(mayBuild);
        if (derived.NeedsLongStep && !_isResting) BeginLarge(new LargeDerivationStep(derived, mayBuild));
        return hasWorked;
    }

    public void OnFlushed()
    {
        _isResting = false;
        if (IsBusy) _views.Collect(State);
        else _views.Check(State);
    }

    /// <summary>Completes the large work, which the host has executed.</summary>
    public void CompleteLarge()
    {
        var now = BusyUntil = clock.Now;
        var took = ServiceClock.Resume(now);
        _large!.Complete(forwarder);
        forwarder.LargeCommands.OnApplied(ServiceClock.At(now), took, _large is LargeEntry { IsUpload: true });
        (_large, _isResting) = (null, true);
    }

    private void BeginLarge(ILargeWork work)
    {
        _large = work;
        ServiceClock.Pause(clock.Now);
        ready.Effects.Add(new Effect.ExecuteLargeWork(_large));
    }

    private static KeyValueState Configure(KeyValueState state, ReplicationSettings settings)
    {
        state.Budget = settings.Budget;
        state.Operations = settings.Operations;
        return state;
    }
}
