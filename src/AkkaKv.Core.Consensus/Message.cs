using System.Collections.Immutable;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The messages between replicas and leaders. Any message may be lost, duplicated, delayed or reordered. Each means the same whenever it
/// arrives, and messages of a past epoch have no effect.
/// </summary>
/// <param name="Epoch">The epoch that the message belongs to. A reply carries the epoch of its request.</param>
internal abstract record Message(Epoch Epoch)
{
    /// <summary>Adds a reference to each <see cref="PooledBuffer"/> that holds the message's requests or entries.</summary>
    public void Retain() => ForEachPayload(PooledBuffer.Retain);

    /// <summary>Releases one reference to each of these buffers.</summary>
    public void Release() => ForEachPayload(PooledBuffer.Release);

    private void ForEachPayload(Action<ReadOnlyMemory<byte>> action)
    {
        if (this is Forward forward) action(forward.Requests);
        foreach (var entry in (this as Replicate)?.Entries ?? (this as Fetched)?.Entries ?? []) action(entry.Payload);
    }

    // Leader to replica: starting an epoch.

    /// <summary>Asks whether the storage is initialized (rule R15) and the replica is led (rule R29). It changes nothing.</summary>
    public sealed record Inspect(Epoch Epoch, ClusterId Cluster, ulong Configuration) : Message(Epoch)
    {
        /// <summary>The version of the committed roster that the sender knows. A replica that knows a later one announces it.</summary>
        public long RosterVersion { get; init; }
    }

    /// <summary>
    /// Nominates uninitialized storage for a new cluster: the first phase of bootstrap (rule R15). It names the storage, so that a
    /// duplicate does not affect storage that has replaced it.
    /// </summary>
    public sealed record Nominate(Epoch Epoch, StoreId Storage, ClusterId Cluster) : Message(Epoch);

    /// <summary>Makes nominated storage a voter: the second phase of bootstrap (rule R15).</summary>
    /// <param name="Epoch">The sender's epoch.</param>
    /// <param name="Storage">The storage to promote.</param>
    /// <param name="Cluster">The cluster.</param>
    /// <param name="Proven">
    /// Whether the cluster already has a voter, so that no other cluster can be bootstrapped. If not, the storage must still be nominated
    /// for this cluster.
    /// </param>
    public sealed record Promote(Epoch Epoch, StoreId Storage, ClusterId Cluster, bool Proven) : Message(Epoch);

    /// <summary>Requests a promise to reject leaders of older epochs (rule R1).</summary>
    public sealed record Prepare(Epoch Epoch, ClusterId Cluster, ulong Configuration) : Message(Epoch);

    /// <summary>Notifies storage that was restored from an old copy that other storage has replaced it (rule R12, hazard H33).</summary>
    /// <param name="Epoch">The sender's epoch.</param>
    /// <param name="Storage">The storage that promised.</param>
    /// <param name="Known">The storage of this ordinal according to a committed barrier.</param>
    public sealed record Replaced(Epoch Epoch, StoreId Storage, StoreId Known) : Message(Epoch);

    // Leader to replica: replication.

    /// <summary>Appends entries after <see cref="Previous"/>, and commits up to <see cref="Commit"/> (rule R4).</summary>
    public sealed record Replicate(Epoch Epoch, LogPosition Previous, ImmutableArray<Entry> Entries, LogIndex Commit) : Message(Epoch);

    /// <summary>Announces the commit index.</summary>
    public sealed record Advance(Epoch Epoch, LogIndex Commit) : Message(Epoch);

