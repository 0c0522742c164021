using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// One copy of the data, with its promise, log and lease, and the origin of this server's requests. It is pure and single-threaded: every
/// input is a call, every output is in <see cref="Ready"/>, and time comes only from the clock, so the simulation can replay it.
/// <para>
/// The host calls <see cref="Step"/>, <see cref="Submit"/> and the other inputs as they arrive. When no more input is queued it calls
/// <see cref="Flush"/>, processes <see cref="Ready"/> and clears it. It calls <see cref="Tick"/> at <see cref="NextWake"/>. Client sinks
/// are invoked inside these calls and must not call back. An <see cref="InvariantException"/> ends the process (rule R13).
/// </para>
/// </summary>
internal sealed class Replica : IReplicaView
{
    /// <summary>The pause between two steps of <see cref="KeyValueState.Compact"/> on an idle server.</summary>
    private static readonly TimeSpan CompactionPause = TimeSpan.FromMilliseconds(1);

    private readonly ReplicationSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly IClock _clock;
    private readonly ClusterClock _time;
    private readonly long _incarnation;
    private readonly ReplicaLog _log;
    private readonly LeaseHolder _leases;
    private readonly LocalReads _localReads;
    private readonly RequestForwarder _forwarder;
    private readonly MemoryGuard _memory;
    private readonly ClientService _clients;
    private readonly DivergenceMonitor _divergence;
    private readonly ValueRepair _values;
    private readonly PersistQueue _disk;
    private readonly PeerContacts _contacts;
    private readonly ElectionContacts _election;
    private readonly Acceptor _acceptor;
    private readonly RosterView _rosters;
    private readonly BootstrapGuard _guard;
    private readonly ProvenMembers _proven;
    private readonly MemberClaims _claims;
    private readonly LeaderView _leader;
    private readonly LeaderWatch _watch;
    private readonly LogApplier _applier;
    private readonly ReplayBoundary _replay;
    private readonly FollowerLog _follower;
    private readonly FetchResponder _fetches;
    private readonly SnapshotExchange _snapshots;
    private readonly RemovalProposer _removals;
    private readonly CleanShutdown _shutdown;
    private readonly StatusPublisher _status;
    private readonly ClockSkewMonitor _clockSkew = new();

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
        : this(settings, recovered, nonce, clock, ProtocolRules.Default)
    {
    }

