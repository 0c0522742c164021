using System.Diagnostics;

namespace AkkaKv.Core.Replication;

/// <summary>
/// A leader from its start to its stop, across any number of epochs. Like <see cref="Replica"/> it is pure and single-threaded. The host
/// calls <see cref="Step"/> for each message, <see cref="Flush"/> when no more input is queued, and <see cref="Tick"/> at the start and at
/// <see cref="NextWake"/>. After each call it processes <see cref="Ready"/> (messages and notices only) and clears it. Two concurrent
/// instances only slow each other down.
/// </summary>
internal sealed class LeaderInstance
{
    private readonly ReplicationSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly IClock _clock;
    private readonly ulong _nonce;
    private readonly ClusterId _proposal;
    private readonly ConfigurationMismatchLog _mismatches = new();

    private ulong _round;
    private Epoch _epoch;
    private ClusterId _cluster;
    private Bootstrap? _bootstrap;
    private Takeover? _takeover;
    private LeaderTerm? _term;
    private UninitializedStores _uninitialized = UninitializedStores.None;
    private Instant _deadline;
    private Instant _retryAt;
    private Instant _rejoinAt;
    private Instant _termStartedAt;
    private bool _yields;
    private TimeSpan _backOff;
    private ulong _random;

    /// <summary>Creates a leader on the server of the replica <see cref="ReplicationSettings.Self"/>.</summary>
    /// <param name="settings">The replication settings.</param>
    /// <param name="nonce">A random number for this instance, which makes its epochs unique.</param>
    /// <param name="newCluster">A random id for the cluster, used if this leader bootstraps it.</param>
    /// <param name="clock">This machine's clocks.</param>
    public LeaderInstance(ReplicationSettings settings, ulong nonce, ClusterId newCluster, IClock clock)
        : this(settings, nonce, newCluster, clock, ProtocolRules.Default)
    {
    }

    internal LeaderInstance(ReplicationSettings settings, ulong nonce, ClusterId newCluster, IClock clock, ProtocolRules rules)
    {
        Invariant.Holds(newCluster != ClusterId.None);
        _settings = settings;
        _rules = rules;
        _clock = clock;
        _nonce = _random = nonce;
        _proposal = newCluster;
        _backOff = settings.HeartbeatInterval;
        _rejoinAt = LeaderTerm.LongAgo;
        _deadline = LeaderTerm.LongAgo;
    }

    /// <summary>The work for the host, which clears it afterwards.</summary>
    public Ready Ready { get; } = new();

    public LeaderPhase Phase { get; private set; } = LeaderPhase.BackingOff;

    /// <summary>The epoch that the leader holds or is trying to acquire.</summary>
    public Epoch Epoch => _epoch;

    /// <summary>
    /// Whether the host should move the leader to another server: this server's store is uninitialized, its disk is full while others
    /// continue, or its state stays diverged.
    /// </summary>
    public bool ShouldStepDown => Phase == LeaderPhase.Blocked || _term is { ShouldStepDown: true };

    /// <summary>The commit index of the current term; zero until its first commit.</summary>
    public LogIndex CommitIndex => _term?.CommitIndex ?? LogIndex.Zero;

    /// <summary>The time at which <see cref="Tick"/> is due.</summary>
    public Instant NextWake { get; private set; }

    /// <summary>The entry that the leader appended last, for the simulation's checkers; null before the barrier.</summary>
    internal (LogPosition Position, long Timestamp)? LastAppended =>
        _term is { IsAdopted: true } ? (_term.Last, _term.LastTimestamp) : null;

    /// <summary>Processes a message.</summary>
    public void Step(ReplicaId from, Message message)
    {
        if (from.Slot >= _settings.ReplicaCount || message.Epoch != _epoch) return; // Unknown sender or stale epoch.
        if (Phase is LeaderPhase.Stopped or LeaderPhase.BackingOff) return;
        switch (message)
        {
            case Message.Acknowledged or Message.HeartbeatAcknowledged or Message.Forward or Message.Diverged or Message.Fetched
                or Message.FetchMissed or Message.DeclineLease or Message.Revoked or Message.Leave or Message.MemoryMeasured
                or Message.ReadIndex or Message.RequestCommit:
                _term?.Step(from, message);
                break;
            case Message.Promised promised: OnPromised(from, promised); break;
            case Message.Uninitialized uninitialized: OnUninitialized(from, uninitialized); break;
            case Message.Refused refused: OnRefused(refused); break;
            case Message.Misconfigured misconfigured: OnMisconfigured(from, misconfigured); break;
            case Message.Inspected inspected: OnInspected(from, inspected); break;
            case Message.Nominated nominated: _bootstrap?.OnNominated(from, nominated); break;
            case Message.Promoted promoted: OnPromoted(from, promoted); break;
            default: throw new UnreachableException($"{message.GetType().Name} is not for a leader.");
        }
    }

