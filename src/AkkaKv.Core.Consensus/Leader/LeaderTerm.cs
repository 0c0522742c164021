using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// One epoch of a leader, from the time it has a majority of promises. It adopts the best log (R3), commits entries (R5) and sends
/// heartbeats (R6), and routes messages to the parts of the term. Its log is that of its own replica, with which it exchanges messages like
/// with any other.
/// </summary>
internal sealed class LeaderTerm
{
    private readonly ConsensusSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly IClock _clock;
    private readonly ClusterClock _time;
    private readonly Ready _ready;
    private readonly ClusterId _cluster;
    private readonly ILeaderStore _store;
    private readonly TermLog _term;
    private readonly ProgressTracker _replicas;
    private readonly EntryBatcher _batcher;
    private readonly LogReplicator _replicator;
    private readonly LeaseGranter _leases;
    private readonly OldLeases _oldLeases;
    private readonly HealthMonitor _health;
    private readonly PrimarySelector _primary;
    private readonly RosterPlanner _planner;
    private readonly ClockVotes _clockVotes;
    private readonly ReadIndexRounds _reads;
    private readonly ChecksumPoll _checksums;

    /// <summary>The replica whose promise had the best log.</summary>
    private readonly ReplicaId _best;

    /// <summary>The storage ids and the roster that the takeover has determined.</summary>
    private readonly StoreRegistry _registry;

    /// <summary>The storage of each ordinal according to this term's barrier.</summary>
    private StoreRegistry _recorded = StoreRegistry.Empty;

    /// <summary>The number of the last heartbeat that was sent.</summary>
    private ulong _sequence;

    /// <summary>The highest heartbeat that a majority has acknowledged.</summary>
    private ulong _byMajority;

    /// <summary>The time at which the next heartbeat is due.</summary>
    private Instant _heartbeatAt = Instant.LongAgo;

    public LeaderTerm(
        ConsensusSettings settings, ProtocolRules rules, IClock clock, Ready ready, ClusterId cluster, Takeover takeover,
        ILeaderStore store)
    {
        _settings = settings;
        _rules = rules;
        _clock = clock;
        _time = new ClusterClock(clock);
        _time.Set(takeover.Time);
        _ready = ready;
        _cluster = cluster;
        _store = store;
        _store.Requests.Level = takeover.Level;
        _registry = takeover.Registry;
        _best = takeover.BestReplica;
        _reads = new ReadIndexRounds(rules, ready);
        _checksums = new ChecksumPoll(settings, rules, takeover.Roster);
        _term = new TermLog(rules, clock, _time, takeover);
        _replicas = new ProgressTracker(settings, rules, clock, _term, takeover);
        _batcher = new EntryBatcher(settings, rules, clock, ready, _term, _replicas, store.Requests);
        _replicator = new LogReplicator(settings, rules, clock, ready, _term, _replicas, _checksums, _best);
        _oldLeases = takeover.FindOldLeases();
        _oldLeases.OnReleased(_replicas.WithoutOldLease);
        _leases = new LeaseGranter(settings, rules, ready, _term, _replicas, _oldLeases);
        _health = new HealthMonitor(settings, _term, _replicas, _leases);
        _primary = new PrimarySelector(settings, rules, ready, clock.Now);
        _planner = new RosterPlanner(settings, rules, ready, _term, _replicas, _health);
        _clockVotes = new ClockVotes(_time, _replicas, takeover);
    }

    /// <summary>Whether the cluster singleton runs elsewhere, or nowhere (R30).</summary>
    public bool IsStandby { get; set; }

    public bool IsAdopted => _term.IsAdopted;

    public bool IsBarrierCommitted => _term.IsBarrierCommitted;

    public LogIndex CommitIndex => _term.Commit;

    public LogPosition Last => _term.Log.Last;

    public long LastTimestamp => _term.LastTimestamp;

    /// <summary>The memory of the queue and the tail. The own replica counts the uncommitted entries.</summary>
    public long LogBytes => _batcher.QueuedBytes + _term.Log.SettledBytes;

    public Progress? RejoinCandidate => _replicas.RejoinCandidate;

    /// <summary>Returns the roster for which the leader is to start a new epoch (M4); null if there is none.</summary>
    public Roster? PlanRoster(Instant now) => _planner.Plan(_batcher.AgreedLevel, now);

    /// <summary>Returns what the leader's next epoch may rely on, if this term commits and grants nothing more.</summary>
    /// <param name="roster">The next roster; null for the same.</param>
    public Succession Succeed(Roster? roster)
    {
        var (registry, uninitialized) = (BuildRegistry(roster ?? _replicas.Roster), new StoreId[Limits.ReplicasMax]);
        foreach (var progress in _replicas.All.Where(static progress => progress.IsUninitialized))
            uninitialized[progress.Id.Ordinal] = progress.Storage;
        return new Succession(_term.Epoch, _leases.LeasesUntil(), roster is null ? registry : registry.With(roster), uninitialized);
    }

