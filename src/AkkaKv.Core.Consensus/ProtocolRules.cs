using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The decisions on which safety and progress depend, one method each. The simulation overrides them one at a time to prove that its
/// checkers detect the violation. The product overrides none.
/// </summary>
internal abstract class ProtocolRules
{
    // Replica rules.

    /// <summary>R12: uninitialized storage may have lost promises or entries, so it must not vote.</summary>
    public virtual bool MayVote(StoreMode mode) => mode == StoreMode.Voter;

    /// <summary>R1, R4: a promise or an acknowledgement is sent only when what it reports is durable.</summary>
    public virtual bool IsDurable(long ticket, long persisted) => ticket <= persisted;

    /// <summary>R4: the buffer of an entry is not reused before the disk has written it.</summary>
    public virtual bool RetainsUnwrittenEntries => true;

    /// <summary>
    /// R1: a promise reports the time since the last acknowledged heartbeat. A restart forgets that, so it counts as one.
    /// </summary>
    public virtual TimeSpan SinceAck(Instant now, Instant lastAck) => now - lastAck;

    /// <summary>R4, R6: a commit index applies only as far as this log is known to match the leader's.</summary>
    public virtual LogIndex CommitUpTo(LogIndex announced, LogIndex verified) => LogIndex.Min(announced, verified);

    /// <summary>R4, R11: an unloaded entry may be uncommitted, and is replaced like any other.</summary>
    public virtual bool MayTruncate(bool isUnloaded) => true;

    /// <summary>R11: entries that cannot be applied yet do not accumulate in memory.</summary>
    public virtual bool UnloadsBacklog => true;

    /// <summary>R11: entries do not accumulate in memory while the disk stalls.</summary>
    public virtual bool LimitsUnwrittenEntries => true;

    /// <summary>R1: a promise to a new leader ends the lease of the old one at once.</summary>
    public virtual bool PromiseEndsLease => true;

    /// <summary>
    /// R6: only the first arrival of a heartbeat is an anchor. A duplicate would start the lease later than the leader assumes.
    /// </summary>
    public virtual bool IsNewHeartbeat(ulong sequence, ulong highestSeen) => highestSeen < sequence;

    /// <summary>R6: a grant is valid only for the incarnation that saw the heartbeat.</summary>
    public virtual bool IsOwnGrant(LeaseGrant grant, long incarnation) => grant.Incarnation == incarnation;

    /// <summary>R6: a lease begins when its heartbeat was seen, not when the grant arrives.</summary>
    public virtual Instant LeaseStart(Instant anchor, Instant now) => anchor;

    /// <summary>R10: a grant that is still in flight must not revive a revoked lease.</summary>
    public virtual bool RevokeForgetsAnchors => true;

    /// <summary>R22: a replica serves no client before the first feature level, if its leader is going to set that.</summary>
    public virtual bool ServesAt(int level, bool leaderSetsFirstLevel) => level > FeatureLevel.Initial || !leaderSetsFirstLevel;

    /// <summary>R19: a stalled snapshot transfer ends. Otherwise a server that never returns would keep disk space in use.</summary>
    public virtual bool EndsTransfer(bool isStalledOrSuperseded) => isStalledOrSuperseded;

    /// <summary>R29: a recent promise counts as being led. Otherwise a new leader is deposed before its first heartbeat.</summary>
    public virtual bool PromiseCountsAsLeader => true;

    /// <summary>R15: an empty store in place of discarded data would have neither its keys nor its passwords.</summary>
    public virtual bool RemembersDiscardedData => true;

    /// <summary>R15: a server whose peers may all be unreachable is safe only if it waits for an operator.</summary>
    public virtual bool BootstrapsWithoutInit(BootstrapMode mode) => mode == BootstrapMode.Automatic;

    /// <summary>R15: the permission of <c>init</c> ends with that subcommand. Later, the server's peers may have lost their data.</summary>
    public virtual bool IsPermitted(Instant now, Instant permittedUntil) => now < permittedUntil;

    /// <summary>R15: an empty server gives the members of an existing store the time to reach it.</summary>
    public virtual bool HasListened(Instant now, Instant listensUntil) => listensUntil <= now;

    /// <summary>R15: any claim keeps an empty server from bootstrapping, because waiting loses nothing.</summary>
    public virtual bool PreventsBootstrap(Claim? claim) => claim is not null;

