using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Owns a replica's state, and applies committed entries to it in bounded batches.</summary>
internal sealed class LogApplier(
    ReplicationSettings settings, StoreRules rules, IClock clock, Follower follower, RequestForwarder forwarder, Ready ready,
    KeyValueState state, ValueStore? values = null)
{
    private readonly EntryLoader _loader = new(settings, rules, clock, ready);
    private readonly StalledReadDetector _stalls = new();
    private RunningWork? _running;
    private bool _hasDerived;

    /// <summary>True from the end of large work until a flush has ended. Snapshots and expiry need that gap.</summary>
    private bool _isResting;

    private ApplyVerdict _verdict;

    /// <summary>The time of the first verdict that has made the next entry wait; null if it has not waited.</summary>
    private Instant? _waitingSince;

    /// <summary>When the replay has reached its first query of an index that is not built.</summary>
    private Instant? _firstQueryAt;

    public ApplyGate Gate { get; } = new(settings, rules, clock);

    public KeyValueState State { get; private set; } = Configure(state, settings, values);

    /// <summary>The last applied entry.</summary>
    public LogIndex Applied => State.AppliedIndex;

    /// <summary>
    /// Whether <see cref="ILargeWork"/> is being executed on another thread (rule R27). Until it completes, the replica's thread applies
    /// nothing and uses the state only as other threads may.
    /// </summary>
    public bool IsBusy => _running is not null;

    /// <summary>Why the state has been given up, and must be replaced by another server's; otherwise null.</summary>
    public ColdValueException? Failure { get; private set; }

    /// <inheritdoc cref="StalledReadDetector.IsStalled(long, int, Instant)"/>
    public bool AreReadsStalled =>
        values is not null && (_stalls.IsStalled(values, clock.Now) || _loader.FailingSince + StalledReadDetector.Timeout <= clock.Now);

    public ServiceClock ServiceClock { get; } = new();

    /// <summary>The time at which the last large work was completed.</summary>
    public Instant BusyUntil { get; private set; } = Instant.LongAgo;

    /// <summary>The end of a wait for memory, disk space or values, during which nothing is applied; null if there is none.</summary>
    public Instant? PausedUntil => _verdict.Until;

    /// <summary>Why the next committed entry was not applied at the last attempt.</summary>
    public ApplyWait Wait => _verdict.Wait;

    /// <summary>How long the next committed entry has waited, for any reasons.</summary>
    public TimeSpan WaitTime => _verdict.Waits && _waitingSince is { } since ? clock.Now - since : TimeSpan.Zero;

    public bool IsFarBehind => State.IsMetadataOnly || settings.IsFarBehind(follower.Log, Applied);

    /// <inheritdoc cref="Message.HeartbeatAcknowledged.AwaitsFirstLevel"/>
    public bool AwaitsFirstLevel(Epoch epoch) => State.Level == FeatureLevel.Initial && State.Applied.Epoch == epoch;

    /// <summary>Replaces the state with a new or a loaded one.</summary>
    public void Replace(KeyValueState next)
    {
        next.ReplayedUpTo = State.ReplayedUpTo;
        State.Derived.Close();
        Gate.Views.Collect(State);
        _loader.EndEntry(State);
        State.Residency?.Dispose();
        Failure = null;
        State = Configure(next, settings, values);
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
        if (commit <= Applied)
        {
            (_verdict, _waitingSince) = (default, null);
            return false;
        }

        var missingUntil = _loader.WaitsUntil is { } until && clock.Now < until ? until : (Instant?)null;

        // The gate may use the state only while no other thread does.
        if (Decide(new ApplyConditions { IsExecuting = IsBusy, ValuesMissingUntil = missingUntil }).Waits) return false;
        if (Decide(Gate.Measure(State, follower.Entries[Applied.Next])).Waits) return false;

        settings.Heap.CollectGarbage();
        var bytes = 0L;
        var workMax = State.WorkDone + Limits.EntryWorkBytesMax;
        var began = clock.Now;
        for (var index = Applied.Next; index <= commit && bytes < settings.MessageBytes && State.WorkDone < workMax; index = index.Next)
        {
            var entry = follower.Entries[index];
            follower.Tracer.OnApplying(index, began);
            if (!TryApply(entry)) break;
            onApplied();
            bytes += entry.EncodedLength;
        }

        var now = clock.Now;
        settings.Times.Apply.Add(began, now);
        if (LowPriorityQueue.SlowThreshold <= now - began) forwarder.PauseLowPriority(ServiceClock.At(now), now - began);

        // The tail serves other members after a failover.
        follower.Log.Trim(Applied, State.Stores.Roster?.Members.Length == 1 ? 0 : settings.Log.ReplicaTailBytes);
        return true;
    }

    /// <summary>Continues to build the derived state, on another thread if necessary. Returns true if there may be more to do.</summary>
    public bool StepDerivedState()
    {
        if (State.IsMetadataOnly) return false;
        if (Gate.Residency.IsExceeded(State)) return true;
        var (derived, mayBuild) = (State.Derived, !State.IsReplaying);
        if (derived.DamagedValue is { } damaged && State.Residency?.Find(damaged) is not null) return false;
        derived.DamagedValue = null;
        var mayWait = State.HasColdValues && derived.ReadsValues && !derived.IsPaused;
        var hasWorked = mayWait ? _hasDerived : derived.Step(mayBuild);
        if ((mayWait || derived.NeedsLongStep) && !_isResting)
            BeginLarge(new LargeDerivationStep(derived, mayBuild), isBrief: !derived.NeedsLongStep);
        return hasWorked;
    }

    /// <inheritdoc cref="ResidencyGuard.Step"/>
    public bool StepResidency()
    {
        var residency = State.Residency;
        var hasMore = Gate.Residency.Step(State);
        if (residency?.TakePreloadedCount() is > 0 and var count)
            ready.Notices.Add(new StoreNotice.ValuesPreloaded(count, State.Tiers.Stubs));
        return hasMore;
    }

    public void OnValuesLoaded()
    {
        _loader.OnLoaded();
        _verdict = _verdict with { Until = null };
    }

    public void OnFlushed()
    {
        _isResting = false;
        if (IsBusy) Gate.Views.Collect(State);
        else Gate.OnFlushed(State, follower.Disk.Room);
    }

    /// <summary>Completes the large work, which the host has executed.</summary>
    public void CompleteLarge()
    {
        var (now, running, wasLong) = (clock.Now, _running!, ServiceClock.IsPaused);
        var took = wasLong ? ServiceClock.Resume(now) : default;
        running.Complete(forwarder);
        if (running.Work is LargeDerivationStep step) EndDerivation(step, running.Failure);
        else EndEntry(running.Failure);
        (_running, _isResting) = (null, true);
        if (!wasLong) return;
        BusyUntil = now;
        follower.Watch.OnLargeWorkEnded();
        forwarder.LargeCommands.OnApplied(ServiceClock.At(now), took, running.Work is LargeEntry { IsUpload: true });
    }

    /// <summary>Returns false if the entry must wait, or has been handed to another thread.</summary>
    private bool TryApply(Entry entry)
    {
        var isLarge = State.IsLarge(entry, out var isUpload);
        var isMaintenanceDue = Gate.LacksMemoryFor(entry, State) || (_isResting && (isLarge || State.HasColdValues));
        var awaitsFile = isLarge && AwaitsIndexFile(entry);
        EntryValues? needed = isMaintenanceDue || awaitsFile ? null : _loader.Prepare(entry, State);
        var verdict = Decide(new ApplyConditions
        {
            IsMaintenanceDue = isMaintenanceDue,
            AwaitsIndexFile = awaitsFile,
            ValuesMissingUntil = needed == EntryValues.Loading ? _loader.WaitsUntil : null,
            MayBlock = isLarge || needed == EntryValues.Unknown,
        });
        if (verdict.Waits) return false;

        _waitingSince = null;
        if (verdict.IsOffThread)
        {
            BeginLarge(new LargeEntry(State, entry, forwarder) { IsUpload = isUpload }, isBrief: !isLarge);
            return false;
        }

        State.Apply(entry, forwarder);
        _loader.EndEntry(State);
        return true;
    }

    private bool AwaitsIndexFile(Entry entry) =>
        entry.Index <= State.ReplayedUpTo && State.HasColdValues && State.MayQuery(entry)
        && State.Derived.FileWaitMax is { Ticks: > 0 } timeMax && clock.Now < (_firstQueryAt ??= clock.Now) + timeMax;

    private ApplyVerdict Decide(in ApplyConditions conditions)
    {
        // Reading the clock is a noticeable part of applying a short entry.
        if (conditions == default) return _verdict = default;
        var now = clock.Now;
        _verdict = ApplyVerdict.Of(conditions, now);
        if (_verdict.Waits) _waitingSince ??= now;
        return _verdict;
    }

    private void EndDerivation(LargeDerivationStep step, ColdValueException? failure)
    {
        _hasDerived = step.HasWorked;
        if (failure is not null) State.Derived.OnUnreadable(failure);
    }

    private void EndEntry(ColdValueException? failure)
    {
        _loader.EndEntry(State);
        if (failure is null) return;
        if ((State.Stores.Roster ?? settings.Roster).Members.Length == 1) throw failure;
        (Failure, State.IsMetadataOnly) = (failure, true);
    }

    private void BeginLarge(ILargeWork work, bool isBrief)
    {
        ready.Effects.Add(new StoreEffect.ExecuteLargeWork(_running = new RunningWork(work), isBrief));
        if (isBrief) return;
        ServiceClock.Pause(clock.Now);
        follower.Watch.OnLargeWorkStarted();
    }

    private static KeyValueState Configure(KeyValueState state, ReplicationSettings settings, ValueStore? values)
    {
        if (values is not null && settings.DataBytesMax > 0 && !state.IsMetadataOnly) state.Residency ??= new Residency(state, values);
        state.Budget = settings.Budget;
        state.Derived.IsPaused = settings.PausesIndexing;
        state.Operations = settings.Operations;
        return state;
    }
}
