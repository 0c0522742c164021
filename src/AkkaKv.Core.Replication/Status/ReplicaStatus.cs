using System.Collections.Immutable;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core;

/// <summary>The role of a replica in its current epoch.</summary>
public enum ReplicaRole : byte
{
    /// <summary>The replica has had no recent contact with a leader.</summary>
    Searching = 1,

    /// <summary>Another server is the leader.</summary>
    Follower,

    /// <summary>The leader of the epoch runs on this server.</summary>
    Leader,
}

/// <summary>The status of a replica at one instant, for INFO, HTTP and metrics. No protocol decision depends on it.</summary>
public sealed record ReplicaStatus
{
    /// <summary>The instant at which the status was taken.</summary>
    internal Instant AsOf { get; init; }

    public required ReplicaId Id { get; init; }

    public required ReplicaRole Role { get; init; }

    public required StoreMode Mode { get; init; }

    public required ClusterId ClusterId { get; init; }

    public required Epoch Epoch { get; init; }

    /// <summary>The cluster time, in Unix microseconds, at which this server promised the epoch or started in it.</summary>
    public long EpochSince { get; init; }

    /// <summary>The replica on the leader's server; null while no leader is known.</summary>
    public required ReplicaId? Leader { get; init; }

    /// <summary>The index up to which the log is committed and applied.</summary>
    public required LogIndex Commit { get; init; }

    public required LogPosition Last { get; init; }

    /// <summary>The index of the newest snapshot. Older entries may have been compacted.</summary>
    public required LogIndex Snapshot { get; init; }

    /// <summary>True if this server holds a read lease and may serve reads locally.</summary>
    public required bool LeaseValid { get; init; }

    /// <summary>
    /// True if reads and writes are served: the replica is in recent contact with a leader that has a majority and commits, and has caught
    /// up with it. A new store is ready once it has its feature level.
    /// </summary>
    public required bool Ready { get; init; }

    /// <summary>Whether this server's state differs from the majority's (rule R25). It serves no clients until it is repaired.</summary>
    public Divergence Divergence { get; init; }

    /// <summary>The other servers whose state differs from the majority's, as the leader last reported.</summary>
    public ImmutableArray<ReplicaId> DivergedPeers { get; init; } = [];

    /// <summary>The servers' checksums differ and none has a majority, so it is unknown which state is correct.</summary>
    public bool IsChecksumDisputed { get; init; }

    /// <summary>True if this server's last snapshot did not read back as its state, so that its log is not compacted.</summary>
    internal bool IsSnapshotUnreadable { get; init; }

    /// <summary>What keeps this server from applying entries; null if nothing does. Only the host can observe it.</summary>
    internal Blockage? Blockage { get; init; }

    /// <summary>Null unless files have left the data directory, and are not back yet. The host sets it.</summary>
    internal LostFiles? LostFiles { get; init; }

    /// <summary>Why the next committed entry is not applied yet.</summary>
    internal ApplyWait ApplyWait { get; init; }

    /// <summary>How long that entry has waited.</summary>
    internal TimeSpan ApplyWaitTime { get; init; }

    /// <summary>The level of free space on this server's disk.</summary>
    public required DiskRoom Room { get; init; }

    /// <summary>How long the oldest outstanding write to this server's log has waited; zero if there is none.</summary>
    public TimeSpan DiskWait { get; init; }

    /// <summary>True if the leader is a standby: it does not run on the cluster singleton's server (rule R29).</summary>
    public bool IsLeaderStandby { get; init; }

    /// <summary>True if too few servers have disk space for more data, so that all servers reject commands that add data.</summary>
    public required bool RefusesGrowth { get; init; }

    /// <summary>True while a large command runs or waits (rule R27), and shortly afterwards.</summary>
    public bool HasLargeCommands { get; init; }

    /// <summary>True while writes wait for eviction (rule R23), and shortly afterwards.</summary>
    internal bool WaitsForEviction { get; init; }

    /// <summary>True while requests may take longer than the request timeout.</summary>
    internal bool DelaysRequests => HasLargeCommands || WaitsForEviction;

    public required int PendingRequests { get; init; }

    public required int ParkedReads { get; init; }

    /// <summary>The memory that the data uses, and its limit.</summary>
    public MemoryFigures Memory { get; init; }

    /// <summary>True if commands that need memory are rejected because the memory limit is reached (rule R23).</summary>
    public bool IsOutOfMemory { get; init; }

    /// <summary>The reason why commands that add data are rejected; null if they are not.</summary>
    internal Shortage? Shortage => RefusesGrowth ? Shortage.Disk : IsOutOfMemory ? Shortage.Memory : null;

    /// <summary>The peak memory of the data since the server started, in bytes.</summary>
    public long MemoryPeak { get; init; }

    /// <summary>The policy that selects keys to evict at the memory limit.</summary>
    public EvictionPolicy EvictionPolicy { get; init; }

    /// <summary>The limit and policy of the configuration files, without what CONFIG SET has changed.</summary>
    internal MemoryLimit ConfiguredMemoryLimit { get; init; }

    /// <inheritdoc cref="Replication.MemoryBound"/>
    internal MemoryBound MemoryBound { get; init; }

    /// <summary>The leader's last report on every member, sorted by ordinal; empty while no leader is known.</summary>
    public required ImmutableArray<PeerStatus> Peers { get; init; }

    /// <summary>The primary in the leader's last report (rule R33); null without a report, and below feature level 6.</summary>
    internal PrimaryChoice? Primary { get; init; }

    /// <summary>The newest roster that is known to be committed; null while there is no replica.</summary>
    internal Roster? Roster { get; init; }

    /// <summary>See <see cref="Replication.ProvenMembers"/>.</summary>
    internal ReplicaSet ProvenMembers { get; init; }

    internal StoreStage Stage { get; init; }

    /// <inheritdoc cref="BootstrapGuard.HasDiscardedData"/>
    internal bool HasDiscardedData { get; init; }

    /// <summary>True if the replica follows a leader that has a majority and commits, whether or not it has caught up with it.</summary>
    internal bool HasServingLeader { get; init; }

    /// <summary>True if the store has no feature level yet, and its leader is about to set one (rule R22).</summary>
    internal bool AwaitsFirstLevel { get; init; }

    /// <inheritdoc cref="ElectionContacts.Searching"/>
    internal ReplicaSet SearchingPeers { get; init; }

    /// <inheritdoc cref="ElectionContacts.Empty"/>
    internal ReplicaSet EmptyPeers { get; init; }

    /// <inheritdoc cref="ElectionContacts.Leading"/>
    internal ReplicaSet LeadingPeers { get; init; }

    /// <summary>Why the server will not serve until an operator acts, and what to run; null if it needs no operator (rule R15).</summary>
    internal string? OperatorReason { get; init; }

    /// <summary>How far cluster time is ahead of the wall clocks of a majority (rule R14).</summary>
    internal TimeSpan ClockLead { get; init; }
}
