using System.Collections.Immutable;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// One copy of the data, and the origin of this server's requests. It applies the entries that its <see cref="Follower"/> has committed.
/// It is pure and single-threaded: every input is a call, every output is in <see cref="Ready"/>, and time comes only from the clock, so
/// the simulation can replay it.
/// <para>
/// The host calls <see cref="Step"/>, <see cref="Submit"/> and the other inputs as they arrive. When no more input is queued it calls
/// <see cref="Flush"/>, processes <see cref="Ready"/> and clears it. It calls <see cref="Tick"/> at <see cref="NextWake"/>. Client sinks
/// are invoked inside these calls and must not call back. An <see cref="InvariantException"/> ends the process (rule R13).
/// </para>
/// </summary>
internal sealed class Replica : IReplicaView, IStateMachine
{
    /// <summary>The pause between two steps of <see cref="KeyValueState.Compact"/> on an idle server.</summary>
    private static readonly TimeSpan CompactionPause = TimeSpan.FromMilliseconds(1);

    private readonly ReplicationSettings _settings;
    private readonly IClock _clock;
    private readonly Follower _follower;
    private readonly LocalReads _localReads;
    private readonly RequestForwarder _forwarder;
    private readonly MemoryGuard _memory;
    private readonly ClientService _clients;
    private readonly DivergenceMonitor _divergence;
    private readonly ValueRepair _values;
    private readonly LogApplier _applier;
    private readonly ReplayBoundary _replay;
    private readonly RemovalProposer _removals;
    private readonly StatusPublisher _status;

    /// <summary>The delegate for <see cref="OnEntryApplied"/>, cached so that applying does not allocate.</summary>
    private readonly Action _onEntryApplied;

    /// <summary>The round of the last heartbeat, until it has been compared. That happens between entries.</summary>
    private ChecksumRound? _round;

    /// <summary>Creates a replica from its recovered storage (rule R11).</summary>
    /// <param name="settings">The replication settings.</param>
    /// <param name="recovered">The recovered state.</param>
    /// <param name="nonce">
    /// A positive random number for this start. It distinguishes this incarnation's session and read ids from earlier ones.
    /// </param>
    /// <param name="clock">This machine's clocks.</param>
    public Replica(ReplicationSettings settings, RecoveredReplica recovered, long nonce, IClock clock)
        : this(settings, recovered, nonce, clock, StoreRules.Default)
    {
    }

    internal Replica(ReplicationSettings settings, RecoveredReplica recovered, long nonce, IClock clock, StoreRules rules)
    {
        Invariant.Holds(recovered.State.Applied == recovered.Snapshot);
        Invariant.Holds(nonce > 0);
        _settings = settings;
        _clock = clock;
        _follower = new Follower(settings, rules, clock, recovered, this, Ready);
        _localReads = new LocalReads(_follower.Leases, rules, clock, recovered.State);
        _forwarder = new RequestForwarder(settings, rules, nonce, _follower.Tracer);
        _memory = new MemoryGuard(settings, rules, clock.Now);
        _divergence = new DivergenceMonitor(settings, Ready, _follower.Repair);
        _values = new ValueRepair(settings, Ready, nonce);
        _applier = new LogApplier(settings, rules, clock, _follower, _forwarder, Ready, recovered.State, recovered.Values);
        _replay = new ReplayBoundary(settings, rules, _applier, Ready, nonce);
        var admission = new RequestAdmission(settings, rules, clock, _follower.Log, _applier, _follower.Leader, _memory, _forwarder);
        var clockLead = new ClockLeadGate(rules, _follower.Leader, _forwarder, Ready);
        _clients = new ClientService(Ready, _follower, _applier, _forwarder, admission, new ReadQueue(settings, rules, nonce), clockLead);
        _removals = new RemovalProposer(rules, _follower.Time, _memory, _forwarder, Ready, nonce);
        _status = new StatusPublisher(settings, clock, _follower, _applier, _divergence, _memory, _clients, _replay);
        _forwarder.OnReplying = _status.OnReplying;
        _onEntryApplied = OnEntryApplied;

        RecoveredBytes = _follower.Recover(recovered);
        State.ReplayedUpTo = _follower.Log.Last.Index;
        _divergence.OnState(State);
        UpdateRosters();
        UpdateHeapShares(clock.Now);
        _status.Start();
    }