    /// <summary>
    /// Returns why this server should stop leading (R13); null if it should not. A server that cannot apply the log proposes no expiry or
    /// eviction, so it makes way if another can lead.
    /// </summary>
    public StandDownReason? ReasonToStandDown(Instant now)
    {
        if (_replicas.LastQuorumContact + _settings.LeaderSilence <= now) return StandDownReason.LostQuorum;
        StandDownReason? reason = HasLasted(_replicas.Own.DiskFullSince) && !_replicas.AreDisksFull(now) ? StandDownReason.DiskFull
            : _health.OwnDiskWait >= _settings.LeaderSilence ? StandDownReason.DiskStalled
            : HasLasted(_checksums.OwnDivergedSince) ? StandDownReason.Diverged
            : null;
        return reason is not null && _health.HasSuccessor(now) ? reason : null;
    }

    /// <summary>Returns the time at which <see cref="Tick"/> is due.</summary>
    public Instant NextWake(Instant now)
    {
        var wake = IsAdopted ? _heartbeatAt : now + _settings.HeartbeatInterval;
        wake = Instant.Min(wake, _batcher.NextWake(now));
        return Last.Index <= _term.Commit ? wake : Instant.Min(wake, _leases.NextWake(now));
    }

    /// <summary>Copies the best log to the own replica, or appends the barrier at once if the own log is the best.</summary>
    public void Begin()
    {
        var now = _clock.Now;
        if (_best == _settings.Self) BeginWriting(now);
        else _replicator.SendEntries(_replicas.Own, now);
    }

    /// <summary>Processes a message for the term.</summary>
    public void Step(ReplicaId from, Message message)
    {
        if (_replicas.Find(from) is null) return;
        switch (message)
        {
            case Message.Acknowledged acknowledged: OnAcknowledged(from, acknowledged); break;
            case Message.HeartbeatAcknowledged acknowledged: OnHeartbeatAcknowledged(from, acknowledged); break;
            case Message.Forward forward: _batcher.OnForward(from, forward); break;
            case Message.Diverged diverged: _replicator.OnDiverged(from, diverged); break;
            case Message.Fetched fetched: _replicator.OnFetched(fetched); break;
            case Message.FetchMissed missed: _replicator.OnFetchMissed(missed); break;
            case Message.DeclineLease: OnDeclineLease(from); break;
            case Message.ChangeRoster request: _planner.OnRequest(request.Change); break;
            case Message.Revoked revoked: _leases.OnRevoked(from, revoked); break;
            case Message.Leave leave: _leases.OnLeave(from, leave); break;
            case Message.StoreReport report: _store.OnReport(from, report); break;
            case Message.ReadIndex request: _reads.Add(from, request.Id, _term.Commit, _term.Barrier, _sequence); break;
            case Message.RequestCommit: _ready.ToReplica(from, new Message.Advance(_term.Epoch, _term.Commit)); break;
            case Message.RequestHandOver request: OnRequestHandOver(from, request); break;
            case Message.PromiseDelayed delayed: _health.OnPromiseDelayed(from, delayed.DiskWait, _clock.Now); break;
            default: throw new UnreachableException($"{message.GetType().Name} is not for a leader term.");
        }
    }

    /// <summary>
    /// Processes a promise that arrives after the majority. It counts only if it comes from the storage recorded for the ordinal.
    /// </summary>
    public void OnPromised(ReplicaId from, Message.Promised promised)
    {
        if (_replicas.Find(from) is not { HasPromised: false } progress) return;
        var known = progress.IsUninitialized ? progress.Storage : _registry[from];
        if (known != StoreId.None && known != promised.Storage)
        {
            SendReplaced(from, promised.Storage);
            return;
        }

        progress.HasPromised = true;
        progress.IsUninitialized = false;
        progress.Storage = promised.Storage;
        progress.Transfer = 0;
        progress.Rewind(_term.Log.Last.Index.Next);
        progress.AckedAt = _clock.Now;
        _oldLeases.OnReleased(_replicas.WithoutOldLease);
    }

    /// <summary>
    /// Records that a replica's storage is uninitialized, and seeds it if this epoch may (R12). The replica repeats its report while it
    /// runs, and that repeats the order.
    /// </summary>
    public void OnUninitialized(ReplicaId from, Message.Uninitialized uninitialized)
    {
        if (_replicas.Find(from) is not { } progress || !_replicas.TryMarkUninitialized(progress, uninitialized.Storage)) return;
        if (_replicas.MaySeed(progress)) _replicator.OrderSnapshot(progress, uninitialized.Storage, _clock.Now);
    }

