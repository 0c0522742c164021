namespace AkkaKv.Core.Replication;

/// <summary>What a dormant leader does next.</summary>
internal enum StandbyAction : byte
{
    Wait,
    Bootstrap,
    TakeOver,
}

/// <summary>
/// The dormant phase of a leader. It inspects its own replica whenever that may have lost its leader, and acts only on that replica's
/// reply, so that its decision is current: it holds a pre-vote (R29), or as the singleton requests a hand-over (R30) or bootstraps (R15).
/// </summary>
/// <param name="settings">The replication settings.</param>
/// <param name="rules">The protocol rules.</param>
/// <param name="id">Identifies the inspections. Its round is 0, so it is never an epoch.</param>
/// <param name="clock">This machine's clocks.</param>
/// <param name="ready">Receives the outgoing messages.</param>
internal sealed class Standby(ConsensusSettings settings, ProtocolRules rules, Epoch id, IClock clock, Ready ready)
{
    private readonly PreVote _preVote = new(settings);
    private readonly HandOverTimer _handOver = new(settings);
    private readonly PeerContacts _answering = new(settings, clock);

    /// <summary>The epoch whose leader has handed over to this one; null if none has.</summary>
    private Epoch? _invitedBy;

    private Roster _roster = settings.Roster;
    private long _committedVersion;

    public Epoch Id => id;

    /// <summary>Whether the cluster singleton runs on this server.</summary>
    public bool IsSingleton { get; set; }

    /// <summary>This server's position in the order in which the singleton moves; 0 for the first, null if unknown.</summary>
    public int? Rank { get; set; }

    /// <summary>The own storage's cluster, once it is a voter.</summary>
    public ClusterId Cluster { get; private set; }

    /// <summary>The highest round that any inspected replica has promised.</summary>
    public ulong Round { get; private set; }

    /// <summary>The time of the next inspection of the own replica.</summary>
    public Instant NextWake { get; private set; } = Instant.LongAgo;

    /// <summary>Forgets all votes, and inspects the own replica after a delay.</summary>
    public void Restart(TimeSpan delay)
    {
        _preVote.Cancel();
        (_invitedBy, NextWake) = (null, clock.Now + delay);
    }

    public void Tick()
    {
        if (NextWake <= clock.Now) InspectOwn();
    }

    /// <summary>Inspects the own replica now. It does not reply while its disk is stalled, so the inspection is repeated.</summary>
    public void InspectOwn()
    {
        // After a pause of this process, the votes in its mailbox are old and the leader's heartbeats may be unread.
        var now = clock.Now;
        if (NextWake + settings.HeartbeatInterval < now) _preVote.Cancel();
        NextWake = now + _preVote.Interval;
        ready.ToReplica(settings.Self, new Message.Inspect(id, ClusterId.None, settings.Configuration));
    }

    public void OnHandOver(Message.HandOver handOver)
    {
        _invitedBy = handOver.Epoch;
        InspectOwn();
    }

    public StandbyAction OnInspected(ReplicaId from, Message.Inspected inspected)
    {
        var now = clock.Now;
        Round = Math.Max(Round, inspected.Election.Promised.Round);
        if (from == settings.Self) return Decide(inspected, now);
        var wasWon = _preVote.IsWon(_roster.Quorum, now);
        _answering.OnHeard(from);
        _preVote.OnReply(from, inspected, now);
        if (!wasWon && _preVote.IsWon(_roster.Quorum, now)) InspectOwn();
        return StandbyAction.Wait;
    }

    private StandbyAction Decide(Message.Inspected own, Instant now)
    {
        var (election, invitedBy) = (own.Election, _invitedBy);
        _invitedBy = null;
        _roster = election.Roster ?? _roster;
        _committedVersion = election.CommittedVersion;
        if (election.Eligibility == Eligibility.Leaving) return StandbyAction.Wait;
        if (own.Mode != StoreMode.Voter)
        {
            // A leader that has reached the replica has confirmed its ordinal.
            var mayBeStranger = !_roster.IsLogged && own.Cluster == ClusterId.None && !election.LacksRoster;
            if (settings.Bootstrap == BootstrapMode.Joining && own.DeclinesBootstrap && mayBeStranger) return StandbyAction.Wait;
            if (IsSingleton && rules.MayBootstrap(_roster)) return StandbyAction.Bootstrap;

            // The replies tell a server that has lost its disk, or is still to be filled, whether it is a member.
            InspectOthers(election.LacksRoster ? settings.SharedSettings : null);
            return StandbyAction.Wait;
        }

        Cluster = own.Cluster;
        if (invitedBy == election.Promised && _roster.Voters.Contains(settings.Self))
        {
            if (IsSingleton) _handOver.OnHandedOver(now);
            return StandbyAction.TakeOver;
        }

        var wantsHandOver = IsSingleton && own.HasActiveLeader && election is { IsLeaderStandby: true, Eligibility: Eligibility.Healthy }
            && _roster.TargetVoters.Contains(settings.Self);
        _handOver.Observe(wantsHandOver, now);
        if (!own.HasActiveLeader) return Campaign(election.Eligibility, now);
        _preVote.Cancel();

        // A patient replica may become impatient sooner than it expects, so it is asked again within the ordinary timeout.
        NextWake = now + (election.TimeoutLeft < settings.LeaderTimeout ? election.TimeoutLeft : settings.LeaderTimeout);
        if (wantsHandOver) RequestHandOver(election.Promised, now);
        return StandbyAction.Wait;
    }

    private StandbyAction Campaign(Eligibility eligibility, Instant now)
    {
        _preVote.Begin(IsSingleton ? 0 : Rank ?? _roster.Voters.CountBefore(settings.Self), eligibility, now);
        if (_preVote.IsWon(_roster.Quorum, now)) return StandbyAction.TakeOver;
        if (_preVote.StartsAt is { } start && now < start) NextWake = start;
        else InspectOthers();
        return StandbyAction.Wait;
    }

    private void RequestHandOver(Epoch epoch, Instant now)
    {
        var answering = _answering.Recent;
        if (_handOver.IsDue(answering.Contains(_roster.Voters), now))
            ready.ToLeader(epoch.Leader, new Message.RequestHandOver(epoch, answering));
        InspectOthers();

        // With a long lease, the answers would otherwise be too old to count at the next inspection.
        NextWake = Instant.Min(NextWake, now + (settings.TakeoverTimeout / 2));
    }

    /// <param name="configuration">The hash to send, if it is not that of the known roster.</param>
    private void InspectOthers(ulong? configuration = null)
    {
        var inspect = new Message.Inspect(id, Cluster, configuration ?? settings.ConfigurationOf(_roster))
        {
            RosterVersion = _committedVersion,
        };
        foreach (var member in _roster.Ordinals.Without(settings.Self)) ready.ToReplica(member, inspect);
    }
}