    internal Replica(ReplicationSettings settings, RecoveredReplica recovered, long nonce, IClock clock, ProtocolRules rules)
    {
        Invariant.Holds(settings.Roster.Find(settings.Self) is not null);
        Invariant.Holds(recovered.State.Applied == recovered.Snapshot);
        Invariant.Holds(nonce > 0);
        _settings = settings;
        _rules = rules;
        _clock = clock;
        _time = new ClusterClock(clock);
        _incarnation = recovered.Incarnation;
        _log = new ReplicaLog(recovered.Snapshot);
        _leases = new LeaseHolder(rules, settings.Lease, _incarnation);
        _localReads = new LocalReads(_leases, rules, clock, recovered.State);
        var tracer = new EntryTracer(settings.Times, clock);
        _forwarder = new RequestForwarder(settings, rules, nonce, tracer);
        _memory = new MemoryGuard(settings, rules, clock.Now);
        _divergence = new DivergenceMonitor(settings, Ready);
        _values = new ValueRepair(settings, Ready, nonce);
        _disk = new PersistQueue(settings, rules, clock, Ready);
        _contacts = new PeerContacts(settings, clock);
        _election = new ElectionContacts(settings, clock);
        _acceptor = new Acceptor(settings, rules, clock, Ready, _disk);
        _rosters = new RosterView(settings, Ready, _acceptor);
        _guard = new BootstrapGuard(settings, rules, clock, Ready, _acceptor, _rosters, recovered.Origin, recovered.HasDiscardedData);
        _proven = new ProvenMembers(settings, recovered.Proven, rules, Ready, clock.Now);
        _claims = new MemberClaims(settings, Ready, _acceptor, _rosters, _guard);
        _leader = new LeaderView(settings, rules, clock, _acceptor);
        _watch = new LeaderWatch(settings, rules, clock);
        _applier = new LogApplier(settings, rules, clock, _log, tracer, _watch, _forwarder, Ready, recovered.State, recovered.Values);
        _replay = new ReplayBoundary(settings, rules, _applier, Ready, nonce);
        _clients = new ClientService(
            Ready, _acceptor, _leader, _rosters, _contacts, _leases, _applier, _forwarder,
            new RequestAdmission(settings, rules, clock, _log, _applier, _leader, _memory, _forwarder),
            new ReadQueue(settings, rules, nonce));
        _follower = new FollowerLog(rules, _log, _applier, _disk, tracer, Ready);
        _fetches = new FetchResponder(settings, Ready, _acceptor, _log);
        _snapshots = new SnapshotExchange(settings, _rules, clock, Ready, _acceptor, _follower, _applier, _divergence.Repair);
        _removals = new RemovalProposer(rules, _time, _memory, _forwarder, Ready, nonce);
        _shutdown = new CleanShutdown(settings, Ready, _acceptor, _leader, _incarnation);
        _status = new StatusPublisher(
            settings, clock, _time, _acceptor, _leader, _log, _disk, _applier, _leases, _snapshots, _divergence, _rosters, _guard, _proven,
            _memory, _clients, _replay, _election);
        _forwarder.OnReplying = _status.OnReplying;
        _onEntryApplied = OnEntryApplied;

        RecoveredBytes = recovered.OmittedBytes;
        foreach (var entry in recovered.Entries)
        {
            if (_log.Last.Index < entry.Index.Previous)
            {
                State.MarkAllPending(entry.Index.Previous);
                _log.AppendUnloaded(entry.Index.Previous, entry.Timestamp);
            }

            State.MarkPending(entry);
            RecoveredBytes += entry.EncodedLength;
            _log.Append(entry);
            _log.Unload(settings.Log.ReplicaTailBytes);
        }

        State.ReplayedUpTo = _log.Last.Index;
        _acceptor.Recover(recovered);
        _snapshots.OnTaken(recovered.Snapshot);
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
    public long UnixMicroseconds => _time.Now;

    /// <summary>The log on the host's disk.</summary>
    public ILogView Log { get; init; } = EmptyLog.Instance;

    /// <summary>The feed that publishes changes. The host supplies one that outlives the replica.</summary>
    public ChangeFeed Changes
    {
        get;
        init => State.Feed = field = value;
    } = new();

    /// <summary>Asked before each batch of entries. True postpones it, until a checkpoint has freed disk space (rule R19).</summary>
    public Func<KeyValueState, bool> MustWaitForDisk
    {
        init => _applier.Gate.MustWaitForDisk = value;
    }

    /// <summary>True while committed entries wait because of <see cref="MustWaitForDisk"/>.</summary>
    public bool WaitsForDisk => _applier.Gate.WaitsForDisk;

    /// <inheritdoc cref="ResidencyGuard.WantsCheckpoint"/>
    public bool WantsCheckpoint => _applier.Gate.Residency.WantsCheckpoint;

    /// <inheritdoc cref="ValueRepair.Count"/>
    public int DamagedValues => _values.Count;

    /// <inheritdoc cref="ValueRepair.AnyKey"/>
    public string? DamagedKey => _values.AnyKey;

    /// <summary>True if no value is known to be damaged, counting those that have only just been found.</summary>
    public bool AreValuesIntact => _values.Count == 0 && State.Residency?.Values.Damage.IsEmpty != false;

    /// <summary>The last entry that all members have, as far as the leader has reported; zero if it has not.</summary>
    public LogIndex SlowestMember => _leader.SlowestMatch;

    /// <summary>The time at which <see cref="Tick"/> is due.</summary>
    public Instant NextWake { get; private set; }

    /// <inheritdoc cref="PersistQueue.Room"/>
    public DiskRoom DiskRoom => _disk.Room;

    /// <summary>True from the first chunk of another replica's snapshot until it is installed or discarded.</summary>
    public bool IsReceivingSnapshot => _snapshots.Receiver.Transfer is not null;

    /// <summary>
    /// Whether committed entries remain to be applied. The host calls <see cref="Flush"/> again after the input that is queued by then.
    /// </summary>
    public bool MustFlushAgain => !HasStopped && Applied < Committed && _applier.PausedUntil is null && !IsExecutingLargeWork;

    /// <inheritdoc cref="ViewGuard.AwaitsNextSnapshot"/>
    public bool AwaitsNextSnapshot => _applier.Gate.Views.AwaitsNextSnapshot;

    /// <summary>Whether <see cref="Effect.ExecuteLargeWork"/> is in progress. The host then opens no view and moves no items.</summary>
    public bool IsExecutingLargeWork => _applier.IsBusy;

    /// <summary>
    /// Whether <see cref="Stop"/> has completed. The host processes <see cref="Ready"/> once more and makes no further call.
    /// </summary>
    public bool HasStopped => _shutdown.IsComplete;

    /// <summary>Whether the replica would serve a local read now, for the simulation's checkers.</summary>
    internal bool HoldsLease => _leases.IsValid(_clock.Now);

    /// <summary>The last applied entry.</summary>
    private LogIndex Applied => State.AppliedIndex;

    /// <inheritdoc cref="PersistQueue.UnwrittenBytes"/>
    internal long UnwrittenBytes => _disk.UnwrittenBytes;

    /// <summary>What the replica uses of <see cref="HeapShare.Log"/>. Unwritten and unsettled entries are the same, or overlap.</summary>
    internal long LogBytes => _log.SettledBytes + Math.Max(_log.Bytes - _log.SettledBytes, UnwrittenBytes) + _applier.Entries.Bytes;

    /// <summary>The bytes of the entries in memory that are not applied.</summary>
    internal long LoadedBacklogBytes => _log.BytesAfter(Applied);

    /// <summary>The bytes of the entries in memory that are not applied, and may be unloaded.</summary>
    internal long UnloadableBytes => LoadedBacklogBytes - _log.BytesAfter(LogIndex.Max(Applied, Unloadable));

    /// <summary>A snapshot that is being loaded may need the whole share of the data, so no other share may borrow from it.</summary>
    private long DataBytes => State.IsMetadataOnly && _settings.Heap.IsLimited ? _settings.Heap.Limit.DataBytes : State.ResidentBytes;

    /// <summary>The last entry that is known to match the log of the leader: on disk or, with option R, in memory.</summary>
    private LogIndex Matched => _settings.CountReceived ? _follower.Received : _follower.Verified;

    /// <summary>
    /// The last entry that may be unloaded. Uncommitted entries are few and about to be applied, except before the leader's barrier is
    /// committed: that may wait for this replica to receive a long log.
    /// </summary>
    private LogIndex Unloadable => _leader.IsBarrierCommitted ? LogIndex.Min(_leader.Commit, _follower.Verified) : _follower.Verified;

    /// <summary>The last entry that may be applied now.</summary>
    private LogIndex Committed => State.IsMetadataOnly || _divergence.Repair.IsFetching ? Applied
        : LogIndex.Min(
            LogIndex.Min(_rules.CommitUpTo(_leader.Commit, Matched), _replay.ApplyLimit), _applier.Entries.AvailableUpTo(Applied));

    /// <summary>R25: whether the state is diverged. Nothing is then served from it or derived from it for other servers.</summary>
    private bool IsDiverged => _divergence.Repair.IsDiverged;

    /// <summary>
    /// R19: while a majority continues without this disk, its remaining space is reserved for when it is needed for a quorum.
    /// </summary>
    private bool AcceptsEntries => DiskRoom >= DiskRoom.Low || (DiskRoom == DiskRoom.Short && _leader.AreDisksFull != false);

    /// <summary>The reply to every request and read while the replica does not serve; otherwise null.</summary>
    private ReplyStatus? Refusal => IsDiverged ? ReplyStatus.Diverged
        : _shutdown.HasBegun || !_acceptor.MayVote || State.IsMetadataOnly || _guard.HasYielded ? ReplyStatus.Loading : null;

    /// <summary>Each epoch has one roster, so the leader's is known once an entry of its epoch has been applied.</summary>
    private bool IsRosterCurrent =>
        State.Applied.Epoch == _acceptor.Promised && (State.Stores.Roster?.Version ?? 0) == _rosters.Newest.Version && _leader.IsServing;

    private Eligibility Eligibility => _shutdown.HasBegun ? Eligibility.Leaving
        : DiskRoom <= DiskRoom.Short || IsDiverged || State.IsMetadataOnly || _applier.AreReadsStalled ? Eligibility.Impaired
        : _status.Last.Ready && _leader.OwnCondition == PeerCondition.Healthy && !_applier.ServiceClock.IsPaused ? Eligibility.Healthy
        : Eligibility.Eligible;

    private bool MayReadLocally =>
        _leader.AllowsServingAt(State.Level) && !State.IsMetadataOnly && !IsDiverged && !_applier.AreReadsStalled;

    /// <summary>Whether this replica proposes expiry and eviction: it is on the leader's server, and its state can be trusted.</summary>
    private bool ProposesRemovals => _acceptor.Promised.Leader == _settings.Self && !IsDiverged && !IsExecutingLargeWork;

    /// <summary>Processes a message. Messages from unknown ordinals are ignored. A store that has yielded ignores all (R15).</summary>
    public void Step(ReplicaId from, Message message)
    {
        if (from.Ordinal >= Limits.ReplicasMax || HasStopped || _guard.HasYielded) return;
        if (message is not (Message.ClaimMember or Message.KeysRead)) _contacts.OnHeard(from);
        switch (message)
        {
            case Message.Replicate replicate: OnReplicate(replicate); break;
            case Message.Advance advance: OnAdvance(advance); break;
            case Message.Heartbeat heartbeat: OnHeartbeat(heartbeat); break;
            case Message.Prepare prepare: OnPrepare(prepare); break;
            case Message.Replaced replaced: _acceptor.OnReplaced(replaced); break;
            case Message.LimitMemory limit: OnLimitMemory(limit); break;
            case Message.KeysRead read: State.Reads.Apply(read.Hints.Span, (ulong)_clock.Now.Nanoseconds); break;
            case Message.Revoke revoke: OnRevoke(revoke); break;
            case Message.StandDown standDown: OnStandDown(standDown); break;
            case Message.Fetch fetch: _fetches.OnFetch(fetch); break;
            case Message.ReadIndexed indexed: OnReadIndexed(indexed); break;
            case Message.SendSnapshot send: _snapshots.OnSendSnapshot(send); break;
            case Message.RequestSnapshot request: _snapshots.OnRequestSnapshot(from, request); break;
            case Message.RequestValue or Message.ValueFound: _values.OnMessage(from, message); break;
            case Message.SnapshotChunk chunk: OnSnapshotChunk(from, chunk); break;
            case Message.SnapshotAcknowledged acknowledged: _snapshots.Sender.OnAcknowledged(from, acknowledged, _clock.Now); break;
            case Message.Inspect inspect: OnInspect(from, inspect); break;
            case Message.AnnounceRoster announced: _rosters.OnAnnounced(announced); break;
            case Message.ClaimMember claim: OnClaim(claim); break;
            case Message.Nominate nominate: OnNominate(nominate); break;
            case Message.Promote promote: OnPromote(promote); break;
            default: throw new UnreachableException($"{message.GetType().Name} is not for a replica.");
        }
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
            : request.Change.FindProblem(_rosters.Committed, _leader.Working);
        if (problem is null) ToLeader(new Message.ChangeRoster(_acceptor.Promised, request.Change));
        request.Done(problem);
    }

    /// <summary>Processes another store's claim on this server's address (R15).</summary>
    public void OnClaim(Claim claim)
    {
        if (!HasStopped && _guard.OnClaim(claim)) StopServing(ReplyStatus.Loading);
    }

    /// <summary>Records the <see cref="BootstrapGuard.JoinProblem"/>.</summary>
    public void OnJoinProblem(string? problem) => _guard.JoinProblem = problem;

    /// <summary>Processes an operator's <c>init</c> (R15). Returns the reason for a refusal; null if there is none.</summary>
    public string? Init(bool isForced)
    {
        var refusal = _guard.Init(isForced);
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
        if (_rules.UnloadsBacklog) _applier.Entries.UnloadBacklog(Applied, Unloadable);
        _applier.Entries.ReadAhead(Applied);
        UpdateRosters();
        if (!IsExecutingLargeWork) UpdateHeapShares(now);
        _clients.Advance(_follower.Received, Refusal, isReady: _status.Last.Ready && !_shutdown.HasBegun, now);
        if (_leader.IsActive && ProposesRemovals) _removals.Propose(_acceptor.Promised, State, _log, now);
        if (_leader.IsActive) _replay.Request(_acceptor.Promised, now);
        _clients.Send(now);
        if (_acceptor.Mode == StoreMode.Voter) _proven.Observe(_rosters.Newest, IsRosterCurrent, _leader.Peers, now);
        if (_status.IsDue(now) || _status.IsOutdated) _status.Publish(now);
        _claims.Send(_status.Last);
        var compactsAt = StepBetweenEntries(now) ? now + CompactionPause : Instant.Never;
        _applier.OnFlushed();
        NextWake = _shutdown.TryComplete(now) ? Instant.Never : Instant.Min(Wake(now), compactsAt);
    }

    /// <summary>Processes timeouts, then calls <see cref="Flush"/>.</summary>
    public void Tick()
    {
        _snapshots.Tick(DiskRoom);
        Flush();
    }

    /// <summary>
    /// Begins a <see cref="CleanShutdown"/>: the lease ends for good, waiting clients get a reply, and the leader is notified. The host
    /// continues to drive the replica until <see cref="HasStopped"/>.
    /// </summary>
    public void Stop()
    {
        if (_shutdown.HasBegun) return;
        var now = _clock.Now;
        _shutdown.Begin(_rosters.Newest.Voters, now);
        _leases.Close();
        _clients.FailRequests();
        _clients.Reads.RefuseAll(ReplyStatus.TryAgain);
        NextWake = _shutdown.TryComplete(now) ? Instant.Never : Instant.Min(NextWake, _shutdown.Deadline);
    }

    // Results and reports from the host.

    /// <summary>Records that all records up to <paramref name="ticket"/> are durable, and sends the replies that waited for them.</summary>
    public void OnPersisted(long ticket)
    {
        if (HasStopped || !_disk.TryAdvance(ticket)) return;
        Release();
        _follower.ReportIgnored(_acceptor.Promised);
    }

    /// <summary>Records a change in free disk space (rule R19).</summary>
    public void OnDiskSpace(DiskRoom space) => _disk.Room = space;

    /// <summary>Receives the result of <see cref="Effect.ReadLog"/>.</summary>
    /// <param name="ticket">The effect's ticket.</param>
    /// <param name="previous">The position before the first entry; unspecified if there is none.</param>
    /// <param name="entries">Consecutive entries; empty if the log no longer has them.</param>
    public void OnLogRead(long ticket, LogPosition previous, ImmutableArray<Entry> entries)
    {
        if (ticket == LogReloader.Ticket) _applier.Entries.OnLogRead(entries);
        else _fetches.OnLogRead(ticket, previous, entries);
    }

    /// <summary>Records that a snapshot of this replica's own state is durable, so the log on disk may now begin after it.</summary>
    public void OnSnapshotTaken(LogPosition position) => _snapshots.OnTaken(position);

    /// <summary>Receives the result of <see cref="Effect.OpenSnapshot"/>.</summary>
    /// <param name="transfer">The effect's transfer.</param>
    /// <param name="position">The last position that the snapshot covers.</param>
    /// <param name="length">The size in bytes, at least 1.</param>
    public void OnSnapshotOpened(SnapshotTransfer transfer, LogPosition position, long length) =>
        _snapshots.Sender.OnOpened(transfer, position, length, _clock.Now);

    /// <summary>Receives the result of <see cref="Effect.ReadSnapshot"/>. The host must not modify the bytes afterwards.</summary>
    public void OnSnapshotRead(SnapshotTransfer transfer, long offset, ReadOnlyMemory<byte> bytes) =>
        _snapshots.Sender.OnRead(transfer, offset, bytes);

    /// <summary>Ends an outgoing transfer whose files are damaged. The next order gets the snapshot that replaces them.</summary>
    public void OnSnapshotUnreadable(SnapshotTransfer transfer) => _snapshots.Sender.Cancel(transfer);

    /// <summary>Receives the result of <see cref="Effect.WriteSnapshot"/>.</summary>
    /// <param name="transfer">The effect's transfer.</param>
    /// <param name="written">The number of bytes now in the file.</param>
    public void OnSnapshotWritten(SnapshotTransfer transfer, long written) => _snapshots.Receiver.OnWritten(transfer, written);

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

        if (HasStopped || !_snapshots.TryInstall(transfer, position, out var seeded)) return;
        _follower.MarkPendingIn(state);
        ReplaceState(state);
        _divergence.OnSnapshotInstalled(position.Index, _disk.LastTicket);
        _clients.Reads.RefuseAll(ReplyStatus.Loading);
        Ready.Effects.Add(new Effect.LoadSnapshot(position));
        if (seeded is { } cluster)
        {
            EnterEpoch(transfer.Epoch);
            _acceptor.BecomeVoter(cluster);
            _guard.Confirm();
        }

        _forwarder.OnOutcomesMissed();
        Verify(position.Index);
        Ready.Notices.Add(seeded is not null ? new Notice.StorageSeeded(position) : new Notice.SnapshotInstalled(position));
    }