    public void Tick(Instant now)
    {
        if (IsAdopted && _heartbeatAt <= now) SendHeartbeats(now);
        _replicator.Retransmit(now);
    }

    /// <summary>Commits, appends and sends whatever is ready.</summary>
    public void Flush(Instant now)
    {
        AdvanceCommit(now);
        if (IsAdopted) _batcher.Seal(now);
        foreach (var progress in _replicas.All) _replicator.SendEntries(progress, now);
        if (!IsAdopted) return;
        _replicator.AnnounceCommit();
        _health.Sample(now);
        if (_reads.Awaited > _sequence && (_byMajority == _sequence || _heartbeatAt <= now)) SendHeartbeats(now);
        _leases.RevokeSlowHolders(now);
    }

    /// <summary>Notifies all replicas that the leader stops (R16).</summary>
    public void StandDown()
    {
        foreach (var progress in _replicas.All) _ready.ToReplica(progress.Id, new Message.StandDown(_term.Epoch));
    }

    /// <summary>
    /// R30: a standby lets the singleton take over if no server would lose its leader by that. It keeps leading until it is deposed, so a
    /// lost message costs nothing.
    /// </summary>
    private void OnRequestHandOver(ReplicaId from, Message.RequestHandOver request)
    {
        if (!IsStandby || !_replicas.Roster.Quorum.New.Contains(from) || !request.Answering.Contains(_health.Reachable(_clock.Now))) return;
        _ready.ToLeader(from, new Message.HandOver(_term.Epoch));
    }

    private void OnDeclineLease(ReplicaId from)
    {
        _leases.OnDeclineLease(from);
        _health.OnBacklog(from, _clock.Now);
    }

    private void OnAcknowledged(ReplicaId from, Message.Acknowledged acknowledged)
    {
        var progress = _replicas[from];
        if (!progress.HasPromised) return;
        UpdateProgress(progress, acknowledged.Match, acknowledged.Received, acknowledged.Incarnation);
        _replicator.OnAcknowledged(progress, acknowledged.Received);
    }

    private void OnHeartbeatAcknowledged(ReplicaId from, Message.HeartbeatAcknowledged acknowledged)
    {
        var progress = _replicas[from];
        if (!progress.HasPromised || acknowledged.Sequence > _sequence) return;
        var now = _clock.Now;
        progress.AckedAt = now;
        progress.RoundTrip.OnAcknowledged(acknowledged.Sequence, now);
        progress.DiskFullSince = acknowledged.DiskFull ? progress.DiskFullSince ?? now : null;
        _clockVotes.OnVote(from, acknowledged);
        progress.Level = acknowledged.Levels.Known;
        progress.AwaitsFirstLevel = acknowledged.AwaitsFirstLevel;
        _store.OnHeartbeatAcknowledged(from, acknowledged);
        _health.OnReport(from, acknowledged.Health);
        progress.IsDraining = acknowledged.IsDraining;
        if (acknowledged.Primary is { } primary) _primary.OnReport(primary);
        _checksums.OnReport(from, acknowledged.Sequence, acknowledged.Checksum, now);
        _batcher.OnLevelAgreed(acknowledged.Levels.Agreed);
        progress.AckSequence = Math.Max(progress.AckSequence, acknowledged.Sequence);
        UpdateProgress(progress, acknowledged.Match, acknowledged.Received, acknowledged.Incarnation);
        _leases.OnHeartbeatAcknowledged(from, acknowledged, _sequence, now);
        _byMajority = _replicas.AcknowledgedByMajority();
        _reads.OnAcknowledged(_term.Epoch, _byMajority);
    }

    /// <summary>Records how much of the log a replica has. Adoption is complete once the own replica has the whole best log.</summary>
    private void UpdateProgress(Progress progress, LogIndex match, LogIndex received, long incarnation)
    {
        _replicator.UpdateProgress(progress, match, received, incarnation);
        if (!IsAdopted && progress == _replicas.Own && _term.Log.Base.Index <= progress.Match) BeginWriting(_clock.Now);
    }

    /// <summary>
    /// Notifies replaced storage, but only once the replacement is committed. Until then the next leader may not know of it.
    /// </summary>
    private void SendReplaced(ReplicaId replica, StoreId storage)
    {
        var recorded = _recorded[replica];
        if (!IsBarrierCommitted || recorded == StoreId.None || recorded == storage) return;
        _ready.ToReplica(replica, new Message.Replaced(_term.Epoch, storage, recorded));
    }

