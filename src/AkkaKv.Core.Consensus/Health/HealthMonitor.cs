using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>The leader's diagnosis of each replica in one term, which heartbeats distribute to all servers.</summary>
internal sealed class HealthMonitor(ConsensusSettings settings, TermLog term, ProgressTracker replicas, LeaseGranter leases)
{
    /// <summary>The weight of older samples in the acknowledgement time, as in TCP's smoothed round-trip time.</summary>
    private const int Smoothing = 8;

    private readonly Peer[] _peers = [.. Enumerable.Range(0, replicas.OrdinalCount).Select(static _ => new Peer())];

    public TimeSpan OwnDiskWait => _peers[settings.Self.Ordinal].Health.DiskWait;

    public void OnReport(ReplicaId from, ReplicaHealth health) => _peers[from.Ordinal].Health = health;

    /// <summary>Records the only sign of life of a replica whose disk hangs during a promise.</summary>
    public void OnPromiseDelayed(ReplicaId from, TimeSpan diskWait, Instant now)
    {
        var peer = _peers[from.Ordinal];
        (peer.Health, peer.PromiseDelayedAt) = (peer.Health with { DiskWait = diskWait }, now);
    }

    /// <summary>Records that a replica has much to apply, or is loading a snapshot.</summary>
    public void OnBacklog(ReplicaId from, Instant now) => _peers[from.Ordinal].BacklogAt = now;

    /// <summary>Returns the members that have responded within the lease duration.</summary>
    public ReplicaSet Reachable(Instant now) => replicas.Where(progress => IsReachable(progress, now));

    /// <summary>R29: returns the members that respond promptly and have a working disk.</summary>
    public ReplicaSet Working(Instant now) => replicas.Where(progress => IsWorking(progress, now));

    /// <summary>Returns true if another server could take over and commit.</summary>
    public bool HasSuccessor(Instant now) => Working(now) is var working && replicas.Roster.Quorum.IsMetBy(working)
        && !((working & replicas.Roster.Voters).Without(settings.Self) - replicas.Where(static other => other.DiskFull)).IsEmpty;

    /// <summary>M4: returns true if a learner has stored and applied nearly the whole log, so that it would delay no commit.</summary>
    public bool KeepsUp(ReplicaId learner, Instant now)
    {
        var progress = replicas[learner];
        return IsWorking(progress, now) && progress.AckSequence > 0 && term.Barrier <= progress.Match
            && ConditionOf(progress, now) == PeerCondition.Healthy;
    }

    /// <summary>Times one entry after another for each replica, from its append to its acknowledgement.</summary>
    public void Sample(Instant now)
    {
        foreach (var progress in replicas.All)
        {
            var peer = _peers[progress.Id.Ordinal];
            if (peer.Timed is var (index, since) && index <= progress.Match)
            {
                peer.AckTime = peer.AckTime == TimeSpan.Zero ? now - since : peer.AckTime + ((now - since - peer.AckTime) / Smoothing);
                peer.Timed = null;
            }

            if (!IsReachable(progress, now)) peer.Timed = null;
            else if (progress.Match < term.Log.Last.Index) peer.Timed ??= (term.Log.Last.Index, now);
        }
    }

    public ImmutableArray<PeerStatus> Describe(Instant now)
    {
        var statuses = ImmutableArray.CreateBuilder<PeerStatus>(replicas.All.Length);
        foreach (var progress in replicas.All)
        {
            var (peer, isReachable) = (_peers[progress.Id.Ordinal], IsReachable(progress, now));
            statuses.Add(new PeerStatus(progress.Id, progress.Match, leases.MayHoldLease(progress.Id, now), isReachable)
            {
                Condition = ConditionOf(progress, now),
                AckTime = peer.AckTime,
                DiskWait = isReachable || IsPromiseDelayed(peer, now) ? peer.Health.DiskWait : TimeSpan.Zero,
            });
        }

        return statuses.MoveToImmutable();
    }

    private bool IsReachable(Progress progress, Instant now) => progress.HasPromised && now < progress.AckedAt + settings.Lease;

    private bool IsWorking(Progress progress, Instant now) =>
        progress.HasPromised && now < progress.AckedAt + settings.StallTimeout
        && _peers[progress.Id.Ordinal].Health.DiskWait < settings.StallTimeout;

    private bool IsPromiseDelayed(Peer peer, Instant now) => now < peer.PromiseDelayedAt + settings.Lease;

    private PeerCondition ConditionOf(Progress progress, Instant now)
    {
        if (progress.IsUninitialized) return PeerCondition.Uninitialized;
        if (IsPromiseDelayed(_peers[progress.Id.Ordinal], now)) return PeerCondition.DiskStalled;
        if (!IsReachable(progress, now)) return IsHeardByOthers(progress.Id, now) ? PeerCondition.CutOff : PeerCondition.Unreachable;
        if (progress.DiskFull) return PeerCondition.DiskFull;
        if (_peers[progress.Id.Ordinal].Health.DiskWait >= settings.Lease) return PeerCondition.DiskStalled;
        if (progress.Mode == ProgressMode.Snapshot || settings.IsFarBehind(term.Log, progress.Match)) return PeerCondition.CatchingUp;
        if (now < _peers[progress.Id.Ordinal].BacklogAt + settings.StallTimeout) return PeerCondition.CatchingUp;
        return leases.IsSuspended(progress.Id) ? PeerCondition.Slow : PeerCondition.Healthy;
    }

    private bool IsHeardByOthers(ReplicaId replica, Instant now) =>
        Array.Exists(replicas.All, other => IsReachable(other, now) && _peers[other.Id.Ordinal].Health.Contacts.Contains(replica));

    private sealed class Peer
    {
        public ReplicaHealth Health { get; set; }

        public Instant PromiseDelayedAt { get; set; } = Instant.LongAgo;

        public Instant BacklogAt { get; set; } = Instant.LongAgo;

        public TimeSpan AckTime { get; set; }

        /// <summary>The entry that is being timed, and when that began.</summary>
        public (LogIndex Index, Instant Since)? Timed { get; set; }
    }
}