    /// <summary>Receives the result of <see cref="Effect.LoadSnapshot"/>.</summary>
    public void OnSnapshotLoaded(KeyValueState state)
    {
        if (HasStopped || state.Applied != State.Applied)
        {
            state.Residency?.Dispose(); // Another snapshot was installed since.
            return;
        }

        _follower.MarkPendingIn(state);
        ReplaceState(state);
        UpdateHeapShares(_clock.Now);
        StopServingIfDiverged();
        AdvanceCommit();
    }

    /// <summary>Records that an incoming snapshot is damaged or does not fit on the disk. The leader will order another.</summary>
    public void OnSnapshotFailed(SnapshotTransfer transfer) => _snapshots.Receiver.Finish(transfer, done: false);

    /// <summary>Receives the result of <see cref="Effect.LoadValues"/>.</summary>
    public void OnValuesLoaded() => _applier.OnValuesLoaded();

    /// <summary>Receives the result of <see cref="Effect.ExecuteLargeWork"/>.</summary>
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

    // Starting an epoch (R1, R15).

    private void OnClaim(Message.ClaimMember claim)
    {
        if (_guard.OnClaim(claim)) StopServing(ReplyStatus.Loading);
    }

    private void OnPrepare(Message.Prepare prepare)
    {
        _guard.OnContact(prepare.Cluster, prepare.Configuration);
        if (_acceptor.RefuseIdentity(prepare.Epoch, prepare.Cluster, prepare.Configuration)) return;
        OnLeader(prepare.Epoch, prepare.Configuration);
        if (_acceptor.RejectIfUninitialized(prepare.Epoch)) return;
        if (prepare.Epoch < _acceptor.Promised)
        {
            _acceptor.Refuse(prepare.Epoch);
            return;
        }

        if (prepare.Epoch == _acceptor.Promised)
        {
            if (_acceptor.IsSettled) SendPromised();
            else if (_disk.Wait >= _settings.Lease) ToLeader(new Message.PromiseDelayed(prepare.Epoch, _disk.Wait));
            return;
        }

        EnterEpoch(prepare.Epoch);
        Hold(HeldKind.Promised, prepare.Epoch, default);
        Ready.Notices.Add(new Notice.EpochPromised(prepare.Epoch));
    }