    /// <summary>Asserts leadership and may grant a lease (rule R6).</summary>
    /// <param name="Epoch">The sender's epoch.</param>
    /// <param name="Sequence">The heartbeat's number, consecutive from 1 in each epoch.</param>
    /// <param name="Commit">The commit index.</param>
    /// <param name="Grant">A lease that starts when the replica saw the named heartbeat; default for none.</param>
    /// <param name="Cluster">The cluster id (rule R17).</param>
    /// <param name="Configuration">The configuration hash (rule R17).</param>
    /// <param name="DiskFull">Whether fewer than a majority of disks have free space (rule R19).</param>
    /// <param name="Time">Cluster time, in Unix microseconds (rule R14).</param>
    /// <param name="Peers">The leader's view of all replicas.</param>
    public sealed record Heartbeat(
        Epoch Epoch, ulong Sequence, LogIndex Commit, LeaseGrant Grant, ClusterId Cluster, ulong Configuration, bool DiskFull,
        long Time, ImmutableArray<PeerStatus> Peers) : Message(Epoch)
    {
        /// <summary>The comparison of checksums (rule R25); null from a build that has none.</summary>
        public ChecksumRound? Checksums { get; init; }

        /// <summary>The smallest memory limit for one command that any server has reported (rule R27); 0 if there is none.</summary>
        public long CommandMemoryBytesMax { get; init; }

        /// <summary>Whether a majority has responded within the lease duration; null from a build that has no rosters.</summary>
        public bool? HasQuorum { get; init; }

        /// <summary>Whether the leader lacks a majority of replicas that respond and whose disks work (rule R29).</summary>
        public bool IsStalled { get; init; }

        /// <summary>Whether the leader runs on another server than the cluster singleton (rule R29).</summary>
        public bool IsStandby { get; init; }

        /// <summary>The primary (rule R33); null below feature level 6, where the leader's server is the primary.</summary>
        public PrimaryChoice? Primary { get; init; }

        /// <summary>Whether the leader gives a store its first feature level without waiting for all servers (rule R22).</summary>
        public bool SetsFirstLevel { get; init; }

        /// <summary>How far cluster time is ahead of the wall clocks of a majority, in microseconds (rule R14); never negative.</summary>
        public long ClockLead { get; init; }
    }

    /// <summary>Orders the replica to drop its lease and its anchors, and to reply with <see cref="Revoked"/> (rule R10).</summary>
    public sealed record Revoke(Epoch Epoch, long Revocation) : Message(Epoch);

    /// <summary>
    /// Announces that the leader stops. The replica drops its lease, accepts no other in this epoch, and passes the message on to its own
    /// standby (rule R16).
    /// </summary>
    public sealed record StandDown(Epoch Epoch) : Message(Epoch);

    /// <summary>Requests entries on behalf of a replica that lacks them.</summary>
    /// <param name="Epoch">The sender's epoch.</param>
    /// <param name="For">The replica that needs the entries.</param>
    /// <param name="After">The last entry that it has.</param>
    /// <param name="UpTo">The last entry at which the receiver's log is known to match the leader's. Later entries may be stale.</param>
    /// <param name="BytesMax">The most bytes of entries to return, unless a single entry is larger.</param>
    public sealed record Fetch(Epoch Epoch, ReplicaId For, LogIndex After, LogIndex UpTo, int BytesMax) : Message(Epoch);

    /// <summary>Orders a snapshot for a replica that is uninitialized, or whose log ends before the receiver's begins.</summary>
    /// <param name="Epoch">The sender's epoch.</param>
    /// <param name="To">The replica that needs the snapshot.</param>
    /// <param name="Transfer">The number of the transfer within the epoch.</param>
    /// <param name="Seed">The uninitialized storage that the snapshot makes a voter (rule R12); none if the target is a voter.</param>
    public sealed record SendSnapshot(Epoch Epoch, ReplicaId To, long Transfer, StoreId Seed) : Message(Epoch);

    /// <summary>
    /// Replies to <see cref="ReadIndex"/>: when request <see cref="Id"/> arrived, no entry after <see cref="Index"/> was visible anywhere
    /// (rule R8).
    /// </summary>
    public sealed record ReadIndexed(Epoch Epoch, long Id, LogIndex Index) : Message(Epoch);

    // Replica to leader.

