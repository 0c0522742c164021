using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>An event for the operator's log. Safety does not depend on notices.</summary>
internal abstract record Notice
{
    /// <summary>Another server has another configuration, or belongs to another cluster; the two ignore each other (rule R17).</summary>
    public sealed record ConfigurationRefused(
        ReplicaId Other, ClusterId OurCluster, ClusterId TheirCluster, ulong OurConfiguration, ulong TheirConfiguration) : Notice;

    /// <summary>This server's storage has become a voter of a new cluster (rule R15).</summary>
    public sealed record ClusterBootstrapped(ClusterId Cluster) : Notice;

    /// <summary>This server does not serve until an operator acts (rule R15).</summary>
    public sealed record OperatorNeeded(string Reason) : Notice;

    /// <summary>Another store lists this server, which has a store of its own and continues to serve it (rule R15).</summary>
    public sealed record ClaimIgnored(Claim Claim) : Notice;

    /// <summary>The store was confirmed, or has yielded (rule R15). The host must store the origin for the next start.</summary>
    public sealed record OriginChanged(StoreOrigin Origin) : Notice;

    /// <summary>The <see cref="ProvenMembers"/> have changed (rule R15). The host must store them for the next start.</summary>
    public sealed record ProofChanged(ImmutableArray<RosterMember> Members) : Notice;

    /// <summary>This server's uninitialized storage was seeded from a snapshot and is now a voter (rule R12).</summary>
    public sealed record StorageSeeded(LogPosition Position) : Notice;

    /// <summary>This server has promised a new epoch.</summary>
    public sealed record EpochPromised(Epoch Epoch) : Notice;

    /// <summary>This server has removed uncommitted entries from its log.</summary>
    public sealed record LogTruncated(LogIndex From, LogIndex Last) : Notice;

    /// <summary>A snapshot from another server replaced the state.</summary>
    public sealed record SnapshotInstalled(LogPosition Position) : Notice;

    /// <summary>The leader requests promises.</summary>
    public sealed record TakeoverStarted(Epoch Epoch) : Notice;

    /// <summary>The leader has adopted the best log and accepts writes.</summary>
    public sealed record Leading(Epoch Epoch, LogPosition Adopted) : Notice;

    /// <summary>The leader has chosen a primary (rule R33).</summary>
    public sealed record PrimaryChosen(ReplicaId Server) : Notice;

    /// <summary>The leader's first entry is committed, and with it all earlier entries.</summary>
    public sealed record BarrierCommitted(Epoch Epoch, LogIndex Barrier) : Notice;

    /// <summary>Another leader has taken over, or tried to.</summary>
    public sealed record Deposed(Epoch Epoch, Epoch By) : Notice;

    /// <summary>The leader cannot lead, because its own storage is uninitialized and the cluster already exists.</summary>
    public sealed record OwnStorageUninitialized(StoreId Storage) : Notice;

    /// <summary>The leader starts a new epoch so that uninitialized storage can be seeded (rule R12).</summary>
    public sealed record RejoinStarted(ReplicaId Replica, StoreId Storage) : Notice;

    /// <summary>A promise came from other storage than is recorded for its ordinal (hazard H33).</summary>
    public sealed record StorageRejected(ReplicaId Replica, StoreId Storage, StoreId Known) : Notice;

    /// <summary>A replica delayed writes, and its lease is suspended (rule R10).</summary>
    public sealed record HolderSuspended(ReplicaId Replica, TimeSpan ReadmitAfter) : Notice;

    /// <summary>A suspended replica may hold a lease again.</summary>
    public sealed record HolderReadmitted(ReplicaId Replica) : Notice;

    /// <summary>A replica needs a snapshot.</summary>
    public sealed record SnapshotOrdered(ReplicaId Replica, ReplicaId Source) : Notice;

    /// <summary>The leader has stopped leading, although its server keeps running (rule R13).</summary>
    public sealed record StoodDown(Epoch Epoch, StandDownReason Reason) : Notice;

    /// <summary>All servers support this feature level, and its commands are now accepted (rule R22).</summary>
    public sealed record LevelRaised(int Level) : Notice;

    /// <summary>This server's wall clock differs from those of the majority (rule R14).</summary>
    /// <param name="Ahead">How far it is ahead; negative if it is behind.</param>
    /// <param name="IsRecentStep">True if it has just stepped forward, as the others may have too.</param>
    public sealed record ClockSkewed(TimeSpan Ahead, bool IsRecentStep) : Notice;

    /// <summary>This server's wall clock agrees with those of the majority again.</summary>
    public sealed record ClockRecovered : Notice;

    /// <summary>This server has learned of another roster. Unlike other notices, the host must act on this one.</summary>
    /// <param name="Committed">The roster to store for the next start.</param>
    /// <param name="Newest">The roster with the addresses to use from now on. It may be uncommitted.</param>
    public sealed record RosterChanged(Roster Committed, Roster Newest) : Notice;

    /// <summary>This server was removed from the cluster (M10). The host must shut it down cleanly.</summary>
    public sealed record Removed : Notice;

    /// <summary>Forwarded requests were malformed or above the cluster's feature level, and were ignored.</summary>
    public sealed record BadRequests(ReplicaId From, int Length) : Notice;
}

/// <summary>Why a leader stood down.</summary>
internal enum StandDownReason : byte
{
    /// <summary>A majority, or its own replica, did not respond.</summary>
    LostQuorum,

    DiskFull,
    DiskStalled,
    Diverged,
}