    private void OnLeader(Epoch epoch, ulong configuration)
    {
        _election.OnLeader(epoch.Leader);
        _rosters.OnLeader(configuration);
        if (!_rosters.LacksRoster) _guard.OnLeader();
    }

    /// <summary>Promises an epoch, and discards all volatile state of the previous one (R1).</summary>
    private void EnterEpoch(Epoch epoch)
    {
        _acceptor.Promise(epoch);
        _leases.Reset();
        _follower.OnEpoch();
        _leader.OnEpoch(Applied);
        _clients.Reads.Unpark();
        _snapshots.Sender.CloseAll();
    }

    private void SendPromised()
    {
        var sinceAck = _rules.SinceAck(_clock.Now, _leader.LastAck);
        var timestamp = Math.Max(_log.LastTimestamp, State.Timestamp);
        var (epoch, registry) = (_acceptor.Promised, _follower.NewestRegistry());
        ToLeader(new Message.Promised(epoch, _acceptor.Storage, _log.Last, timestamp, sinceAck, registry, _time.Reading, _applier.Levels));
    }

    /// <summary>R29: a replica with a stalled disk abstains, because a takeover could not use its promise.</summary>
    private void OnInspect(ReplicaId from, Message.Inspect inspect)
    {
        if (from != _settings.Self) _rosters.OnInspect(from, inspect);
        _guard.OnContact(inspect.Cluster, inspect.Configuration);
        if (_acceptor.RefuseIdentity(inspect.Epoch, inspect.Cluster, inspect.Configuration)) return;
        _election.OnInspect(from, inspect.Cluster);
        if (!_acceptor.IsSettled || _disk.IsStalled) return;
        var election = new ElectionStatus(_acceptor.Promised, _watch.TimeoutLeft, Eligibility, _leader.IsStandby)
        {
            Roster = _rosters.Newest,
            CommittedVersion = _rosters.Committed.Version,
            LacksRoster = _rosters.LacksRoster,
        };
        var isLed = election.TimeoutLeft > TimeSpan.Zero;
        ToLeader(new Message.Inspected(inspect.Epoch, _acceptor.Mode, _acceptor.Storage, _acceptor.Cluster, isLed)
        {
            Election = election,
            DeclinesBootstrap = _acceptor.Mode == StoreMode.Blank && !_guard.Consents,
        });
    }

