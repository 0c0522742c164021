namespace AkkaKv.Simulation.Model;

/// <summary>
/// Variants of the model that each differ from the protocol in one line. The search must find a violation in each of them. The numbers
/// match the table of mutants in docs/internals/hazards.md.
/// </summary>
internal enum ModelMutant
{
    /// <summary>The unmodified protocol.</summary>
    None = 0,

    /// <summary>R6: a lease counts from the receipt of the grant.</summary>
    LeaseFromGrant = 1,

    /// <summary>R6: a grant needs no acknowledgements of a majority.</summary>
    GrantWithoutEvidence = 2,

    /// <summary>R6: acknowledgements of the candidate's own heartbeat count as evidence.</summary>
    OldEvidence = 3,

    /// <summary>R3: a new leader does not wait for the leases of older ones.</summary>
    NoWait = 4,

    /// <summary>R5: an entry of an older epoch commits by counting copies.</summary>
    CommitOldEpoch = 5,

    /// <summary>R3: the best log is that of the newest promise.</summary>
    BestByPromise = 6,

    /// <summary>R3: the best log is the longest.</summary>
    BestByLength = 7,

    /// <summary>R5: a majority commits without waiting for lease holders.</summary>
    IgnoreHolders = 8,

    /// <summary>R4: a replica applies the leader's commit index to entries that it has not verified.</summary>
    CommitUnverified = 9,

    /// <summary>R6: a lease is granted to a replica that lacks committed entries.</summary>
    GrantWithoutCatchUp = 10,

    /// <summary>R6: the leader considers a lease expired one tick early.</summary>
    DropHolderEarly = 11,

    /// <summary>R11: a restarted replica reports that it has acknowledged no recent heartbeat.</summary>
    RestartForgetsAcks = 12,

    /// <summary>R7: a read ignores entries that are not committed yet.</summary>
    IgnorePending = 13,

    /// <summary>R1: a lease survives the promise to a newer leader.</summary>
    LeaseSurvivesPromise = 14,

    /// <summary>R5: an entry on a majority is announced as committed before all lease holders have it.</summary>
    ExposeEarly = 15,

    /// <summary>R12: a replica that lost its disk votes.</summary>
    UninitializedVotes = 16,

    /// <summary>R12: the epoch that readmits an uninitialized replica needs the promises of only a majority.</summary>
    RejoinByMajority = 17,

    /// <summary>R8: a read index is served before the barrier is committed.</summary>
    ReadBeforeBarrier = 18,

    /// <summary>R8: a read index is confirmed by acknowledgements of heartbeats sent before the read.</summary>
    ReadByOldAcks = 19,

    /// <summary>R1: a promise is not durable.</summary>
    VolatilePromise = 20,

    /// <summary>R11: a lease survives a restart. This is safe unless received entries count (option R).</summary>
    LeaseSurvivesRestart = 21,

    /// <summary>R4: an entry is acknowledged before it is durable.</summary>
    AckBeforeSync = 23,

    /// <summary>Option R: entries that an earlier incarnation received still count after a restart has lost them.</summary>
    StaleReceived = 24,

    /// <summary>R10: a revoke leaves the anchors, so that a late grant revives the lease.</summary>
    RevokeKeepsAnchors = 25,

    /// <summary>R6: a grant does not name the incarnation of the holder.</summary>
    GrantForAnyIncarnation = 26,

    /// <summary>R6: a repeated heartbeat moves its anchor.</summary>
    RepeatMovesAnchor = 27,

    /// <summary>R10: the reply to an earlier revoke counts after the holder was readmitted.</summary>
    StaleRevoked = 28,

    /// <summary>R10: a revoke forgets which heartbeats were received, so that a duplicate creates a new anchor.</summary>
    RevokeForgetsSeen = 29,
}