    /// <summary>The work for the host, which clears it afterwards.</summary>
    public Ready Ready { get; } = new();

    /// <summary>The size of the entries after the snapshot at startup.</summary>
    public long RecoveredBytes { get; }

    /// <summary>Set by the host when it begins to send the clients away, so that the leader chooses another primary (R33).</summary>
    public bool IsDraining { get; set; }

    /// <summary>Serves reads under the lease, on any thread.</summary>
    public ILocalReads Reads => _localReads;

    /// <summary>
    /// The status, for any thread. It is at most one heartbeat old, unless the process was paused; it then reports not ready.
    /// </summary>
    public ReplicaStatus Status => _status.Current;

    /// <summary>
    /// The state. Any thread may read it as <see cref="KeyValueState"/> describes; only the replica's thread may open a point-in-time view.
    /// </summary>
    public KeyValueState State => _localReads.State;

    /// <inheritdoc/>
    public long UnixMicroseconds => _follower.Time.Now;

    /// <summary>The log on the host's disk.</summary>
    public ILogView Log { get; init; } = EmptyLog.Instance;

    /// <summary>The feed that publishes changes. The host supplies one that outlives the replica.</summary>
    public ChangeFeed Changes
    {
        get;
        init => State.Feed = field = value;
    } = new();

    /// <summary>Is measured before each batch of entries (rule R19).</summary>
    public ICheckpointSpace Disk
    {
        init => _applier.Gate.Disk = value;
    }

    /// <summary>True while committed entries wait for space on the <see cref="Disk"/>.</summary>
    public bool WaitsForDisk => _applier.Wait == ApplyWait.DiskSpace;

    /// <inheritdoc cref="ResidencyGuard.WantsCheckpoint"/>
    public bool WantsCheckpoint => _applier.Gate.Residency.WantsCheckpoint;

    /// <inheritdoc cref="ValueRepair.Count"/>
    public int DamagedValues => _values.Count;

    /// <inheritdoc cref="ValueRepair.AnyKey"/>
    public string? DamagedKey => _values.AnyKey;

    /// <summary>True if no value is known to be damaged, counting those that have only just been found.</summary>
    public bool AreValuesIntact => _values.Count == 0 && State.Residency?.Values.Damage.IsEmpty != false;

    /// <summary>The last entry that all members have, as far as the leader has reported; zero if it has not.</summary>
    public LogIndex SlowestMember => _follower.Leader.SlowestMatch;

    /// <summary>The time at which <see cref="Tick"/> is due.</summary>
    public Instant NextWake { get; private set; }

    /// <inheritdoc cref="PersistQueue.Room"/>
    public DiskRoom DiskRoom => _follower.Disk.Room;

    /// <inheritdoc cref="ResultRelease"/>
    public ResultRelease ResultRelease => _forwarder.Release;

    /// <summary>True from the first chunk of another replica's snapshot until it is installed or discarded.</summary>
    public bool IsReceivingSnapshot => _follower.Snapshots.Receiver.Transfer is not null;

    /// <summary>
    /// Whether committed entries remain to be applied. The host calls <see cref="Flush"/> again after the input that is queued by then.
    /// </summary>
    public bool MustFlushAgain => !HasStopped && Applied < Committed && _applier.PausedUntil is null && !IsExecutingLargeWork;

    /// <inheritdoc cref="ViewGuard.AwaitsNextSnapshot"/>
    public bool AwaitsNextSnapshot => _applier.Gate.Views.AwaitsNextSnapshot;

    /// <summary>Whether <see cref="ILargeWork"/> is in progress. The host then opens no view and moves no items.</summary>
    public bool IsExecutingLargeWork => _applier.IsBusy;

    /// <summary>
    /// Whether <see cref="Stop"/> has completed. The host processes <see cref="Ready"/> once more and makes no further call.
    /// </summary>
    public bool HasStopped => _follower.Shutdown.IsComplete;

    /// <summary>Whether the replica would serve a local read now, for the simulation's checkers.</summary>
    internal bool HoldsLease => _follower.Leases.IsValid(_clock.Now);

