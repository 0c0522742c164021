using System.Diagnostics;

namespace AkkaKv.Core.Replication;

/// <summary>
/// A leader from its start to its stop, across any number of epochs. Like <see cref="Replica"/> it is pure and single-threaded. The host
/// calls <see cref="Step"/> for each message, <see cref="Flush"/> when no more input is queued, and <see cref="Tick"/> at the start and at
/// <see cref="NextWake"/>. After each call it processes <see cref="Ready"/> (messages and notices only) and clears it. Two concurrent
/// instances only slow each other down.
/// </summary>
public sealed class LeaderInstance
{
    private readonly ReplicationSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly IClock _clock;
    private readonly ulong _nonce;
    private readonly ClusterId _proposal;
    private readonly Refusals _refusals = new();

    private ulong _round;
    private Epoch _epoch;
    private ClusterId _cluster;
    private Genesis? _genesis;
    private Takeover? _takeover;
    private Reign? _reign;
    private BlankStores _blank = BlankStores.None;
    private Instant _deadline;
    private Instant _repeatAt;
    private Instant _rejoinAt;
    private Instant _reignedFrom;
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
        _rejoinAt = Reign.LongAgo;
        _deadline = Reign.LongAgo;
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
    public bool IsMisplaced => Phase == LeaderPhase.Blocked || _reign is { IsMisplaced: true };

    /// <summary>The commit index of the current term; zero until its first commit.</summary>
    public LogIndex CommitIndex => _reign?.CommitIndex ?? LogIndex.Zero;

    /// <summary>The time at which <see cref="Tick"/> is due.</summary>
    public Instant NextWake { get; private set; }

    /// <summary>The entry that the leader appended last, for the simulation's checkers; null before the barrier.</summary>
    internal (LogPosition Position, long Stamp)? LastMade => _reign is { IsAdopted: true } ? (_reign.Last, _reign.LastStamp) : null;

    /// <summary>Processes a message.</summary>
    public void Step(ReplicaId from, Message message)
    {
        if (from.Slot >= _settings.ReplicaCount || message.Epoch != _epoch) return; // Unknown sender or stale epoch.
        if (Phase is LeaderPhase.Stopped or LeaderPhase.BackingOff) return;
        switch (message)
        {
            case Message.Acknowledged acknowledged: _reign?.OnAcknowledged(from, acknowledged); break;
            case Message.Forward forward: _reign?.OnForward(from, forward); break;
            case Message.HeartbeatAcknowledged acknowledged: _reign?.OnHeartbeatAcknowledged(from, acknowledged); break;
            case Message.DeclineLease: _reign?.OnDeclineLease(from); break;
            case Message.MemoryMeasured measured: _reign?.OnMemoryMeasured(from, measured); break;
            case Message.ReadIndex question: _reign?.OnReadIndex(from, question); break;
            case Message.AskCommit: _reign?.OnAskCommit(from); break;
            case Message.Diverged diverged: _reign?.OnDiverged(from, diverged); break;
            case Message.Fetched fetched: _reign?.OnFetched(fetched); break;
            case Message.FetchMissed missed: _reign?.OnFetchMissed(missed); break;
            case Message.Revoked revoked: _reign?.OnRevoked(from, revoked); break;
            case Message.Leave leave: _reign?.OnLeave(from, leave); break;
            case Message.Promised promised: OnPromised(from, promised); break;
            case Message.Blank blank: OnBlank(from, blank); break;
            case Message.Refused refused: OnRefused(refused); break;
            case Message.Misconfigured misconfigured: OnMisconfigured(from, misconfigured); break;
            case Message.Inspected inspected: OnInspected(from, inspected); break;
            case Message.Nominated nominated: _genesis?.OnNominated(from, nominated); break;
            case Message.Founded founded: OnFounded(from, founded); break;
            default: throw new UnreachableException($"{message.GetType().Name} is not for a leader.");
        }
    }