    /// <summary>Replies to <see cref="Inspect"/>.</summary>
    /// <param name="Epoch">The epoch of the request.</param>
    /// <param name="Mode">Whether the storage votes.</param>
    /// <param name="Storage">The storage's id.</param>
    /// <param name="Cluster">The storage's cluster or, while it is uninitialized, its nomination.</param>
    /// <param name="HasActiveLeader">Whether the replica is led (rule R29).</param>
    public sealed record Inspected(Epoch Epoch, StoreMode Mode, StoreId Storage, ClusterId Cluster, bool HasActiveLeader) : Message(Epoch)
    {
        /// <summary>The details for a standby; the default from a build that has no standbys.</summary>
        public ElectionStatus Election { get; init; }

        /// <summary>Whether uninitialized storage does not consent to a bootstrap now (rule R15).</summary>
        public bool DeclinesBootstrap { get; init; }
    }

    /// <summary>Confirms that the storage's nomination for the cluster is durable.</summary>
    public sealed record Nominated(Epoch Epoch, StoreId Storage, ClusterId Cluster) : Message(Epoch);

    /// <summary>Confirms that the storage is durably a voter of the cluster.</summary>
    public sealed record Promoted(Epoch Epoch, StoreId Storage, ClusterId Cluster) : Message(Epoch);

    /// <summary>Confirms a durable promise, and reports the end of the log (rule R1).</summary>
    /// <param name="Epoch">The promised epoch.</param>
    /// <param name="Storage">The storage that promises.</param>
    /// <param name="Last">The epoch and index of the last entry.</param>
    /// <param name="LastTimestamp">The timestamp of the last entry, which is a lower bound for the next one.</param>
    /// <param name="SinceAck">The time since the replica last acknowledged any heartbeat, or since it started.</param>
    /// <param name="Registry">The storage of each ordinal according to the newest barrier in the log.</param>
    /// <param name="Clocks">The replica's current clocks (rule R14).</param>
    /// <param name="Levels">The replica's feature levels (rule R22).</param>
    public sealed record Promised(
        Epoch Epoch, StoreId Storage, LogPosition Last, long LastTimestamp, TimeSpan SinceAck, StoreRegistry Registry, ClockReading Clocks,
        FeatureLevels Levels) : Message(Epoch);

    /// <summary>Replies to a repeated <see cref="Prepare"/> that the promise is still waiting for the disk.</summary>
    public sealed record PromiseDelayed(Epoch Epoch, TimeSpan DiskWait) : Message(Epoch);

    /// <summary>Rejects a message because the replica has promised a later epoch.</summary>
    public sealed record Refused(Epoch Epoch, Epoch Later) : Message(Epoch);

    /// <summary>Reports that the storage is uninitialized, so it promises and acknowledges nothing (rule R12).</summary>
    public sealed record Uninitialized(Epoch Epoch, StoreId Storage, ClusterId Nomination) : Message(Epoch);

    /// <summary>Rejects a leader with a different configuration or cluster id (rule R17).</summary>
    public sealed record Misconfigured(Epoch Epoch, ClusterId Cluster, ulong Configuration) : Message(Epoch);

    /// <summary>Reports how far the replica's log matches the leader's.</summary>
    /// <param name="Epoch">The leader's epoch.</param>
    /// <param name="Match">The last matching entry that is durable.</param>
    /// <param name="Received">The last matching entry in memory; at least <see cref="Match"/>.</param>
    /// <param name="Incarnation">The incarnation that <see cref="Received"/> refers to.</param>
    public sealed record Acknowledged(Epoch Epoch, LogIndex Match, LogIndex Received, long Incarnation) : Message(Epoch);

    /// <summary>
    /// Reports that the log does not match at <see cref="Previous"/>. The leader retries after the earlier index <see cref="Hint"/>.
    /// </summary>
    public sealed record Diverged(Epoch Epoch, LogIndex Previous, LogIndex Hint) : Message(Epoch);