    /// <summary>The last applied entry.</summary>
    private LogIndex Applied => State.AppliedIndex;

    /// <inheritdoc cref="PersistQueue.UnwrittenBytes"/>
    internal long UnwrittenBytes => _follower.Disk.UnwrittenBytes;

    /// <summary>What the replica uses of <see cref="HeapShare.Log"/>. Unwritten and unsettled entries are the same, or overlap.</summary>
    internal long LogBytes =>
        _follower.Log.SettledBytes + Math.Max(_follower.Log.Bytes - _follower.Log.SettledBytes, UnwrittenBytes) + _follower.Entries.Bytes;

    /// <summary>The bytes of the entries in memory that are not applied.</summary>
    internal long LoadedBacklogBytes => _follower.Log.BytesAfter(Applied);

    /// <summary>The bytes of the entries in memory that are not applied, and may be unloaded.</summary>
    internal long UnloadableBytes => LoadedBacklogBytes - _follower.Log.BytesAfter(LogIndex.Max(Applied, _follower.Unloadable));

    /// <summary>A snapshot that is being loaded may need the whole share of the data, so no other share may borrow from it.</summary>
    private long DataBytes => State.IsMetadataOnly && _settings.Heap.IsLimited ? _settings.Heap.Limit.DataBytes : State.ResidentBytes;

    /// <summary>The last entry that may be applied now.</summary>
    private LogIndex Committed => State.IsMetadataOnly ? Applied : LogIndex.Min(_follower.Committed, _replay.ApplyLimit);

    private Epoch Promised => _follower.Acceptor.Promised;

    /// <summary>R25: whether the state is diverged. Nothing is then served from it or derived from it for other servers.</summary>
    private bool IsDiverged => _divergence.Repair.IsDiverged;

    /// <summary>The reply to every request and read while the replica does not serve; otherwise null.</summary>
    private ReplyStatus? Refusal => IsDiverged ? ReplyStatus.Diverged
        : _follower.Shutdown.HasBegun || !_follower.Acceptor.MayVote || State.IsMetadataOnly || _follower.Bootstrap.HasYielded
            ? ReplyStatus.Loading
            : null;

    private bool MayReadLocally =>
        _follower.Leader.AllowsServingAt(State.Level) && !State.IsMetadataOnly && !IsDiverged && !_applier.AreReadsStalled;

    /// <summary>Whether this replica proposes expiry and eviction: it is on the leader's server, and its state can be trusted.</summary>
    private bool ProposesRemovals => Promised.Leader == _settings.Self && !IsDiverged && !IsExecutingLargeWork;

    LogPosition IStateMachine.Applied => State.Applied;

    long IStateMachine.Timestamp => State.Timestamp;

    StoreRegistry IStateMachine.Stores => State.Stores;

    FeatureLevels IStateMachine.Levels => new(_settings.SupportedLevel, State.Level);

    Eligibility IStateMachine.Eligibility => State.IsMetadataOnly || _applier.AreReadsStalled ? Eligibility.Impaired
        : _status.Last.Ready && !_applier.ServiceClock.IsPaused ? Eligibility.Healthy
        : Eligibility.Eligible;

    void IStateMachine.MarkPending(Entry entry) => State.MarkPending(entry);

    void IStateMachine.MarkAllPending(LogIndex last) => State.MarkAllPending(last);

    void IStateMachine.TruncateAfter(LogIndex last, long timestamp) => State.TruncateAfter(last, timestamp);

    /// <summary>Processes a message.</summary>
    public void Step(ReplicaId from, Message message)
    {
        if (!_follower.ListensTo(from)) return;
        if (message is not (Message.ClaimMember or StoreMessage.KeysRead)) _follower.Contacts.OnHeard(from);
        switch (message)
        {
            case Message.Heartbeat heartbeat: OnHeartbeat(heartbeat); break;
            case Message.ReadIndexed indexed: OnReadIndexed(indexed); break;
            case StoreMessage.LimitMemory limit: OnLimitMemory(limit); break;
            case StoreMessage.KeysRead read: State.Reads.Apply(read.Hints.Span, (ulong)_clock.Now.Nanoseconds); break;
            case StoreMessage.RequestValue or StoreMessage.ValueFound: _values.OnMessage(from, message); break;
            default: _follower.Step(from, message); break;
        }

        FollowChanges();
    }

