using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>Describes a replica for other threads: at every heartbeat interval, and at once after some changes.</summary>
internal sealed class StatusPublisher(
    ReplicationSettings settings, IClock clock, Follower follower, LogApplier applier, DivergenceMonitor divergence, MemoryGuard memory,
    ClientService clients, ReplayBoundary replay)
{
    private readonly LagTimer _lag = new();
    private volatile ReplicaStatus? _last;
    private Instant _dueAt;

    /// <summary>The status that was published last.</summary>
    public ReplicaStatus Last => _last!;

    /// <summary>Like <see cref="Last"/>, but not ready if it is so old that the process must have been paused.</summary>
    public ReplicaStatus Current =>
        Last is var status && status.Ready && status.AsOf + settings.Lease < clock.Now ? status with { Ready = false } : status;

    /// <summary>True if something has changed that other threads must learn without delay.</summary>
    public bool IsOutdated => !ReferenceEquals(Last.Roster, follower.Rosters.Committed) || Last.ProvenMembers != follower.Proven.Claimable
        || Last.IsOutOfMemory != clients.Admission.IsOutOfMemory;

    /// <summary>Publishes the status of a replica that has just been recovered.</summary>
    public void Start() => _last = Describe(follower.Leader.LastAck);

    public bool IsDue(Instant now) => _dueAt <= now;

    public void Publish(Instant now)
    {
        follower.Bootstrap.Observe(isShard: applier.State.Shard is not null);
        _last = Describe(now);
        _dueAt = now + settings.HeartbeatInterval;
    }

    /// <summary>Gateways refuse writes by the status, so it must change before a client learns that it has made room.</summary>
    public void OnReplying()
    {
        if (_last is { IsOutOfMemory: true } last && !clients.Admission.IsOutOfMemory) _last = last with { IsOutOfMemory = false };
    }

    private ReplicaStatus Describe(Instant now)
    {
        var (acceptor, leader, disk, guard) = (follower.Acceptor, follower.Leader, follower.Disk, follower.Bootstrap);
        var (state, isLeaderActive) = (applier.State, leader.IsActive);
        var hasLargeCommands = applier.ServiceClock.IsPaused || now < applier.BusyUntil + settings.RequestTimeout;

        // The backlog behind a large command does not make a ready server unready.
        var isCaughtUp = leader.Commit - state.AppliedIndex <= settings.EntriesInFlightOnLongLinkMax
            || (hasLargeCommands && _last?.Ready == true);

        // R19: a full disk takes no entries while a majority has space, so this replica would not learn the result of any write.
        var isLeftBehind = disk.Room <= DiskRoom.Short && leader.AreDisksFull == false;
        var role = isLeaderActive && acceptor.Promised.Leader == settings.Self ? ReplicaRole.Leader : ReplicaRole.Follower;
        return new ReplicaStatus
        {
            AsOf = now,
            Id = settings.Self,
            Role = isLeaderActive ? role : ReplicaRole.Searching,
            Mode = acceptor.Mode,
            ClusterId = acceptor.Cluster,
            Epoch = acceptor.Promised,
            EpochSince = _last is { } before && before.Epoch == acceptor.Promised ? before.EpochSince : follower.Time.Now,
            Leader = isLeaderActive ? acceptor.Promised.Leader : null,
            Commit = state.AppliedIndex,
            Last = follower.Log.Last,
            Snapshot = follower.Snapshots.Latest,
            LeaseValid = follower.Leases.IsValid(now),
            Ready = leader.IsServing && leader.IsBarrierCommitted && !state.IsMetadataOnly && !divergence.Repair.IsDiverged
                && acceptor.Mode == StoreMode.Voter && replay.IsKnown && isCaughtUp && !isLeftBehind && !guard.HasYielded
                && !applier.AreReadsStalled && leader.AllowsServingAt(state.Level),
            HasLargeCommands = hasLargeCommands || clients.HasLargeCommands,
            WaitsForEviction = clients.Admission.WaitsForEviction,
            Divergence = divergence.Repair.Divergence,
            DivergedPeers = divergence.DivergedPeers,
            IsChecksumDisputed = divergence.IsDisputed,
            Roster = follower.Rosters.Committed,
            ProvenMembers = follower.Proven.Claimable,
            Stage = guard.Stage,
            HasDiscardedData = guard.HasDiscardedData,
            HasServingLeader = leader.IsServing && leader.IsBarrierCommitted,
            AwaitsFirstLevel = applier.AwaitsFirstLevel(acceptor.Promised) && !leader.AllowsServingAt(state.Level),
            SearchingPeers = follower.Election.Searching,
            EmptyPeers = follower.Election.Empty,
            LeadingPeers = follower.Election.Leading,
            OperatorReason = guard.Reason,
            ApplyWait = applier.Wait,
            ApplyWaitTime = applier.WaitTime,
            ClockLead = leader.ClockLead ?? TimeSpan.Zero,
            Room = disk.Room,
            DiskWait = disk.Wait,
            IsLeaderStandby = isLeaderActive && leader.IsStandby,
            RefusesGrowth = clients.Admission.RefusesGrowth,
            PendingRequests = clients.Admission.Count,
            ParkedReads = clients.Reads.Count,
            Memory = memory.Measure(state, now),
            IsOutOfMemory = clients.Admission.IsOutOfMemory,
            MemoryBound = memory.BoundAt(state, now),
            MemoryPeak = memory.Peak,
            EvictionPolicy = state.Settings.Override(memory.ConfiguredAt(state, now)).Policy,
            ConfiguredMemoryLimit = memory.ConfiguredAt(state, now),
            Primary = isLeaderActive ? leader.Primary : null,
            Peers = isLeaderActive ? _lag.Measure(leader.Peers, now) : ImmutableArray<PeerStatus>.Empty,
        };
    }
}