    /// <summary>R15: a member of an existing cluster claims a server also if their ordinals happen to match.</summary>
    public virtual bool HeedsAcceptedStreams => true;

    /// <summary>R15: a restart does not prove an address that may be a typing error.</summary>
    public virtual bool RemembersProof => true;

    /// <summary>R15: just after a move, a leader reports the health of a member at its previous address.</summary>
    public virtual bool TrustsReport(Instant now, Instant countsFrom) => countsFrom <= now;

    /// <summary>R15: a server that has been down may list an address that has since been given to another store.</summary>
    public virtual bool TrustsRoster(Instant now, Instant trustedFrom) => trustedFrom <= now;

    /// <summary>R15: another cluster's claim stops a store only if that store may be an accident, and the claim cannot be one.</summary>
    public virtual bool Yields(StoreOrigin origin, Claim claim) => !origin.IsConfirmed && claim.IsProven && claim.Cluster != ClusterId.None;

    /// <summary>M9: see <see cref="RosterView.LacksRoster"/>.</summary>
    public virtual bool AcceptsSnapshot(bool lacksRoster) => !lacksRoster;

    // Leader rules.

    /// <summary>R22: only the first feature level is raised without a silent server, because the store serves nobody until then.</summary>
    public virtual bool RaisesLevelWithoutAll(bool isFirstLevel) => isFirstLevel;

    /// <summary>R3: the better log is the one whose last entry has the later epoch; with equal epochs, the longer one.</summary>
    public virtual bool IsBetter(Message.Promised candidate, Message.Promised best) => !best.Last.IsAtLeast(candidate.Last);

    /// <summary>R3: returns the time on the leader's clock by which the leases of older epochs have expired.</summary>
    public virtual Instant LeasesEnd(Instant received, TimeSpan sinceAck, TimeSpan wait) => received - sinceAck + wait;

    /// <summary>
    /// R3: when all replicas have promised, no lease of an older epoch remains. Storage that was known to be uninitialized before the epoch
    /// (R12) holds none.
    /// </summary>
    public virtual bool AllPromised(int promisedOrUninitialized, int replicas) => promisedOrUninitialized == replicas;

    /// <summary>R14: entries carry cluster time, so that no single wall clock decides what expires.</summary>
    public virtual long TimestampOf(long time, long wall) => time;

    /// <summary>R14: cluster time cannot go back, so it does not follow clocks that may be corrected in a moment.</summary>
    public virtual TimeSpan DelayOfClockStep(TimeSpan configured) => configured;

    /// <summary>
    /// R14: a promise that arrives after the deadline of its takeover does not count. After a pause the leader gets its queued messages
    /// before its timers, and their clock readings are as old as the pause.
    /// </summary>
    public virtual bool IsPromiseLate(Instant now, Instant deadline) => deadline <= now;

    /// <summary>
    /// R5: entries of older epochs commit only through a later entry of this epoch, never by counting replicas (Raft, 5.4.2).
    /// </summary>
    public virtual bool MayCount(LogIndex index, LogIndex barrier) => barrier <= index;

    /// <summary>R5: a replica that may hold a lease must have the entry.</summary>
    public virtual bool HolderAgrees(LogIndex index, LogIndex held, Instant now, Instant until) => index <= held || until <= now;

    /// <summary>R6: a majority must have acknowledged a heartbeat that was sent after the holder's acknowledgement arrived.</summary>
    public virtual bool HasEvidence(ulong acknowledgedByMajority, ulong sentWhenAcknowledged) =>
        sentWhenAcknowledged < acknowledgedByMajority;

    /// <summary>R6: a replica gets a lease only if it has every visible entry.</summary>
    public virtual bool IsCaughtUp(LogIndex held, LogIndex commit, LogIndex barrier) => commit <= held && barrier <= commit;

    /// <summary>R6: the leader assumes a lease until W after the acknowledgement, which is later than the holder's anchor.</summary>
    public virtual Instant AssumeLeaseUntil(Instant acknowledged, TimeSpan wait) => acknowledged + wait;

    /// <summary>R8: before its barrier is committed, a leader does not know what is visible.</summary>
    public virtual bool KnowsCommit(LogIndex commit, LogIndex barrier) => barrier <= commit;

    /// <summary>R8: only a heartbeat sent after the request arrived proves that no other leader had taken over by then.</summary>
    public virtual ulong ConfirmingSequence(ulong lastSent) => lastSent + 1;