    /// <summary>Submits a client's commands. The sink is called exactly once, now or later.</summary>
    public void Submit(ClientRequest request) => _clients.Admission.Submit(request, Refusal);

    /// <inheritdoc cref="RequestAdmission.Kill"/>
    public void Kill(KillScripts kill) => _clients.Kill(kill);

    /// <summary>Passes a membership change on to the leader, unless the leader would refuse it (M4).</summary>
    public void ChangeMembers(ChangeMembers request)
    {
        var problem = !_status.Last.Ready ? "this server is not ready"
            : !State.Features.HasRosters ? $"all servers must run a release that supports feature level {FeatureLevel.V4}"
            : request.Change.FindProblem(_follower.Rosters.Committed, _follower.Leader.Working);
        if (problem is null) _follower.ToLeader(new Message.ChangeRoster(Promised, request.Change));
        request.Done(problem);
    }

    /// <summary>Processes another store's claim on this server's address (R15).</summary>
    public void OnClaim(Claim claim)
    {
        if (!HasStopped && _follower.Bootstrap.OnClaim(claim)) StopServing(ReplyStatus.Loading);
    }

    /// <summary>Records the <see cref="BootstrapGuard.JoinProblem"/>.</summary>
    public void OnJoinProblem(string? problem) => _follower.Bootstrap.JoinProblem = problem;

    /// <summary>Processes an operator's <c>init</c> (R15). Returns the reason for a refusal; null if there is none.</summary>
    public string? Init(bool isForced)
    {
        var refusal = _follower.Bootstrap.Init(isForced);
        _status.Publish(_clock.Now);
        return refusal;
    }

    /// <summary>Queues a read that <see cref="Reads"/> could not serve. The sink is called exactly once, now or later.</summary>
    public void Read(ClientRead read)
    {
        if (Refusal is { } refusal) read.Sink.OnRefused(refusal);
        else _clients.Read(read, _clock.Now);
    }

    /// <summary>Applies entries and sends the accumulated work. The host calls it when no more input is queued.</summary>
    public void Flush()
    {
        if (HasStopped) return;
        var now = _clock.Now;
        if (!IsExecutingLargeWork) State.SetTime(now);
        AdvanceCommit();
        _follower.PrepareEntries();
        UpdateRosters();
        if (!IsExecutingLargeWork) UpdateHeapShares(now);
        _clients.Advance(_follower.Received, Refusal, isReady: _status.Last.Ready && !_follower.Shutdown.HasBegun, now);
        if (_follower.Leader.IsActive && ProposesRemovals) _removals.Propose(Promised, State, _follower.Log, now);
        if (_follower.Leader.IsActive) _replay.Request(Promised, now);
        _clients.Send(now);
        _follower.ObserveMembers(now);
        if (_status.IsDue(now) || _status.IsOutdated) _status.Publish(now);
        _follower.Claims.Send(_status.Last.Peers, _status.Last.ProvenMembers, _status.Last.AsOf);
        var compactsAt = StepBetweenEntries(now) ? now + CompactionPause : Instant.Never;
        _applier.OnFlushed();
        NextWake = _follower.Shutdown.TryComplete(now) ? Instant.Never : Instant.Min(Wake(now), compactsAt);
    }

    /// <summary>Processes timeouts, then calls <see cref="Flush"/>.</summary>
    public void Tick()
    {
        _follower.Snapshots.Tick(DiskRoom, WaitsForDisk);
        Flush();
    }

    /// <summary>
    /// Begins a <see cref="CleanShutdown"/>: the lease ends for good, waiting clients get a reply, and the leader is notified. The host
    /// continues to drive the replica until <see cref="HasStopped"/>.
    /// </summary>
    public void Stop()
    {
        if (_follower.Shutdown.HasBegun) return;
        var now = _clock.Now;
        _follower.BeginShutdown(now);
        _clients.FailRequests();
        _clients.Reads.RefuseAll(ReplyStatus.TryAgain);
        NextWake = _follower.Shutdown.TryComplete(now) ? Instant.Never : Instant.Min(NextWake, _follower.Shutdown.Deadline);
    }

