using System.Diagnostics;

namespace AkkaKv.Core.Replication;

/// <summary>
/// A server's leader, from the start of the process to its stop. It is dormant unless it is needed (R29), and may lead in any number of
/// epochs. Like <see cref="Follower"/> it is pure and single-threaded. The host calls <see cref="Step"/> for each message,
/// <see cref="Flush"/> when no more input is queued, and <see cref="Tick"/> at the start and at <see cref="NextWake"/>. After each call it
/// processes <see cref="Ready"/> (messages and notices only) and clears it.
/// </summary>
internal sealed class LeaderInstance
{
    private readonly ConsensusSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly IClock _clock;
    private readonly Func<Roster, ILeaderStore> _newStore;
    private readonly ulong _nonce;
    private readonly ClusterId _proposal;
    private readonly Standby _standby;
    private readonly ConfigurationMismatchLog _mismatches = new();

    private ulong _round;
    private Bootstrap? _bootstrap;
    private Takeover? _takeover;
    private LeaderTerm? _term;

    /// <summary>What the last term left for the next. It outlasts failed rounds; a takeover checks whether it still holds.</summary>
    private Succession? _succession;

    private Instant _deadline;
    private Instant _retryAt;
    private Instant _rejoinAt = Instant.LongAgo;

    /// <summary>Creates a dormant leader on the server of the replica <see cref="ConsensusSettings.Self"/>.</summary>
    /// <param name="settings">The replication settings.</param>
    /// <param name="nonce">A random number for this instance, which makes its epochs unique.</param>
    /// <param name="newCluster">A random id for the cluster, used if this leader bootstraps it.</param>
    /// <param name="clock">This machine's clocks.</param>
    /// <param name="newStore">Creates the store's part of a term with a roster.</param>
    public LeaderInstance(
        ConsensusSettings settings, ulong nonce, ClusterId newCluster, IClock clock, ProtocolRules rules,
        Func<Roster, ILeaderStore> newStore)
    {
        Invariant.Holds(newCluster != ClusterId.None);
        _settings = settings;
        _rules = rules;
        _clock = clock;
        _newStore = newStore;
        _nonce = nonce;
        _proposal = newCluster;
        _standby = new Standby(settings, rules, new Epoch(0, settings.Self.Ordinal, nonce), clock, Ready);
    }

    /// <summary>The work for the host, which clears it afterwards.</summary>
    public Ready Ready { get; } = new();

    public LeaderPhase Phase { get; private set; } = LeaderPhase.Dormant;

    /// <summary>The epoch that the leader holds, is trying to acquire, or had last.</summary>
    public Epoch Epoch { get; private set; }

    /// <summary>The commit index of the current term; zero until its first commit.</summary>
    public LogIndex CommitIndex => _term?.CommitIndex ?? LogIndex.Zero;

    /// <summary>What the leader uses of <see cref="HeapShare.Log"/>.</summary>
    public long LogBytes => _term?.LogBytes ?? 0;

    /// <summary>The time at which <see cref="Tick"/> is due.</summary>
    public Instant NextWake { get; private set; }

    /// <summary>The entry that the leader appended last, for the simulation's checkers; null before the barrier.</summary>
    internal (LogPosition Position, long Timestamp)? LastAppended =>
        _term is { IsAdopted: true } ? (_term.Last, _term.LastTimestamp) : null;

    /// <summary>
    /// Records whether the cluster singleton runs on this server. Only the singleton bootstraps a cluster (R15), and other leaders hand
    /// over to it (R30). A leader that loses the singleton continues as a standby.
    /// </summary>
    public void OnSingleton(bool isHere)
    {
        _standby.IsSingleton = isHere;
        _term?.IsStandby = !isHere;
        if (Phase == LeaderPhase.Bootstrapping && !isHere) BecomeDormant();
        else if (Phase == LeaderPhase.Dormant) _standby.InspectOwn();
    }

    /// <summary>Records this server's position in the order in which the singleton moves. Standbys take over in that order (R29).</summary>
    public void OnRank(int rank) => _standby.Rank = rank;