    /// <summary>Returns the registry with the storage that each voter of a roster is known to have.</summary>
    private StoreRegistry BuildRegistry(Roster roster)
    {
        var registry = _registry;
        for (var ordinal = new ReplicaId(0); ordinal.Ordinal < Limits.ReplicasMax; ordinal = new ReplicaId((byte)(ordinal.Ordinal + 1)))
        {
            if (!_rules.RecordsStorage(roster, ordinal)) registry = registry.With(ordinal, StoreId.None);
            else if (_replicas.Find(ordinal) is { } progress && progress.Storage != StoreId.None)
                registry = registry.With(ordinal, progress.Storage);
        }

        return registry;
    }

    private void BeginWriting(Instant now)
    {
        _recorded = BuildRegistry(_replicas.Roster);
        _term.AppendBarrier(_recorded);
        _heartbeatAt = now;
        _ready.Notices.Add(new Notice.Leading(_term.Epoch, _term.Log.Base));
    }

    /// <summary>R5: commits the highest entry of this term that a majority and every possible lease holder have.</summary>
    private void AdvanceCommit(Instant now)
    {
        if (!IsAdopted) return;
        var agreed = _replicas.MatchedByMajority();
        var commit = _leases.LimitCommit(agreed, now);
        if (commit <= _term.Commit || !_rules.MayCount(commit, _term.Barrier)) return;

        Invariant.Holds(commit <= Last.Index);
        var wasBarrierCommitted = IsBarrierCommitted;
        _term.Commit = commit;
        _batcher.OnCommitted(now);
        _leases.OnCommitted(agreed, now);
        _term.Log.DropUpTo(LogIndex.Min(commit, _replicas.MatchedByAll()));
        _term.Log.Trim(commit, _settings.Log.LeaderTailBytes);
        if (wasBarrierCommitted || !IsBarrierCommitted) return;
        _reads.OnBarrierCommitted(commit, _term.Barrier, _sequence);
        _ready.Notices.Add(new Notice.BarrierCommitted(_term.Epoch, _term.Barrier));
    }

    private void SendHeartbeats(Instant now)
    {
        _sequence++;
        _heartbeatAt = now + _settings.HeartbeatInterval;
        _clockVotes.Steer(now);
        _batcher.RaiseLevel(now);
        _leases.OnHeartbeatDue(now);
        var peers = _health.Describe(now);
        var (quorum, configuration) = (_replicas.Roster.Quorum, _settings.ConfigurationOf(_replicas.Roster));
        var (hasQuorum, isStalled) = (quorum.IsMetBy(_health.Reachable(now)), !quorum.IsMetBy(_health.Working(now)));
        var full = _replicas.AreDisksFull(now);
        var announcement = _store.Announce(_term.Epoch, _replicas.Responding(now));
        var checksums = _checksums.NextRound(_term.Commit, now);
        var primary = SelectPrimary(peers, hasQuorum, now);
        foreach (var progress in _replicas.All)
        {
            if (!progress.HasPromised)
            {
                _ready.ToReplica(progress.Id, new Message.Prepare(_term.Epoch, _cluster, configuration));
                continue;
            }

            progress.RoundTrip.OnSent(_sequence, now);
            var grant = _leases.GrantFor(progress, _byMajority, now);
            progress.SentCommit = LogIndex.Max(progress.SentCommit, _term.Commit);
            _ready.ToReplica(progress.Id, new Message.Heartbeat(
                _term.Epoch, _sequence, _term.Commit, grant, _cluster, configuration, full, _time.Now, peers)
            {
                Checksums = checksums,
                ClockLead = _clockVotes.Lead,
                CommandMemoryBytesMax = _store.CommandMemoryBytesMax,
                HasQuorum = hasQuorum,
                IsStalled = isStalled,
                IsStandby = IsStandby,
                Primary = primary,
                SetsFirstLevel = _settings.SetsFirstLevel,
            });
            if (announcement is not null) _ready.ToReplica(progress.Id, announcement);
        }
    }

    /// <summary>R33: the sentinels of earlier releases announce the leader, so nothing is chosen while one of them may run.</summary>
    private PrimaryChoice? SelectPrimary(ImmutableArray<PeerStatus> peers, bool hasQuorum, Instant now)
    {
        if (_batcher.AgreedLevel < FeatureLevel.Primary) return null;
        _primary.OnHeartbeat(hasQuorum, now);
        if (_byMajority == 0 || !hasQuorum) return PrimaryChoice.Pending;
        var unfit = _replicas.Where(progress => _checksums.IsDiverged(progress.Id) || progress.IsDraining);
        return _primary.Select(peers, _replicas.Roster, unfit, IsBarrierCommitted, now);
    }

    private bool HasLasted(Instant? since) => since is { } start && start + (_settings.TakeoverTimeout * 5) <= _clock.Now;
}