    /// <summary>Sends the accumulated work. The host calls it when no more input is queued.</summary>
    public void Flush()
    {
        if (Phase == LeaderPhase.Stopped) return;
        var now = _clock.Now;
        if (_reign is { } reign)
        {
            reign.Flush(now);
            if (reign.IsAdopted) Phase = LeaderPhase.Leading;
            NextWake = Instant.Max(reign.NextWake(now), now + (_settings.HeartbeatInterval / 50));
        }
        else
        {
            NextWake = Phase == LeaderPhase.BackingOff ? _deadline : Instant.Min(_deadline, _repeatAt);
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
                if (_repeatAt <= now) RepeatInspection(now);
                break;
            case LeaderPhase.Preparing:
                if (_deadline <= now) BackOff(now);
                else if (_repeatAt <= now && !TryBeginReign(now)) AskForPromises(now);
                break;
            case LeaderPhase.Adopting or LeaderPhase.Leading:
                _reign!.Tick(now);
                WatchReign(_reign, now);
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
        _reign?.StandDown();
        _reign = null;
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
        _reign = null;
        _takeover = null;
        _genesis = null;
        _epoch = new Epoch(++_round, _settings.Self.Slot, _nonce);
    }

    private void StartRound(Instant now)
    {
        NewEpoch();
        Phase = LeaderPhase.Preparing;
        _takeover = new Takeover(_settings, _rules, _epoch, _blank);
        _deadline = now + _settings.TakeoverTimeout + (_settings.TakeoverTimeout * (0.5 * NextRandom()));
        Ready.Notices.Add(new Notice.TakeoverStarted(_epoch));
        AskForPromises(now);
    }

    /// <summary>R2: the own replica promises durably before any other replica is asked.</summary>
    private void AskForPromises(Instant now)
    {
        _repeatAt = now + _settings.RetryInterval;
        var prepare = new Message.Prepare(_epoch, _cluster, _settings.Configuration);
        IEnumerable<ReplicaId> asked = _takeover!.HasPromised(_settings.Self) ? _settings.Replicas : [_settings.Self];
        foreach (var replica in asked.Where(replica => !_takeover.HasPromised(replica))) Ready.ToReplica(replica, prepare);
    }

    private void OnPromised(ReplicaId from, Message.Promised promised)
    {
        var now = _clock.Now;
        if (_reign is not null)
        {
            _reign.OnPromised(from, promised);
            return;
        }

        if (Phase != LeaderPhase.Preparing) return;
        var isOwn = from == _settings.Self && !_takeover!.HasPromised(from);
        _takeover!.OnPromised(from, promised, now);
        if (isOwn) AskForPromises(now);
        if (!TryBeginReign(now) && isOwn && _takeover.IsOwnRejected) Block(now);
    }

    private bool TryBeginReign(Instant now)
    {
        if (!_takeover!.IsComplete(now, Ready.Notices)) return false;
        Phase = LeaderPhase.Adopting;
        _deadline = now + (_settings.TakeoverTimeout * 5);
        _reignedFrom = now;
        _reign = new Reign(_settings, _rules, _clock, Ready, _cluster, _takeover);
        _reign.Begin();
        return true;
    }

    /// <summary>Gives up because the cluster has replaced the own store. Only a leader on another server can notify that store.</summary>
    private void Block(Instant now)
    {
        NewEpoch();
        Phase = LeaderPhase.Blocked;
        _deadline = Instant.Never;
        _repeatAt = now + _settings.RetryInterval;
    }

    private void OnBlank(ReplicaId from, Message.Blank blank)
    {
        if (blank.Nomination != ClusterId.None && _cluster != ClusterId.None && from != _settings.Self)
        {
            // The store was nominated during this cluster's bootstrap, but missed its promotion.
            Ready.ToReplica(from, new Message.Found(_epoch, blank.Store, _cluster, Proven: true));
            return;
        }

        if (from == _settings.Self)
        {
            _cluster = ClusterId.None;
            Inspect(_clock.Now);
            return;
        }

        _takeover?.OnBlank(from, blank.Store);
        _reign?.OnBlank(from, blank);
    }

    private void OnInspected(ReplicaId from, Message.Inspected inspected)
    {
        if (Phase is not (LeaderPhase.Inspecting or LeaderPhase.Blocked)) return;
        var now = _clock.Now;
        if (from == _settings.Self && inspected.Mode == StoreMode.Voter)
        {
            // A deposed instance returns only when the cluster has no leader. A new instance takes over at once.
            if (_yields && inspected.HearsLeader) BackOff(now);
            else BeginAsVoter(inspected.Cluster, now);
            return;
        }

        if (from == _settings.Self && _genesis is null)
        {
            _genesis = new Genesis(_settings, _epoch, _proposal, Ready, seen: []);
            _genesis.OnInspected(from, inspected);
            RepeatInspection(now);
        }
        else
        {
            _genesis?.OnInspected(from, inspected);
            ReportBlocked();
        }

        if (_genesis?.Unconfirmed is not { } stores) return;
        NewEpoch();
        _genesis = new Genesis(_settings, _epoch, _proposal, Ready, stores);
        RepeatInspection(now);
    }

    private void RepeatInspection(Instant now)
    {
        _repeatAt = now + _settings.RetryInterval;
        if (_genesis is null) Ready.ToReplica(_settings.Self, new Message.Inspect(_epoch, ClusterId.None, _settings.Configuration));
        else _genesis.Tick();
    }

    private void ReportBlocked()
    {
        if (_genesis is null || _genesis.IsBlocked == (Phase == LeaderPhase.Blocked)) return;
        Phase = _genesis.IsBlocked ? LeaderPhase.Blocked : LeaderPhase.Inspecting;
        if (_genesis.IsBlocked) Ready.Notices.Add(new Notice.OwnStoreBlank(_genesis.OwnStore));
    }

    private void OnFounded(ReplicaId from, Message.Founded founded)
    {
        if (from == _settings.Self)
        {
            if (Phase is LeaderPhase.Inspecting or LeaderPhase.Blocked) BeginAsVoter(founded.Cluster, _clock.Now);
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

    private void OnMisconfigured(ReplicaId from, Message.Misconfigured other) => _refusals.Tell(
        Ready.Notices,
        new Notice.ConfigurationRefused(from, _cluster, other.Cluster, _settings.Configuration, other.Configuration),
        _clock.Now);

    private void WatchReign(Reign reign, Instant now)
    {
        if (!reign.IsAdopted)
        {
            if (_deadline <= now) BackOff(now);
            return;
        }

        if (reign.IsBarrierCommitted && _reignedFrom + (_settings.TakeoverTimeout * 5) <= now) _backOff = _settings.HeartbeatInterval;
        if (reign.UsefulUntil + _settings.LeaderSilence <= now)
        {
            Ready.Notices.Add(new Notice.LeaderLonely(_epoch));
            reign.StandDown();
            BackOff(now);
        }
        else if (_rejoinAt <= now && reign.RejoinCandidate is { } candidate)
        {
            _rejoinAt = now + (_settings.TakeoverTimeout * 5);
            _blank = reign.BlankStores;
            Ready.Notices.Add(new Notice.RejoinStarted(candidate.Id, candidate.Store));
            StartRound(now);
        }
    }

    private void BackOff(Instant now)
    {
        _reign = null;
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