    /// <summary>Processes a message.</summary>
    public void Step(ReplicaId from, Message message)
    {
        if (from.Ordinal >= Limits.ReplicasMax || Phase == LeaderPhase.Stopped) return;
        if (Phase == LeaderPhase.Dormant)
        {
            StepDormant(from, message);
            return;
        }

        if (message.Epoch != Epoch || message is Message.StandDown or Message.HandOver) return; // Stale, or meant for the standby.
        switch (message)
        {
            case Message.Acknowledged or Message.HeartbeatAcknowledged or Message.Forward or Message.Diverged or Message.Fetched
                or Message.FetchMissed or Message.DeclineLease or Message.Revoked or Message.Leave or Message.StoreReport
                or Message.ReadIndex or Message.RequestCommit or Message.RequestHandOver or Message.PromiseDelayed or Message.ChangeRoster:
                _term?.Step(from, message);
                break;
            case Message.Promised promised: OnPromised(from, promised); break;
            case Message.Uninitialized uninitialized: OnUninitialized(from, uninitialized); break;
            case Message.Refused refused: OnRefused(refused); break;
            case Message.Misconfigured misconfigured: OnMisconfigured(from, misconfigured); break;
            case Message.Inspected inspected: OnInspected(from, inspected); break;
            case Message.Nominated nominated: _bootstrap?.OnNominated(from, nominated); break;
            case Message.Promoted: OnPromoted(from); break;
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
            NextWake = Phase == LeaderPhase.Dormant ? _standby.NextWake : Instant.Min(_deadline, _retryAt);
        }
    }

