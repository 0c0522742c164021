using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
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
public sealed partial class Replica : IReplicaView
{
    private readonly ReplicationSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly IClock _clock;
    private readonly ClusterClock _time;
    private readonly long _incarnation;
    private readonly StoreId _store;
    private readonly ReplicaLog _log;
    private readonly LeaseHolder _leases;
    private readonly LocalReads _localReads;
    private readonly ReadQueue _reads;
    private readonly EntryTracer _tracer;
    private readonly RequestForwarder _forwarder;
    private readonly SnapshotSender _sender;
    private readonly SnapshotReceiver _receiver;
    private readonly MemoryGuard _memory;
    private readonly DivergenceMonitor _divergence;
    private readonly List<Item> _expired = [];
    private readonly List<Item> _evicted = [];
    private readonly OperationReader _commands = new();

    private KeyValueState _state;
    private StoreMode _mode;
    private ClusterId _cluster;
    private Epoch _promised;
    private LogIndex _snapshot;

    private long _ticket;
    private long _persisted;
    private int _reachable;
    private Instant? _leavesBy;
    private bool _stopped;
    private Instant _statusDue;
    private volatile ReplicaStatus _status;

    /// <summary>Creates a replica from its recovered store (rule R11).</summary>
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
        Invariant.Holds(settings.Self.Slot < settings.ReplicaCount && settings.ReplicaCount <= Limits.ReplicasMax);
        Invariant.Holds(recovered.State.Applied == recovered.Snapshot);
        Invariant.Holds(nonce > 0);
        _settings = settings;
        _rules = rules;
        _clock = clock;
        _time = new ClusterClock(clock);
        _incarnation = recovered.Incarnation;
        _store = recovered.StoreId;
        _mode = recovered.Mode;
        _cluster = recovered.ClusterId;
        _promised = recovered.Promised;
        _snapshot = recovered.Snapshot.Index;
        _state = recovered.State;
        _state.Budget = settings.Budget;
        _state.Operations = settings.Operations;
        _log = new ReplicaLog(recovered.Snapshot, recovered.Entries);
        foreach (var entry in recovered.Entries) _state.MarkPending(entry);