    // Results and reports from the host.

    /// <inheritdoc cref="Follower.OnPersisted"/>
    public void OnPersisted(long ticket)
    {
        _follower.OnPersisted(ticket);
        FollowChanges();
    }

    /// <summary>Records a change in free disk space (rule R19).</summary>
    public void OnDiskSpace(DiskRoom space) => _follower.Disk.Room = space;

    /// <inheritdoc cref="Follower.OnLogRead"/>
    public void OnLogRead(long ticket, LogPosition previous, ImmutableArray<Entry> entries) =>
        _follower.OnLogRead(ticket, previous, entries);

    /// <summary>Records that a snapshot of this replica's own state is durable, so the log on disk may now begin after it.</summary>
    public void OnSnapshotTaken(LogPosition position) => _follower.Snapshots.OnTaken(position);

    /// <summary>Receives the result of <see cref="Effect.OpenSnapshot"/>.</summary>
    /// <param name="transfer">The effect's transfer.</param>
    /// <param name="position">The last position that the snapshot covers.</param>
    /// <param name="length">The size in bytes, at least 1.</param>
    public void OnSnapshotOpened(SnapshotTransfer transfer, LogPosition position, long length) =>
        _follower.Snapshots.Sender.OnOpened(transfer, position, length, _clock.Now);

    /// <summary>Receives the result of <see cref="Effect.ReadSnapshot"/>. The host must not modify the bytes afterwards.</summary>
    public void OnSnapshotRead(SnapshotTransfer transfer, long offset, ReadOnlyMemory<byte> bytes) =>
        _follower.Snapshots.Sender.OnRead(transfer, offset, bytes);

    /// <summary>Ends an outgoing transfer whose files are damaged. The next order gets the snapshot that replaces them.</summary>
    public void OnSnapshotUnreadable(SnapshotTransfer transfer) => _follower.Snapshots.Sender.Cancel(transfer);

    /// <summary>Receives the result of <see cref="Effect.WriteSnapshot"/>.</summary>
    /// <param name="transfer">The effect's transfer.</param>
    /// <param name="written">The number of bytes now in the file.</param>
    public void OnSnapshotWritten(SnapshotTransfer transfer, long written) => _follower.Snapshots.Receiver.OnWritten(transfer, written);

    /// <summary>
    /// Receives the result of <see cref="Effect.InstallSnapshot"/>. A snapshot is a committed prefix of the log, so it may replace the
    /// state in any epoch. The old state is released before the new one is loaded, because memory may not hold both. Until then entries are
    /// stored and acknowledged, but nothing is applied or read.
    /// </summary>
    /// <param name="transfer">The effect's transfer.</param>
    /// <param name="position">The effect's position.</param>
    /// <param name="state">The snapshot's metadata, without its items.</param>
    public void OnSnapshotInstalled(SnapshotTransfer transfer, LogPosition position, KeyValueState state)
    {
        Invariant.Holds(state.Applied == position && state.IsMetadataOnly);
        if (IsExecutingLargeWork)
        {
            OnSnapshotFailed(transfer);
            return;
        }

        if (HasStopped || !_follower.Snapshots.TryInstall(transfer, position, out var seeded)) return;
        MarkPendingIn(state);
        ReplaceState(state);
        _divergence.OnSnapshotInstalled(position.Index, _follower.Disk.LastTicket);
        _clients.Reads.RefuseAll(ReplyStatus.Loading);
        Ready.Effects.Add(new Effect.LoadSnapshot(position));
        _forwarder.OnOutcomesMissed();
        _follower.OnSnapshotInstalled(transfer, position, seeded);
        FollowChanges();
    }

    /// <summary>Receives the result of <see cref="Effect.LoadSnapshot"/>.</summary>
    public void OnSnapshotLoaded(KeyValueState state)
    {
        if (HasStopped || state.Applied != State.Applied)
        {
            state.Residency?.Dispose(); // Another snapshot was installed since.
            return;
        }

        MarkPendingIn(state);
        ReplaceState(state);
        UpdateHeapShares(_clock.Now);
        StopServingIfDiverged();
        AdvanceCommit();
    }