    private void OnNominate(Message.Nominate nominate)
    {
        if (!_guard.Consents || !_acceptor.TryNominate(nominate)) return;
        _guard.OnNominated();
        Hold(HeldKind.Nominated, nominate.Epoch, default);
    }

    private void OnPromote(Message.Promote promote)
    {
        if (promote.Storage != _acceptor.Storage || _acceptor.Cluster == ClusterId.None) return;
        if (_acceptor.Mode == StoreMode.Blank && (promote.Proven || (promote.Cluster == _acceptor.Cluster && _guard.Consents)))
        {
            _acceptor.BecomeVoter(promote.Cluster);
            ReplaceState(new KeyValueState(_acceptor.Cluster));
            Ready.Notices.Add(new Notice.ClusterBootstrapped(_acceptor.Cluster));
        }

        if (_acceptor.Mode == StoreMode.Voter) Hold(HeldKind.Promoted, promote.Epoch, default);
    }

    // Following the leader (R4, R6, R10, R16).

    private void OnReplicate(Message.Replicate replicate)
    {
        if (!_acceptor.Accepts(replicate) || !FollowerLog.IsWellFormed(replicate)) return;
        _leader.OnContact();
        var last = replicate.Previous.Index + replicate.Entries.Length;
        if (_log.Last.Index < last && (!AcceptsEntries || _follower.TryIgnore(last))) return;
        if (!_follower.Matches(replicate.Previous))
        {
            var hint = _follower.HintFor(replicate.Previous);
            ToLeader(new Message.Diverged(replicate.Epoch, replicate.Previous.Index, hint));
            return;
        }

        foreach (var entry in replicate.Entries) _follower.Append(entry);
        Verify(LogIndex.Max(last, Applied));
        LearnCommit(replicate.Commit);
        AdvanceCommit();
    }