        _state.ReplayedUpTo = _log.Last.Index;
        _verified = _received = _state.AppliedIndex;
        _lastAck = clock.Now;
        _leases = new LeaseHolder(rules, settings.Lease, _incarnation);
        _localReads = new LocalReads(_leases, clock, _state);
        _reads = new ReadQueue(settings, rules, nonce);
        _tracer = new EntryTracer(settings.Times, clock);
        _forwarder = new RequestForwarder(settings, nonce, _tracer);
        _memory = new MemoryGuard(settings, nonce);
        _sender = new SnapshotSender(settings, Ready);
        _receiver = new SnapshotReceiver(settings, Ready);
        _divergence = new DivergenceMonitor(settings, Ready);
        _divergence.OnState(_state);
        _reachable = settings.ReplicaCount;
        _status = Describe(_lastAck);
    }

    /// <summary>The work for the host, which clears it afterwards.</summary>
    public Ready Ready { get; } = new();

    /// <summary>Serves reads under the lease, on any thread.</summary>
    public ILocalReads Reads => _localReads;

    /// <summary>
    /// The status, for any thread. It is at most one heartbeat old, unless the process was paused; it then reports not ready.
    /// </summary>
    public ReplicaStatus Status
    {
        get
        {
            var status = _status;
            return status.Ready && status.AsOf + _settings.Lease < _clock.Now ? status with { Ready = false } : status;
        }
    }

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
        init => _state.Feed = field = value;
    } = new();

    /// <summary>The time at which <see cref="Tick"/> is due.</summary>
    public Instant NextWake { get; private set; }

    /// <summary>The free disk space, as last reported by the host.</summary>
    public DiskSpace DiskSpace { get; private set; } = DiskSpace.Enough;

    /// <summary>
    /// Whether committed entries remain to be applied. The host calls <see cref="Flush"/> again after the input that is queued by then.
    /// </summary>
    public bool MustFlushAgain => !_stopped && Applied < Committed && !IsApplyPaused;

    /// <summary>
    /// Whether <see cref="Stop"/> has completed. The host processes <see cref="Ready"/> once more and makes no further call.
    /// </summary>
    public bool HasStopped => _stopped;

    /// <summary>Whether the replica would serve a local read now, for the simulation's checkers.</summary>
    internal bool HoldsLease => _leases.IsValid(_clock.Now);

    /// <summary>The last applied entry.</summary>
    private LogIndex Applied => _state.AppliedIndex;

    /// <summary>The last entry that may be applied now.</summary>
    private LogIndex Committed => _state.IsMetadataOnly || _divergence.Repair.IsFetching ? Applied
        : LogIndex.Min(_rules.CommitUpTo(_announced, _settings.CountReceived ? _received : _verified), _log.Last.Index);

    /// <summary>R25: whether the state is diverged. Nothing is then served from it or derived from it for other servers.</summary>
    private bool IsDiverged => _divergence.Repair.IsDiverged;

    /// <summary>Whether the catch-up throttle delays applying. A lease holder never pauses, because its clients may be waiting.</summary>
    private bool IsApplyPaused => _throttle.PausedUntil is not null && _throttle.IsPaused(_clock.Now) && !_leases.IsValid(_clock.Now);

    private bool LeaderHeard => _heardEpoch == _promised && _promised != Epoch.None && _clock.Now < _heardAt + _settings.Lease;

    /// <summary>
    /// Whether the replica hears from a leader that has a quorum. A replica always hears a leader on its own server, even an isolated one.
    /// Requests are not sent to such a leader, so they are known not to have been executed.
    /// </summary>
    private bool HasServingLeader => LeaderHeard && _leaderHasQuorum;

    /// <summary>Processes a message. Messages from unknown slots are ignored.</summary>
    public void Step(ReplicaId from, Message message)
    {
        if (from.Slot >= _settings.ReplicaCount || _stopped) return;
        switch (message)
        {
            case Message.Replicate replicate: OnReplicate(replicate); break;
            case Message.Advance advance: OnAdvance(advance); break;
            case Message.Heartbeat heartbeat: OnHeartbeat(heartbeat); break;
            case Message.Prepare prepare: OnPrepare(prepare); break;
            case Message.Replaced replaced: OnReplaced(replaced); break;
            case Message.LimitMemory limit: OnLimitMemory(limit); break;
            case Message.Revoke revoke: OnRevoke(revoke); break;
            case Message.StandDown standDown: OnStandDown(standDown); break;
            case Message.Fetch fetch: OnFetch(fetch); break;
            case Message.ReadIndexed indexed: OnReadIndexed(indexed); break;
            case Message.SendSnapshot send: OnSendSnapshot(send); break;
            case Message.RequestSnapshot request: OnRequestSnapshot(from, request); break;
            case Message.SnapshotChunk chunk: OnSnapshotChunk(from, chunk); break;
            case Message.SnapshotAcknowledged acknowledged: _sender.OnAcknowledged(from, acknowledged, _clock.Now); break;
            case Message.Inspect inspect: OnInspect(inspect); break;
            case Message.Nominate nominate: OnNominate(nominate); break;
            case Message.Promote promote: OnPromote(promote); break;
            default: throw new UnreachableException($"{message.GetType().Name} is not for a replica.");
        }
    }

    /// <summary>Submits a client's commands. The sink is called exactly once, now or later.</summary>
    public void Submit(ClientRequest request)
    {
        if (CurrentRefusal() is { } refusal) request.Sink.OnReply(new ClientReply(refusal, default));
        else if (RefusesGrowth && _commands.AnyIs(request.Commands.Span, CommandFlags.DenyOutOfMemory))
            request.Sink.OnReply(new ClientReply(ReplyStatus.DiskFull, default));
        else if ((IsOutOfMemory() || IsStagingOutOfMemory(request)) && _commands.AnyIs(request.Commands.Span, CommandFlags.DenyOutOfMemory))
            request.Sink.OnReply(new ClientReply(ReplyStatus.OutOfMemory, default));
        else _forwarder.Add(request, _clock.Now);
    }

    /// <summary>Cancels the scripts that have not been sent to a leader.</summary>
    public void Kill(KillScripts kill)
    {
        var (killed, left) = _forwarder.RefuseUnsent(CommandFlags.Script, ReplyStatus.Killed);
        kill.Done(killed, left);
    }

    /// <summary>Queues a read that <see cref="Reads"/> could not serve. The sink is called exactly once, now or later.</summary>
    public void Read(ClientRead read)
    {
        var now = _clock.Now;
        if (CurrentRefusal() is { } refusal) read.Sink.OnRefused(refusal);
        else _reads.Add(read, _state, _leases.IsValid(now), now);
    }

    /// <summary>Applies entries and sends the accumulated work. The host calls it when no more input is queued.</summary>
    public void Flush()
    {
        if (_stopped) return;
        var now = _clock.Now;
        _state.SetTime(now);
        AdvanceCommit();
        if (_leases.IsValid(now)) _reads.OnLease(_state, now);
        if (LeaderHeard)
        {
            ProposeRemovals(now);
            if (_leaderHasQuorum) _forwarder.Send(_promised, Ready, now);
            _reads.SendRequests(_promised, Ready, now);
        }

        var reachable = _reachable >= _settings.Majority;
        _forwarder.Expire(reachable, now);
        _reads.Expire(RefusalOfRead(reachable), now);
        if (_statusDue <= now || IsOutOfMemory() != _status.IsOutOfMemory) Publish(now);
        NextWake = Wake(now);
        TryLeave(now);
    }

    /// <summary>Processes timeouts, then calls <see cref="Flush"/>.</summary>
    public void Tick()
    {
        _sender.Tick(_clock.Now);
        Flush();
    }

    /// <summary>Sets the number of reachable servers, including this one. It only selects the error of a request that times out.</summary>
    public void OnReachable(int servers) => _reachable = servers;

    /// <summary>Records a change in free disk space (rule R19).</summary>
    public void OnDiskSpace(DiskSpace space) => DiskSpace = space;

    /// <summary>Records that a snapshot of this replica's own state is durable, so the log on disk may now begin after it.</summary>
    public void OnSnapshotTaken(LogPosition position) => _snapshot = LogIndex.Max(_snapshot, position.Index);

    /// <summary>
    /// Begins a clean shutdown (rule R16): the lease ends for good, waiting clients get a reply, and the leader is notified. If the leader
    /// is on this server, the replica stays until it has promised the next epoch, because the next leader skips the lease wait only if all
    /// replicas promise (rule R3). It stays at most until W after the last heartbeat, when that wait ends anyway. The host continues to
    /// drive the replica until <see cref="HasStopped"/>.
    /// </summary>
    public void Stop()
    {
        if (_leavesBy is not null) return;
        var now = _clock.Now;
        var isPromiseNeeded = _rules.MayVote(_mode) && _settings.ReplicaCount > 1;
        _leavesBy = isPromiseNeeded ? _lastAck + _settings.LeaseWait : now;
        _leases.Close();
        _forwarder.FailAll(_reachable >= _settings.Majority);
        _reads.RefuseAll(ReplyStatus.TryAgain);
        NextWake = Instant.Min(NextWake, _leavesBy.Value);
        TryLeave(now);
    }

    private void TryLeave(Instant now)
    {
        if (_leavesBy is not { } by) return;
        var hearsAnother = LeaderHeard && _promised.Leader != _settings.Self && _rules.MayVote(_mode);
        if (!hearsAnother && now < by) return;
        if (hearsAnother) Ready.ToLeader(_promised.Leader, new Message.Leave(_promised, _incarnation));
        NextWake = Instant.Never;
        _stopped = true;
    }

    /// <summary>R25: stops serving if the state has just been found to differ from the majority's. The log and the vote are kept.</summary>
    private void StopServingIfDiverged()
    {
        if (!_divergence.TryRaiseAlarm()) return;
        _leases.Revoke();
        _reads.RefuseAll(ReplyStatus.Diverged);
        _forwarder.FailAll(_reachable >= _settings.Majority);
        _sender.CloseAll();
        _state.Feed = null;
        Publish(_clock.Now);
        Changes.NotifyReplaced(); // Clients drop what they have cached from this state.
    }

    private ReplyStatus? CurrentRefusal() => IsDiverged ? ReplyStatus.Diverged
        : _leavesBy is not null || !_rules.MayVote(_mode) || _state.IsMetadataOnly ? ReplyStatus.Loading : null;

    private ReplyStatus RefusalOfRead(bool majorityReachable)
    {
        if (HasServingLeader) return ReplyStatus.Loading;
        return majorityReachable ? ReplyStatus.TryAgain : ReplyStatus.NoReplicas;
    }

    /// <summary>R23: requests in flight and unapplied entries count as data.</summary>
    private bool IsOutOfMemory() => _memory.IsExhausted(_state, _log.BytesAfter(Applied), _forwarder.Bytes, _clock.Now);

    private bool IsStagingOutOfMemory(ClientRequest request) =>
        _memory.IsFullForStaging(_state, _clock.Now) && _commands.AnyIs(request.Commands.Span, CommandFlags.Staging);

    private void ProposeRemovals(Instant now)
    {
        if (_promised.Leader != _settings.Self || IsDiverged || !_forwarder.MayPropose(now)) return;
        _expired.Clear();
        _evicted.Clear();
        _forwarder.Remove<ExpireIfUnchanged>(_expired, _state.CollectExpired(_time.NowMilliseconds, Limits.ExpiriesPerRound, _expired));
        _forwarder.Remove<EvictIfUnchanged>(_evicted, _memory.ChooseEvictions(_state, _log.BytesAfter(Applied), now, _evicted));
        if (_state.Staging.Deadline <= _time.NowMilliseconds) _forwarder.ExpireStaging();
        _forwarder.Propose(_promised, Ready, now);
    }

    private long Persist(DurableRecord record)
    {
        Ready.Persist.Add(record);
        return record.Ticket;
    }

    private Instant Wake(Instant now)
    {
        if (MustFlushAgain) return now;
        var wake = Instant.Min(_forwarder.NextWake(HasServingLeader), _reads.NextWake(LeaderHeard));
        wake = Instant.Min(wake, _sender.NextWake);
        if (_leavesBy is { } by) wake = Instant.Min(wake, by);
        if (Applied < Committed && _throttle.PausedUntil is { } resumeAt) wake = Instant.Min(wake, resumeAt);
        if (_promised.Leader == _settings.Self && !IsDiverged && _state.SoonestExpiry != Item.NoExpiry)
        {
            var untilExpiry = Math.Clamp(_state.SoonestExpiry - _time.NowMilliseconds, 0, 60_000);
            wake = Instant.Min(wake, now + TimeSpan.FromMilliseconds(untilExpiry));
        }

        // Anything that is already due is waiting for another party. The minimum delay keeps the host from spinning.
        return Instant.Max(wake, now + (_settings.HeartbeatInterval / 50));
    }

    private void Publish(Instant now)
    {
        _status = Describe(now);
        _statusDue = now + _settings.HeartbeatInterval;
    }

    private ReplicaStatus Describe(Instant now)
    {
        var heard = LeaderHeard;
        var role = heard && _promised.Leader == _settings.Self ? ReplicaRole.Leader : ReplicaRole.Follower;
        return new ReplicaStatus
        {
            AsOf = now,
            Id = _settings.Self,
            Role = heard ? role : ReplicaRole.Searching,
            Mode = _mode,
            ClusterId = _cluster,
            Epoch = _promised,
            EpochSince = _status is { } before && before.Epoch == _promised ? before.EpochSince : _time.Now,
            Leader = heard ? _promised.Leader : null,
            Commit = Applied,
            Last = _log.Last,
            Snapshot = _snapshot,
            LeaseValid = _leases.IsValid(now),
            Ready = HasServingLeader && _isBarrierCommitted && !_state.IsMetadataOnly && !IsDiverged && _mode == StoreMode.Voter
                && _announced - Applied <= _settings.EntriesInFlightMax,
            Divergence = _divergence.Repair.Divergence,
            DivergedPeers = _divergence.DivergedPeers,
            IsChecksumDisputed = _divergence.IsDisputed,
            Room = DiskSpace,
            RefusesGrowth = RefusesGrowth,
            PendingRequests = _forwarder.Count,
            ParkedReads = _reads.Count,
            Memory = _memory.Measure(_state) with { Max = _memory.MaxAt(now) },
            IsOutOfMemory = IsOutOfMemory(),
            MemoryPeak = _memory.Peak,
            EvictionPolicy = _settings.EvictionPolicy,
            Peers = heard ? _peers : ImmutableArray<PeerStatus>.Empty,
        };
    }
}