    /// <summary>Acknowledges a heartbeat (rule R6).</summary>
    /// <param name="Epoch">The leader's epoch.</param>
    /// <param name="Sequence">The heartbeat's number.</param>
    /// <param name="Match">As in <see cref="Acknowledged"/>.</param>
    /// <param name="Received">As in <see cref="Acknowledged"/>.</param>
    /// <param name="Incarnation">The incarnation that saw the heartbeat.</param>
    /// <param name="DiskFull">Whether the replica is short of disk space (rule R19).</param>
    /// <param name="Clock">The replica's wall clock, in Unix microseconds (rule R14).</param>
    /// <param name="Levels">The replica's feature levels (rule R22).</param>
    public sealed record HeartbeatAcknowledged(
        Epoch Epoch, ulong Sequence, LogIndex Match, LogIndex Received, long Incarnation, bool DiskFull, long Clock, FeatureLevels Levels)
        : Message(Epoch)
    {
        /// <summary>The reply to <see cref="Heartbeat.Checksums"/>; null if either side's build has no checksums.</summary>
        public ChecksumReport? Checksum { get; init; }

        /// <summary>This server's memory limit for one command (rule R27); 0 from a build that has none.</summary>
        public long CommandMemoryBytesMax { get; init; }

        /// <summary>The replica's own report; the default from a build that sends none.</summary>
        public ReplicaHealth Health { get; init; }

        /// <summary>The last primary that the replica has heard of in any epoch (rule R33); null if there is none.</summary>
        public PrimaryChoice? Primary { get; init; }

        /// <summary>Whether the server sends its clients away because it is about to stop (rule R33).</summary>
        public bool IsDraining { get; init; }

        /// <summary>
        /// Whether the replica has applied the barrier of this epoch, and no entry has raised the feature level (rule R22). An initial
        /// level in <see cref="Levels"/> does not show that, because a restarted replica has it until it replays its log.
        /// </summary>
        public bool AwaitsFirstLevel { get; init; }

        /// <summary>How far the replica's cluster time is ahead of <see cref="Clock"/>, in microseconds (rule R14).</summary>
        public long ClockLead { get; init; }
    }

    /// <summary>
    /// Declines a lease because the state is diverged or far behind the log. The lease would serve no read, and would make every write wait
    /// for this replica (rule R6).
    /// </summary>
    public sealed record DeclineLease(Epoch Epoch) : Message(Epoch);

    /// <summary>A message that the leader passes on to its <see cref="ILeaderStore"/>.</summary>
    public abstract record StoreReport(Epoch Epoch) : Message(Epoch);

    /// <summary>Confirms that the replica holds no lease (rule R10).</summary>
    public sealed record Revoked(Epoch Epoch, long Revocation) : Message(Epoch);

    /// <summary>Announces that the replica stops and has dropped its lease (rule R16).</summary>
    public sealed record Leave(Epoch Epoch, long Incarnation) : Message(Epoch);

    /// <summary>Replies to <see cref="Fetch"/> with the entries after <see cref="Previous"/>.</summary>
    public sealed record Fetched(Epoch Epoch, ReplicaId For, LogPosition Previous, ImmutableArray<Entry> Entries) : Message(Epoch);

    /// <summary>Replies to <see cref="Fetch"/> that the log no longer has the entries, so a snapshot is needed.</summary>
    public sealed record FetchMissed(Epoch Epoch, ReplicaId For, LogIndex After) : Message(Epoch);

    /// <summary>Forwards client requests (rule R9).</summary>
    /// <param name="Epoch">The leader's epoch.</param>
    /// <param name="Requests">The requests, encoded by <c>RequestCodec</c>.</param>
    /// <param name="SkipDeduplication">
    /// Whether to log even requests that the leader has already seen, because their origin missed the results.
    /// </param>
    public sealed record Forward(Epoch Epoch, ReadOnlyMemory<byte> Requests, bool SkipDeduplication) : Message(Epoch);

    /// <summary>Requests an index that covers every entry that is visible now (rule R8).</summary>
    /// <param name="Epoch">The leader's epoch.</param>
    /// <param name="Id">An id that is unique among this server's requests, across incarnations.</param>
    public sealed record ReadIndex(Epoch Epoch, long Id) : Message(Epoch);

    /// <summary>Requests the commit index, because a read is waiting for it.</summary>
    public sealed record RequestCommit(Epoch Epoch) : Message(Epoch);