    /// <summary>Sends the accumulated work. The host calls it when no more input is queued.</summary>
    public void Flush()
    {
        if (Phase == LeaderPhase.Stopped) return;
        var now = _clock.Now;
        if (_term is { } term)
        {
            term.Flush(now);
            if (term.IsAdopted) Phase = LeaderPhase.Leading;
            NextWake = Instant.Max(term.NextWake(now), now + (_settings.HeartbeatInterval / 50));
        }
        else
        {
            NextWake = Phase == LeaderPhase.BackingOff ? _deadline : Instant.Min(_deadline, _retryAt);
        }
    }

    /// <summary>Processes timeouts, then calls <see cref="Flush"/>.</summary>
    public void Tick()
    {
        var now = _clock.Now;
        switch (Phase)
        {
            case LeaderPhase.BackingOff:
                if (_deadline <= now) Inspect(now);
                break;
            case LeaderPhase.Inspecting or LeaderPhase.Blocked:
                if (_retryAt <= now) RepeatInspection(now);
                break;
            case LeaderPhase.Preparing:
                if (_deadline <= now) BackOff(now);
                else if (_retryAt <= now && !TryBeginTerm(now)) RequestPromises(now);
                break;
            case LeaderPhase.Adopting or LeaderPhase.Leading:
                _term!.Tick(now);
                SuperviseTerm(_term, now);
                break;
            case LeaderPhase.Stopped:
                break;
        }

        Flush();
    }

    /// <summary>
    /// Stops leading because the server shuts down or leadership moves (rule R16). Nothing more is committed, and replicas are told to drop
    /// their leases. The host processes <see cref="Ready"/> once more and makes no further call.
    /// </summary>
    public void StandDown()
    {
        _term?.StandDown();
        _term = null;
        Phase = LeaderPhase.Stopped;
        NextWake = Instant.Never;
    }

    private void Inspect(Instant now)
    {
        NewEpoch();
        Phase = LeaderPhase.Inspecting;
        _deadline = Instant.Never;
        RepeatInspection(now);
    }

    private void NewEpoch()
    {
        _term = null;
        _takeover = null;
        _bootstrap = null;
        _epoch = new Epoch(++_round, _settings.Self.Slot, _nonce);
    }

    private void StartRound(Instant now)
    {
        NewEpoch();
        Phase = LeaderPhase.Preparing;
        _takeover = new Takeover(_settings, _rules, _epoch, _uninitialized);
        _deadline = now + _settings.TakeoverTimeout + (_settings.TakeoverTimeout * (0.5 * NextRandom()));
        Ready.Notices.Add(new Notice.TakeoverStarted(_epoch));
        RequestPromises(now);
    }

    /// <summary>R2: the own replica promises durably before any other replica is asked.</summary>
    private void RequestPromises(Instant now)
    {
        _retryAt = now + _settings.RetryInterval;
        var prepare = new Message.Prepare(_epoch, _cluster, _settings.Configuration);
        IEnumerable<ReplicaId> recipients = _takeover!.HasPromised(_settings.Self) ? _settings.Replicas : [_settings.Self];
        foreach (var replica in recipients.Where(replica => !_takeover.HasPromised(replica))) Ready.ToReplica(replica, prepare);
    }

    private void OnPromised(ReplicaId from, Message.Promised promised)
    {
        var now = _clock.Now;
        if (_term is not null)
        {
            _term.OnPromised(from, promised);
            return;
        }

        if (Phase != LeaderPhase.Preparing) return;
        var isOwn = from == _settings.Self && !_takeover!.HasPromised(from);
        _takeover!.OnPromised(from, promised, now);
        if (isOwn) RequestPromises(now);
        if (!TryBeginTerm(now) && isOwn && _takeover.IsOwnRejected) Block(now);
    }

    private bool TryBeginTerm(Instant now)
    {
        if (!_takeover!.IsComplete(now, Ready.Notices)) return false;
        Phase = LeaderPhase.Adopting;
        _deadline = now + (_settings.TakeoverTimeout * 5);
        _termStartedAt = now;
        _term = new LeaderTerm(_settings, _rules, _clock, Ready, _cluster, _takeover);
        _term.Begin();
        return true;
    }

    /// <summary>Gives up because the cluster has replaced the own store. Only a leader on another server can notify that store.</summary>
    private void Block(Instant now)
    {
        NewEpoch();
        Phase = LeaderPhase.Blocked;
        _deadline = Instant.Never;
        _retryAt = now + _settings.RetryInterval;
    }

    private void OnUninitialized(ReplicaId from, Message.Uninitialized uninitialized)
    {
        if (uninitialized.Nomination != ClusterId.None && _cluster != ClusterId.None && from != _settings.Self)
        {
            // The store was nominated during this cluster's bootstrap, but missed its promotion.
            Ready.ToReplica(from, new Message.Promote(_epoch, uninitialized.Store, _cluster, Proven: true));
            return;
        }

        if (from == _settings.Self)
        {
            _cluster = ClusterId.None;
            Inspect(_clock.Now);
            return;
        }

        _takeover?.OnUninitialized(from, uninitialized.Store);
        _term?.OnUninitialized(from, uninitialized);
    }