    private void OnAdvance(Message.Advance advance)
    {
        if (!_acceptor.Accepts(advance)) return;
        LearnCommit(advance.Commit);
        AdvanceCommit();
    }

    private void OnHeartbeat(Message.Heartbeat heartbeat)
    {
        _guard.OnContact(heartbeat.Cluster, heartbeat.Configuration);
        if (_acceptor.RefuseIdentity(heartbeat.Epoch, heartbeat.Cluster, heartbeat.Configuration)) return;
        OnLeader(heartbeat.Epoch, heartbeat.Configuration);
        _acceptor.ThrowIfStorageRolledBack(heartbeat, _log.Last);
        if (!_acceptor.Accepts(heartbeat)) return;
        var now = _clock.Now;
        LearnCommit(heartbeat.Commit);
        if (!_leases.Observe(heartbeat.Sequence, now))
        {
            AdvanceCommit();
            return;
        }

        _time.Follow(heartbeat.Time);
        _clockSkew.Check(_time, now, Ready.Notices);
        _clients.OnHeartbeat(heartbeat);
        _leader.OnHeartbeat(heartbeat, now);
        _watch.OnHeartbeat(heartbeat);
        _round = heartbeat.Checksums;
        CompareChecksums(now);
        AdvanceCommit();
        if (_settings.Reads == ReadMode.Lease && MayReadLocally) _leases.Accept(heartbeat.Grant, now);
        var isDiskFull = DiskRoom <= DiskRoom.Short;
        ToLeader(new Message.HeartbeatAcknowledged(
            heartbeat.Epoch, heartbeat.Sequence, _follower.Verified, _follower.Received, _incarnation, isDiskFull, _time.Wall,
            _applier.Levels)
        {
            Checksum = _divergence.Report(heartbeat.Checksums),
            CommandMemoryBytesMax = _memory.CommandBytesMax(State),
            Health = new ReplicaHealth(_disk.Wait, _contacts.Recent),
            Primary = _leader.LastPrimary,
            IsDraining = IsDraining,
            AwaitsFirstLevel = _applier.AwaitsFirstLevel(heartbeat.Epoch),
        });
        if ((_applier.IsFarBehind || IsDiverged) && !_leases.IsValid(now)) ToLeader(new Message.DeclineLease(_acceptor.Promised));
        if (_memory.Report(_acceptor.Promised, State, now) is { } memory) ToLeader(memory);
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
        if (_divergence.TryClearAlarm(_snapshots.Latest, _disk.Persisted)) _status.Publish(now);

        // A state that has been given up cannot work off its backlog.
        var backlogBytes = _applier.Failure is null ? _log.BacklogBytes(Applied) : 0;
        if (_divergence.Repair.Advance(round, _leader.Peers, backlogBytes, now) is not { } source) return;
        Ready.ToReplica(source, new Message.RequestSnapshot(_acceptor.Promised, Applied.Next));
        if (_log.Last.Index == Applied) _forwarder.ProposeNoOp(_acceptor.Promised, Ready, now);
    }