    /// <summary>Records that an incoming snapshot is damaged or does not fit on the disk. The leader will order another.</summary>
    public void OnSnapshotFailed(SnapshotTransfer transfer) => _follower.Snapshots.Receiver.Finish(transfer, done: false);

    /// <summary>Receives the result of <see cref="StoreEffect.LoadValues"/>.</summary>
    public void OnValuesLoaded() => _applier.OnValuesLoaded();

    /// <summary>Receives the result of <see cref="StoreEffect.ExecuteLargeWork"/>.</summary>
    public void OnLargeWorkExecuted()
    {
        if (HasStopped) return;
        var before = Applied;
        _applier.CompleteLarge();
        if (_applier.Failure is not null) StopServingIfDiverged();
        if (Applied != before)
        {
            OnEntryApplied();
            _clients.Reads.OnApplied(State);
        }

        CompareChecksums(_clock.Now);
    }

    /// <summary>Acts on what the last input has changed in the follower.</summary>
    private void FollowChanges()
    {
        var changes = _follower.TakeChanges();
        if (changes.HasFlag(FollowerChanges.EpochEntered)) _clients.Reads.Unpark();
        if (changes.HasFlag(FollowerChanges.Bootstrapped)) ReplaceState(new KeyValueState(_follower.Acceptor.Cluster));
        if (changes.HasFlag(FollowerChanges.Yielded)) StopServing(ReplyStatus.Loading);
        if (!changes.HasFlag(FollowerChanges.CommitAdvanced)) return;
        if (_follower.Leader.IsBarrierCommitted) _replay.OnCommit(_follower.Leader.Commit);
        AdvanceCommit();
    }

    private void OnHeartbeat(Message.Heartbeat heartbeat)
    {
        var (now, wereDisksFull) = (_clock.Now, _follower.Leader.AreDisksFull == true);
        if (!_follower.OnHeartbeat(heartbeat, now)) return;
        _clients.OnHeartbeat(heartbeat, wereDisksFull);
        _round = heartbeat.Checksums;
        CompareChecksums(now);
        FollowChanges();

        var report = new StateReport(
            AcceptsLease: MayReadLocally, DeclinesLease: _applier.IsFarBehind || IsDiverged, _divergence.Report(heartbeat.Checksums),
            _memory.CommandBytesMax(State), IsDraining, _applier.AwaitsFirstLevel(heartbeat.Epoch));
        _follower.Acknowledge(heartbeat, report, now);
        if (_memory.Report(Promised, State, now) is { } memory) _follower.ToLeader(memory);
        ShareReads(now);
        if (_status.IsDue(now)) _status.Publish(now);
    }

    /// <summary>R25: compares the state with the majority's, and drives its repair if it differs.</summary>
    private void CompareChecksums(Instant now)
    {
        if (IsExecutingLargeWork || _round is not { } round) return;
        _round = null;
        _divergence.OnRound(round);
        StopServingIfDiverged();
        if (!IsDiverged) return;
        if (!State.IsMetadataOnly && _divergence.TryClearAlarm(_follower.Snapshots.Latest, _follower.Disk.Persisted)) _status.Publish(now);

        // A state that has been given up cannot work off its backlog.
        var backlogBytes = _applier.Failure is null ? _follower.Log.BacklogBytes(Applied) : 0;
        if (_divergence.Repair.Advance(round, _follower.Leader.Peers, backlogBytes, now) is not { } source) return;
        Ready.ToReplica(source, new Message.RequestSnapshot(Promised, Applied.Next));
        if (_follower.Log.Last.Index == Applied) _forwarder.ProposeNoOp(Promised, Ready, now);
    }

    private void OnLimitMemory(StoreMessage.LimitMemory limit)
    {
        if (_follower.Acceptor.Accepts(limit)) _memory.OnLimit(limit, State, _clock.Now);
    }

    /// <summary>R23: every voter gets the hints, so that the next leader too knows which keys are in use.</summary>
    private void ShareReads(Instant now)
    {
        if (State.Reads.TakeHints(continues: _memory.SharesReads(State, now)) is not { Length: > 0 } hints) return;
        var message = new StoreMessage.KeysRead(Epoch.None, hints);
        foreach (var voter in _follower.Rosters.Committed.Voters.Without(_settings.Self)) Ready.ToReplica(voter, message);
    }