    private void OnInspected(ReplicaId from, Message.Inspected inspected)
    {
        if (Phase is not (LeaderPhase.Inspecting or LeaderPhase.Blocked)) return;
        var now = _clock.Now;
        if (from == _settings.Self && inspected.Mode == StoreMode.Voter)
        {
            // A deposed instance returns only when the cluster has no leader. A new instance takes over at once.
            if (_yields && inspected.HasActiveLeader) BackOff(now);
            else BeginAsVoter(inspected.Cluster, now);
            return;
        }

        if (from == _settings.Self && _bootstrap is null)
        {
            _bootstrap = new Bootstrap(_settings, _epoch, _proposal, Ready, seen: []);
            _bootstrap.OnInspected(from, inspected);
            RepeatInspection(now);
        }
        else
        {
            _bootstrap?.OnInspected(from, inspected);
            ReportBlocked();
        }

        if (_bootstrap?.Unconfirmed is not { } stores) return;
        NewEpoch();
        _bootstrap = new Bootstrap(_settings, _epoch, _proposal, Ready, stores);
        RepeatInspection(now);
    }

    private void RepeatInspection(Instant now)
    {
        _retryAt = now + _settings.RetryInterval;
        if (_bootstrap is null) Ready.ToReplica(_settings.Self, new Message.Inspect(_epoch, ClusterId.None, _settings.Configuration));
        else _bootstrap.Tick();
    }

    private void ReportBlocked()
    {
        if (_bootstrap is null || _bootstrap.IsBlocked == (Phase == LeaderPhase.Blocked)) return;
        Phase = _bootstrap.IsBlocked ? LeaderPhase.Blocked : LeaderPhase.Inspecting;
        if (_bootstrap.IsBlocked) Ready.Notices.Add(new Notice.OwnStoreUninitialized(_bootstrap.OwnStore));
    }

    private void OnPromoted(ReplicaId from, Message.Promoted promoted)
    {
        if (from == _settings.Self)
        {
            if (Phase is LeaderPhase.Inspecting or LeaderPhase.Blocked) BeginAsVoter(promoted.Cluster, _clock.Now);
        }
        else if (_takeover?.HasPromised(_settings.Self) == true)
        {
            // The store could not promise when it was asked, but can now. Asking at once saves a new cluster the retry interval.
            Ready.ToReplica(from, new Message.Prepare(_epoch, _cluster, _settings.Configuration));
        }
    }

    private void BeginAsVoter(ClusterId cluster, Instant now)
    {
        _cluster = cluster;
        StartRound(now);
    }

    private void OnRefused(Message.Refused refused)
    {
        if (refused.Later <= _epoch) return;
        _round = Math.Max(_round, refused.Later.Round);
        Ready.Notices.Add(new Notice.Deposed(_epoch, refused.Later));
        var now = _clock.Now;

        // The own replica once promised a later epoch. That does not mean that a rival is alive.
        if (Phase == LeaderPhase.Preparing && !_takeover!.HasPromised(_settings.Self)) StartRound(now);
        else BackOff(now);
    }

    private void OnMisconfigured(ReplicaId from, Message.Misconfigured other) => _mismatches.Report(
        Ready.Notices,
        new Notice.ConfigurationRefused(from, _cluster, other.Cluster, _settings.Configuration, other.Configuration),
        _clock.Now);

    private void SuperviseTerm(LeaderTerm term, Instant now)
    {
        if (!term.IsAdopted)
        {
            if (_deadline <= now) BackOff(now);
            return;
        }

        if (term.IsBarrierCommitted && _termStartedAt + (_settings.TakeoverTimeout * 5) <= now) _backOff = _settings.HeartbeatInterval;
        if (term.LastQuorumContact + _settings.LeaderSilence <= now)
        {
            Ready.Notices.Add(new Notice.LeaderLostQuorum(_epoch));
            term.StandDown();
            BackOff(now);
        }
        else if (_rejoinAt <= now && term.RejoinCandidate is { } candidate)
        {
            _rejoinAt = now + (_settings.TakeoverTimeout * 5);
            _uninitialized = term.UninitializedStores;
            Ready.Notices.Add(new Notice.RejoinStarted(candidate.Id, candidate.Store));
            StartRound(now);
        }
    }

    private void BackOff(Instant now)
    {
        _term = null;
        _takeover = null;
        _yields = true;
        Phase = LeaderPhase.BackingOff;
        _deadline = now + (_backOff * (0.5 + NextRandom()));
        var doubled = _backOff * 2;
        _backOff = doubled < _settings.TakeoverTimeout * 2 ? doubled : _settings.TakeoverTimeout * 2;
    }

    /// <summary>Returns the next SplitMix64 number in [0, 1). The nonce is the seed, so a replay makes the same choices.</summary>
    private double NextRandom()
    {
        var mixed = _random += 0x9E3779B97F4A7C15;
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return ((mixed ^ (mixed >> 31)) >> 11) * (1.0 / (1UL << 53));
    }
}