    private void OnLimitMemory(Message.LimitMemory limit)
    {
        if (_acceptor.Accepts(limit)) _memory.OnLimit(limit, State, _clock.Now);
    }

    /// <summary>R23: every voter gets the hints, so that the next leader too knows which keys are in use.</summary>
    private void ShareReads(Instant now)
    {
        if (State.Reads.TakeHints(continues: _memory.SharesReads(State, now)) is not { Length: > 0 } hints) return;
        var message = new Message.KeysRead(Epoch.None, hints);
        foreach (var voter in _rosters.Committed.Voters.Without(_settings.Self)) Ready.ToReplica(voter, message);
    }

    private void OnRevoke(Message.Revoke revoke)
    {
        if (!_acceptor.Accepts(revoke)) return;
        _leases.Revoke();
        ToLeader(new Message.Revoked(_acceptor.Promised, revoke.Revocation));
    }

    private void OnStandDown(Message.StandDown standDown)
    {
        if (!_acceptor.Accepts(standDown)) return;
        _leases.RevokeForEpoch();
        _leader.OnStandDown();
        _watch.OnStandDown();
        Ready.ToLeader(_settings.Self, standDown);
    }

    private void OnReadIndexed(Message.ReadIndexed indexed)
    {
        if (!_acceptor.Accepts(indexed)) return;
        if (_replay.TryConfirm(indexed)) _status.Publish(_clock.Now);
        else _clients.OnReadIndexed(indexed, _clock.Now);
    }