    /// <summary>
    /// R12: uninitialized storage is seeded only in an epoch that every other replica promised after it was known to be uninitialized.
    /// </summary>
    public virtual bool MaySeed(bool knownUninitializedBefore, int promised, int uninitialized, int replicas) =>
        knownUninitializedBefore && promised + uninitialized == replicas;

    /// <summary>M1: a majority is one of the old and one of the new voters. Other members never count.</summary>
    public virtual Quorum QuorumOf(Roster roster, QuorumPurpose purpose) => roster.Quorum;

    /// <summary>M2: a takeover counts by the roster of the best log, because its own may be stale.</summary>
    public virtual StoreRegistry TakeoverRegistry(StoreRegistry best, StoreRegistry own) => best;

    /// <summary>M3: a leader changes the roster only after it has committed a barrier with the present one.</summary>
    public virtual bool MayChangeRoster(bool isBarrierCommitted) => isBarrierCommitted;

    /// <summary>M3: a planned roster is void if another leader has written since, because that one may have changed the roster.</summary>
    public virtual bool ContinuesPlan(Epoch bestLog, Epoch previous) => bestLog == previous;

    /// <summary>M4: the voters change through a joint roster, because old and new majorities need not intersect.</summary>
    public virtual Roster AfterLearning(Roster joint) => joint;

    /// <summary>M5: only a new voter gets a lease. A later leader waits for no other member's promise.</summary>
    public virtual bool MayHoldLease(Roster roster, ReplicaId member) => roster.Quorum.New.Contains(member);

    /// <summary>M6: a leader knows all valid leases only if no other leader has written since its previous epoch.</summary>
    public virtual bool KnowsOldLeases(Epoch bestLog, Epoch previous) => bestLog == previous;

    /// <summary>M8: a barrier names the storage ids of voters only, so that an ordinal's next member does not inherit one.</summary>
    public virtual bool RecordsStorage(Roster roster, ReplicaId ordinal) => roster.Voters.Contains(ordinal);

    /// <summary>M9: a server that knows a logged roster knows that the cluster exists.</summary>
    public virtual bool MayBootstrap(Roster roster) => !roster.IsLogged;

    /// <summary>R25: a checksum counts as correct only if a majority of the voters reports it.</summary>
    public virtual bool IsChecksumAgreed(ReplicaSet votes, Quorum quorum) => quorum.IsMetBy(votes);

    /// <summary>Option R: what a replica has only in memory counts only for that incarnation.</summary>
    public virtual LogIndex Received(LogIndex known, long knownIncarnation, LogIndex reported, long incarnation)
    {
        if (incarnation < knownIncarnation) return known;
        return knownIncarnation < incarnation ? reported : LogIndex.Max(known, reported);
    }

    // Rules that keep one slow or distant server from delaying writes.

    /// <summary>
    /// R10: returns how long after the majority a replica may acknowledge an entry. That is as long as the majority took, which covers
    /// servers that share a disk or CPUs, but at least 2 ms; plus the transfer time.
    /// </summary>
    public virtual TimeSpan LatenessTolerated(TimeSpan majorityTime, long bytes) =>
        new TimeSpan(Math.Max(majorityTime.Ticks, 2 * TimeSpan.TicksPerMillisecond)) + ConsensusSettings.SlowestTransfer(bytes);

    /// <summary>R10: a suspended replica keeps up only if it has not been late, and is near enough to be on time.</summary>
    public virtual bool KeepsUp(bool wasLate, bool isTooDistant) => !wasLate && !isTooDistant;

    /// <summary>R10: a readmitted replica keeps the lateness that it has not made up for.</summary>
    public virtual TimeSpan ScoreAfterReadmission(TimeSpan belowLimit) => belowLimit;

    /// <summary>R33: a leader that could not hear the primary waits for it. Otherwise its own pause would move all clients.</summary>
    public virtual bool WaitsForPrimary(bool couldNotHear) => couldNotHear;

    /// <summary>R18: writes are throttled for a replica that is far behind only if that lets it catch up.</summary>
    public virtual bool ThrottlesFor(bool isGaining) => isGaining;

    /// <summary>R18: only the network's round trip widens the window. More entries would not make a slow disk faster.</summary>
    public virtual EntryWindow WindowFor(TimeSpan roundTrip) => EntryWindow.For(roundTrip);
}