    /// <summary>Processes timeouts, then calls <see cref="Flush"/>.</summary>
    public void Tick()
    {
        var now = _clock.Now;
        switch (Phase)
        {
            case LeaderPhase.Dormant:
                _standby.Tick();
                break;
            case LeaderPhase.Bootstrapping:
                if (_retryAt <= now) RepeatInspection(now);
                break;
            case LeaderPhase.Preparing:
                if (_deadline <= now) BecomeDormant();
                else if (_retryAt <= now && !TryBeginTerm(now)) RepeatPrepare(now);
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
    /// Stops for good, because the server shuts down (rule R16). Nothing more is committed, and replicas are told to drop their leases. The
    /// host processes <see cref="Ready"/> once more and makes no further call.
    /// </summary>
    public void StandDown()
    {
        _term?.StandDown();
        _term = null;
        Phase = LeaderPhase.Stopped;
        NextWake = Instant.Never;
    }

    private void StepDormant(ReplicaId from, Message message)
    {
        switch (message)
        {
            case Message.StandDown: _standby.InspectOwn(); break;
            case Message.HandOver handOver: _standby.OnHandOver(handOver); break;

            // A reply to another server that has assumed this one's ordinal arrives here too, and says nothing about this one.
            case Message.Misconfigured refusal when refusal.Epoch.Nonce == _nonce: OnMisconfigured(from, refusal); break;
            case Message.Inspected inspected when inspected.Epoch == _standby.Id:
                var action = _standby.OnInspected(from, inspected);
                if (action == StandbyAction.Bootstrap) StartBootstrap(seen: [], _clock.Now);
                else if (action == StandbyAction.TakeOver) StartRound(_clock.Now);
                break;
            default: break; // The message is for an epoch that this instance has abandoned.
        }
    }

    private void Enter(LeaderPhase phase)
    {
        Phase = phase;
        _term = null;
        _takeover = null;
        _bootstrap = null;
    }

    private void EnterNewEpoch(LeaderPhase phase)
    {
        Enter(phase);
        _round = Math.Max(_round, _standby.Round) + 1;
        Epoch = new Epoch(_round, _settings.Self.Ordinal, _nonce);
    }

    private void BecomeDormant(TimeSpan delay = default)
    {
        Enter(LeaderPhase.Dormant);
        _standby.Restart(delay);
    }

    // Bootstrap (R15).

    private void StartBootstrap(StoreId[] seen, Instant now)
    {
        EnterNewEpoch(LeaderPhase.Bootstrapping);
        _bootstrap = new Bootstrap(_settings, Epoch, _proposal, Ready, seen);
        _deadline = Instant.Never;
        RepeatInspection(now);
    }

    private void RepeatInspection(Instant now)
    {
        _retryAt = now + _settings.RetryInterval;
        _bootstrap!.Tick();
    }

    private void OnInspected(ReplicaId from, Message.Inspected inspected)
    {
        if (_bootstrap is null) return;
        if (from == _settings.Self && inspected.Mode == StoreMode.Voter)
        {
            BecomeDormant();
            return;
        }

        _bootstrap.OnInspected(from, inspected);
        if (_bootstrap.Unconfirmed is { } found) StartBootstrap(found, _clock.Now);
    }

    private void OnPromoted(ReplicaId from)
    {
        if (from == _settings.Self)
        {
            if (_bootstrap is not null) BecomeDormant();
        }
        else if (_takeover?.HasPromised(_settings.Self) == true)
        {
            // The storage could not promise when it was asked, but can now. Asking at once saves a new cluster the retry interval.
            RequestPromises(ReplicaSet.Empty.With(from));
        }
    }

    // Takeover (R2).

    private void StartRound(Instant now)
    {
        EnterNewEpoch(LeaderPhase.Preparing);
        _takeover = new Takeover(_settings, _rules, Epoch, _succession);
        _deadline = now + (_settings.TakeoverTimeout * 2);
        Ready.Notices.Add(new Notice.TakeoverStarted(Epoch));
        RepeatPrepare(now);
    }

    private void RequestPromises(ReplicaSet replicas)
    {
        var roster = _takeover!.HasPromised(_settings.Self) ? _takeover.Roster : _settings.Roster;
        var prepare = new Message.Prepare(Epoch, _standby.Cluster, _settings.ConfigurationOf(roster));
        foreach (var replica in replicas) Ready.ToReplica(replica, prepare);
    }

    private void RepeatPrepare(Instant now)
    {
        _retryAt = now + _settings.RetryInterval;
        RequestPromises(_takeover!.Awaited);
    }

    private void OnPromised(ReplicaId from, Message.Promised promised)
    {
        var now = _clock.Now;
        if (_term is not null)
        {
            _term.OnPromised(from, promised);
            return;
        }

        if (Phase != LeaderPhase.Preparing || _rules.IsPromiseLate(now, _deadline)) return;

        // The own promise, or a better log with another roster, names voters that have not been asked yet.
        var asked = _takeover!.Awaited;
        _takeover.OnPromised(from, promised, now);
        RequestPromises(_takeover.Awaited - asked);
        if (TryBeginTerm(now)) return;

        // If this server must not lead, the delay lets another take over, which then notifies it (R12, M10).
        if (_takeover.IsOwnRejected) BecomeDormant(_settings.TakeoverTimeout * 5);
        else _retryAt = _takeover.ClockWaitEnd ?? _retryAt;
    }

    private bool TryBeginTerm(Instant now)
    {
        if (!_takeover!.IsComplete(now, Ready.Notices)) return false;
        Phase = LeaderPhase.Adopting;
        _deadline = now + (_settings.TakeoverTimeout * 5);
        _term = new LeaderTerm(_settings, _rules, _clock, Ready, _standby.Cluster, _takeover, _newStore(_takeover.Roster))
        {
            IsStandby = !_standby.IsSingleton,
        };
        _term.Begin();
        return true;
    }

    private void OnUninitialized(ReplicaId from, Message.Uninitialized uninitialized)
    {
        if (from == _settings.Self) return; // Only a voter takes over, so this is a late reply from its bootstrap.
        if (uninitialized.Nomination != ClusterId.None)
        {
            // The storage was nominated during this cluster's bootstrap, but missed its promotion.
            Ready.ToReplica(from, new Message.Promote(Epoch, uninitialized.Storage, _standby.Cluster, Proven: true));
            return;
        }

        _takeover?.OnUninitialized(from, uninitialized.Storage);
        _term?.OnUninitialized(from, uninitialized);
    }

    private void OnRefused(Message.Refused refused)
    {
        if (refused.Later <= Epoch) return;
        _round = Math.Max(_round, refused.Later.Round);
        Ready.Notices.Add(new Notice.Deposed(Epoch, refused.Later));
        BecomeDormant();
    }

    private void OnMisconfigured(ReplicaId from, Message.Misconfigured other) => _mismatches.Report(
        Ready.Notices,
        new Notice.ConfigurationRefused(from, _standby.Cluster, other.Cluster, _settings.Configuration, other.Configuration),
        _clock.Now);

    private void SuperviseTerm(LeaderTerm term, Instant now)
    {
        if (!term.IsAdopted)
        {
            if (_deadline <= now) BecomeDormant();
        }
        else if (term.ReasonToStandDown(now) is { } reason)
        {
            Ready.Notices.Add(new Notice.StoodDown(Epoch, reason));
            term.StandDown();
            BecomeDormant();
        }
        else if (_rejoinAt <= now && term.RejoinCandidate is { } candidate)
        {
            _rejoinAt = now + (_settings.TakeoverTimeout * 5);
            Ready.Notices.Add(new Notice.RejoinStarted(candidate.Id, candidate.Storage));
            _succession = term.Succeed(roster: null);
            StartRound(now);
        }
        else if (term.PlanRoster(now) is { } roster)
        {
            _succession = term.Succeed(roster);
            StartRound(now);
        }
    }
}