    private void OnSnapshotChunk(ReplicaId from, Message.SnapshotChunk chunk)
    {
        if (!_rules.AcceptsSnapshot(_rosters.LacksRoster)) return;
        if (_snapshots.OnChunk(from, chunk)) Verify(LogIndex.Max(chunk.Position.Index, Applied));
    }

    /// <summary>
    /// Records that the log matches the leader's up to <paramref name="upTo"/>, and acknowledges that once all pending records are durable.
    /// </summary>
    private void Verify(LogIndex upTo)
    {
        _follower.OnReceived(upTo);
        if (_settings.CountReceived && _acceptor.IsSettled && !_disk.IsDurable(_disk.LastTicket)) Acknowledge();
        Hold(HeldKind.Acknowledged, _acceptor.Promised, upTo);
    }

    private void Acknowledge() =>
        ToLeader(new Message.Acknowledged(_acceptor.Promised, _follower.Verified, _follower.Received, _incarnation));

    /// <summary>Sends a message to the leader of the epoch that it names.</summary>
    private void ToLeader(Message message) => Ready.ToLeader(message.Epoch.Leader, message);

    private void Hold(HeldKind kind, Epoch epoch, LogIndex upTo)
    {
        _disk.Hold(kind, epoch, upTo);
        Release();
    }

    /// <summary>
    /// Sends the held replies whose records are durable. A promise or acknowledgement of a past epoch is dropped, because another entry may
    /// have taken the same index since (hazard H22).
    /// </summary>
    private void Release()
    {
        var acknowledge = false;
        while (_disk.TryRelease(out var held))
        {
            switch (held.Kind)
            {
                case HeldKind.Nominated:
                    ToLeader(new Message.Nominated(held.Epoch, _acceptor.Storage, _acceptor.Cluster));
                    break;
                case HeldKind.Promoted:
                    ToLeader(new Message.Promoted(held.Epoch, _acceptor.Storage, _acceptor.Cluster));
                    break;
                case HeldKind.Promised when held.Epoch == _acceptor.Promised:
                    _watch.OnPromised();
                    SendPromised();
                    break;
                case HeldKind.Acknowledged when held.Epoch == _acceptor.Promised:
                    _follower.OnDurable(held.UpTo);
                    acknowledge = true;
                    break;
                default:
                    break;
            }
        }

        if (!acknowledge) return;
        Acknowledge();
        AdvanceCommit();
    }

    // Applying entries and serving clients.

    private void LearnCommit(LogIndex commit)
    {
        _leader.OnCommit(commit);
        _replay.OnCommit(commit);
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
        _rosters.Update(State.Stores.Roster, _follower.NewestRegistry().Roster);
        _clients.Admission.OnRoster(_rosters.Committed);
    }

    private void OnEntryApplied()
    {
        _divergence.OnApplied(State);
        StopServingIfDiverged();
    }

    private void ReplaceState(KeyValueState state)
    {
        _leases.Revoke();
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
        _leases.Revoke();
        _clients.Reads.RefuseAll(refusal);
        _clients.FailRequests();
        _snapshots.Sender.CloseAll();
        _status.Publish(_clock.Now);
        Changes.NotifyReplaced(); // Clients drop what they have cached from this state.
    }

    /// <summary>A snapshot cannot be installed during work on another thread, which each step over cold values is.</summary>
    private bool StepDerivedState() => !(IsReceivingSnapshot && State.HasColdValues) && _applier.StepDerivedState();

    /// <summary>Does a little of the work that no entry causes. Returns true if there is more.</summary>
    private bool StepBetweenEntries(Instant now)
    {
        if (_applier.Failure is not null && !_divergence.HasMismatch) _values.Answer(State, _acceptor.Promised);
        if (IsExecutingLargeWork || State.IsMetadataOnly) return false;
        if (!IsDiverged) _values.Step(State, _acceptor.Promised, _rosters.Committed.Voters.Without(_settings.Self), now);
        return _applier.StepResidency() | State.Compact() | StepDerivedState();
    }

    private Instant Wake(Instant now)
    {
        if (MustFlushAgain) return now;
        var wake = Instant.Min(Instant.Min(_clients.NextWake, _snapshots.NextWake(DiskRoom)), _shutdown.Deadline);
        if (Applied < Committed && _applier.PausedUntil is { } resumeAt) wake = Instant.Min(wake, resumeAt);
        if (ProposesRemovals) wake = Instant.Min(wake, _removals.NextWake(State, now));

        // Anything that is already due is waiting for another party. The minimum delay keeps the host from spinning.
        return Instant.Max(wake, now + (_settings.HeartbeatInterval / 50));
    }
}