    private void OnReadIndexed(Message.ReadIndexed indexed)
    {
        if (!_follower.Acceptor.Accepts(indexed)) return;
        if (_replay.TryConfirm(indexed)) _status.Publish(_clock.Now);
        else _clients.OnReadIndexed(indexed, _clock.Now);
    }

    /// <summary>Applies the next batch of committed entries, and serves the reads that waited for them.</summary>
    private void AdvanceCommit()
    {
        if (!_applier.TryApply(Committed, _onEntryApplied)) return;
        _clients.Reads.OnApplied(State);
        if (IsExecutingLargeWork) _clients.Reads.Executing = Applied.Next;
    }

    /// <summary>Until this is called for a state, its derived state has no memory limit.</summary>
    private void UpdateHeapShares(Instant now)
    {
        _settings.Heap.Report(HeapShare.Data, DataBytes);
        var use = _memory.UseAt(State, now);
        State.Derived.SetLimits(State, _settings.Heap, new MemoryLimit(use.Max, use.Policy), use.Heap);
    }

    private void UpdateRosters()
    {
        _follower.UpdateRosters();
        _clients.Admission.OnRoster(_follower.Rosters.Committed);
    }

    private void OnEntryApplied()
    {
        _divergence.OnApplied(State);
        StopServingIfDiverged();
    }

    /// <summary>Marks the entries after a state as pending in it, before it replaces the current state.</summary>
    private void MarkPendingIn(KeyValueState next)
    {
        var log = _follower.Log;
        var first = LogIndex.Max(next.AppliedIndex, log.Base.Index).Next;
        if (next.AppliedIndex < log.Base.Index) next.MarkAllPending(log.Base.Index, State);
        for (var index = first; index <= log.Last.Index; index = index.Next) next.MarkPending(log[index]);
    }

    private void ReplaceState(KeyValueState state)
    {
        _follower.Leases.Revoke();
        _applier.Replace(state);
        state.Feed = Changes;
        _localReads.State = state;
        _divergence.OnState(state);
        _clients.Reads.Unpark();
        Changes?.NotifyReplaced();
    }

    /// <summary>R25: stops serving if the state has just been found to differ from the majority's. The log and the vote are kept.</summary>
    private void StopServingIfDiverged()
    {
        if (!_divergence.TryRaiseAlarm(_applier.Failure)) return;
        State.Feed = null;
        StopServing(ReplyStatus.Diverged);
    }

    private void StopServing(ReplyStatus refusal)
    {
        _follower.StopServing();
        _clients.Reads.RefuseAll(refusal);
        _clients.FailRequests();
        _status.Publish(_clock.Now);
        Changes.NotifyReplaced(); // Clients drop what they have cached from this state.
    }

    /// <summary>A snapshot cannot be installed during work on another thread, which each step over cold values is.</summary>
    private bool StepDerivedState() => !(IsReceivingSnapshot && State.HasColdValues) && _applier.StepDerivedState();

    /// <summary>Does a little of the work that no entry causes. Returns true if there is more.</summary>
    private bool StepBetweenEntries(Instant now)
    {
        if (_applier.Failure is not null && !_divergence.HasMismatch) _values.Answer(State, Promised);
        if (IsExecutingLargeWork || State.IsMetadataOnly) return false;
        if (!IsDiverged) _values.Step(State, Promised, _follower.Rosters.Committed.Voters.Without(_settings.Self), now);
        return _applier.StepResidency() | State.Compact() | StepDerivedState();
    }

    private Instant Wake(Instant now)
    {
        if (MustFlushAgain) return now;
        var wake = Instant.Min(Instant.Min(_clients.NextWake, _follower.Snapshots.NextWake(DiskRoom)), _follower.Shutdown.Deadline);
        if (Applied < Committed && _applier.PausedUntil is { } resumeAt) wake = Instant.Min(wake, resumeAt);
        if (ProposesRemovals) wake = Instant.Min(wake, _removals.NextWake(State, now));

        // Anything that is already due is waiting for another party. The minimum delay keeps the host from spinning.
        return Instant.Max(wake, now + (_settings.HeartbeatInterval / 50));
    }
}