    /// <summary>Requests a change of the servers (M4). There is no reply; the requester sees the roster change.</summary>
    public sealed record ChangeRoster(Epoch Epoch, MembershipChange Change) : Message(Epoch);

    // Leader to leader.

    /// <summary>Asks a standby leader to hand over to the sender, which is the singleton (rule R30).</summary>
    /// <param name="Epoch">The standby's epoch.</param>
    /// <param name="Answering">The servers that answer the sender.</param>
    public sealed record RequestHandOver(Epoch Epoch, ReplicaSet Answering) : Message(Epoch);

    /// <summary>Allows the receiver to succeed the leader of this epoch without a pre-vote (rule R30).</summary>
    public sealed record HandOver(Epoch Epoch) : Message(Epoch);

    // Replica to replica.

    /// <summary>
    /// Tells whichever server has a silent member's address and ordinal that this cluster lists it (R15). It has no epoch.
    /// </summary>
    /// <param name="Epoch">Not used.</param>
    /// <param name="Claimant">See <see cref="Claim.Claimant"/>.</param>
    /// <param name="Cluster">The sender's cluster.</param>
    /// <param name="IsProven">See <see cref="Claim.IsProven"/>.</param>
    /// <param name="Configuration">The hash with which the sender identifies its configuration (R17).</param>
    /// <param name="IsConfirmed">Whether the sender's own store is confirmed.</param>
    public sealed record ClaimMember(Epoch Epoch, string Claimant, ClusterId Cluster, bool IsProven, ulong Configuration, bool IsConfirmed)
        : Message(Epoch);

    /// <summary>Tells a server that has missed a change the committed roster (M10). It belongs to no epoch.</summary>
    public sealed record AnnounceRoster(Epoch Epoch, ClusterId Cluster, Roster Roster) : Message(Epoch);

    /// <summary>The sender's state has diverged (rule R25). It requests a snapshot that includes <paramref name="AtLeast"/>.</summary>
    public sealed record RequestSnapshot(Epoch Epoch, LogIndex AtLeast) : Message(Epoch);

    /// <summary>One chunk of a snapshot.</summary>
    /// <param name="Epoch">The epoch of the transfer.</param>
    /// <param name="Transfer">The number of the transfer.</param>
    /// <param name="Position">The last position that the snapshot covers.</param>
    /// <param name="Length">The size of the whole snapshot in bytes.</param>
    /// <param name="Offset">The offset of this chunk.</param>
    /// <param name="Bytes">The chunk.</param>
    /// <param name="Seed">The uninitialized storage that the snapshot makes a voter; none if the receiver is a voter.</param>
    /// <param name="Cluster">The cluster id.</param>
    public sealed record SnapshotChunk(
        Epoch Epoch, long Transfer, LogPosition Position, long Length, long Offset, ReadOnlyMemory<byte> Bytes, StoreId Seed,
        ClusterId Cluster) : Message(Epoch);

    /// <summary>
    /// Acknowledges the first <see cref="Offset"/> bytes of a snapshot. <see cref="Done"/> means that the receiver needs no more of it.
    /// </summary>
    public sealed record SnapshotAcknowledged(Epoch Epoch, long Transfer, long Offset, bool Done) : Message(Epoch);
}

/// <summary>A lease, identified by a heartbeat that the holder saw (rule R6).</summary>
/// <param name="Sequence">The heartbeat at whose arrival the lease starts; 0 for no lease.</param>
/// <param name="Incarnation">
/// The incarnation that acknowledged the heartbeat. Without it, a duplicate heartbeat after a restart, followed by the delayed grant, would
/// start a lease that the leader considers expired.
/// </param>
internal readonly record struct LeaseGrant(ulong Sequence, long Incarnation);

/// <summary>A server's feature levels (rule R22).</summary>
/// <param name="Known">The highest level that its build supports.</param>
/// <param name="Agreed">The cluster's level, as of the entries that the server has applied.</param>
internal readonly record struct FeatureLevels(int Known, int Agreed);
