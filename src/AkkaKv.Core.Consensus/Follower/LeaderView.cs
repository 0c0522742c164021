using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>A replica's view of the leader of its promised epoch, built from that leader's messages.</summary>
internal sealed class LeaderView(ConsensusSettings settings, ProtocolRules rules, IClock clock, Acceptor acceptor)
{
    /// <summary>Over 200 years. A hundred times as much, which the return takes, still fits into a <see cref="TimeSpan"/>.</summary>
    private const long ClockLeadMicrosecondsMax = 7_000_000_000_000_000;

    private Epoch _contactEpoch;
    private Instant _contactAt;

    /// <summary>The word of the last heartbeat of any epoch. Before the first one, the leader is assumed to run this build.</summary>
    private bool _setsFirstLevel = settings.SetsFirstLevel;

    /// <summary>Whether the leader has sent a heartbeat or entries within the lease duration.</summary>
    public bool IsActive => _contactEpoch == acceptor.Promised && _contactEpoch != Epoch.None && clock.Now < _contactAt + settings.Lease;

    /// <summary>
    /// Whether a majority responds to the leader, according to its heartbeats. Before the first one, its promises imply it.
    /// </summary>
    public bool HasQuorum { get; private set; } = true;

    /// <summary>
    /// Whether the leader is active and has a quorum. A leader on the replica's own server is active even when it is isolated. Requests are
    /// not sent to such a leader, so they are known not to have been executed.
    /// </summary>
    public bool IsServing => IsActive && HasQuorum;

    /// <summary>The highest commit index that the leader has announced.</summary>
    public LogIndex Commit { get; private set; }

    /// <summary>Whether the leader has committed its barrier, and so can commit client writes.</summary>
    public bool IsBarrierCommitted { get; private set; }

    /// <summary>R19: whether fewer than a majority of servers have free disk space. Null until the epoch's first heartbeat.</summary>
    public bool? AreDisksFull { get; private set; }

    /// <summary>Whether the leader runs on another server than the cluster singleton (R29).</summary>
    public bool IsStandby { get; private set; }

    /// <summary>The <see cref="Message.Heartbeat.ClockLead"/> of the last heartbeat of any epoch; null before the first.</summary>
    public TimeSpan? ClockLead { get; private set; }

    public ImmutableArray<PeerStatus> Peers { get; private set; } = [];

    /// <summary>The lowest <see cref="PeerStatus.Match"/> in the last heartbeat of any epoch.</summary>
    public LogIndex SlowestMatch { get; private set; }

    /// <inheritdoc cref="Message.Heartbeat.Primary"/>
    public PrimaryChoice? Primary { get; private set; }

    /// <inheritdoc cref="Message.HeartbeatAcknowledged.Primary"/>
    public PrimaryChoice? LastPrimary { get; private set; }

    /// <summary>The leader's diagnosis of this replica.</summary>
    public PeerCondition OwnCondition => Peers.Where(peer => peer.Id == settings.Self).Select(static peer => peer.Condition)
        .FirstOrDefault(PeerCondition.Unreachable);

    /// <summary>The members that respond to the leader and whose disks work.</summary>
    public ReplicaSet Working => ReplicaSet.Of(
        Peers.Where(static peer => peer.Reachable && peer.Condition != PeerCondition.DiskStalled).Select(static peer => peer.Id));

    /// <summary>The time at which the replica last acknowledged a heartbeat of any epoch, or started (R1, R11).</summary>
    public Instant LastAck { get; private set; } = clock.Now;

    /// <inheritdoc cref="ProtocolRules.ServesAt"/>
    public bool AllowsServingAt(int level) => rules.ServesAt(level, _setsFirstLevel);

    /// <summary>Forgets the previous leader. Only the applied entries are known to be committed in the new epoch.</summary>
    public void OnEpoch(LogIndex applied)
    {
        Commit = applied;
        IsBarrierCommitted = false;
        HasQuorum = true;
        AreDisksFull = null;
        Peers = [];
        IsStandby = false;
        Primary = null;
    }

    public void OnContact() => (_contactEpoch, _contactAt) = (acceptor.Promised, clock.Now);

    /// <summary>Records a commit index. It is zero until the leader has committed its barrier.</summary>
    public void OnCommit(LogIndex commit)
    {
        Commit = LogIndex.Max(Commit, commit);
        IsBarrierCommitted |= commit != LogIndex.Zero;
    }

    /// <summary>Records a heartbeat that the replica is about to acknowledge.</summary>
    public void OnHeartbeat(Message.Heartbeat heartbeat, Instant now)
    {
        LastAck = now;
        AreDisksFull = heartbeat.DiskFull;
        ClockLead = TimeSpan.FromMicroseconds(Math.Clamp(heartbeat.ClockLead, 0, ClockLeadMicrosecondsMax));
        Peers = heartbeat.Peers;
        SlowestMatch = LogIndex.End;
        foreach (var peer in Peers) SlowestMatch = LogIndex.Min(SlowestMatch, peer.Match);
        IsStandby = heartbeat.IsStandby;
        _setsFirstLevel = heartbeat.SetsFirstLevel;
        HasQuorum = heartbeat.HasQuorum ?? Peers.Count(static peer => peer.Reachable) >= Quorum.Size(Peers.Length);
        Primary = heartbeat.Primary;
        if (Primary is { } primary && primary != PrimaryChoice.Pending) LastPrimary = primary;
        OnContact();
    }

    public void OnStandDown() => _contactEpoch = Epoch.None;
}
