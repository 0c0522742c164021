namespace AkkaKv.Simulation.Model;

/// <summary>Variants of <see cref="RosterModel"/> that each break one rule. The search must find a violation in each of them.</summary>
internal enum RosterMutant
{
    /// <summary>The unmodified protocol.</summary>
    None = 0,

    /// <summary>M1: a joint epoch commits with a majority of the old voters.</summary>
    OldVotersCommit = 1,

    /// <summary>M1: a joint epoch commits with a majority of the new voters.</summary>
    NewVotersCommit = 2,

    /// <summary>M1: a takeover from a joint roster needs only a majority of the old voters.</summary>
    OldVotersPromise = 3,

    /// <summary>M1: a takeover from a joint roster needs only a majority of the new voters.</summary>
    NewVotersPromise = 4,

    /// <summary>M1: learners count for commits.</summary>
    LearnersCommit = 5,

    /// <summary>M1: learners count for takeovers.</summary>
    LearnersPromise = 6,

    /// <summary>M1: learners count as evidence for leases.</summary>
    LearnersConfirmLeases = 7,

    /// <summary>M1: learners confirm read indexes.</summary>
    LearnersConfirmReads = 8,

    /// <summary>M2: a takeover counts by the roster of the leader's own log.</summary>
    OwnRoster = 9,

    /// <summary>M3: a leader changes the roster although its previous barrier is not committed.</summary>
    ChangeOnUncommitted = 10,

    /// <summary>M3: a leader continues from its own previous roster although a rival has led since.</summary>
    StalePlan = 11,

    /// <summary>M4: the new voters replace the old ones without a joint roster.</summary>
    NoJointRoster = 12,

    /// <summary>M5: old voters that are leaving get leases in the joint epoch.</summary>
    LeasesForLeaving = 13,

    /// <summary>M5: members without a vote get leases.</summary>
    LeasesForLearners = 14,

    /// <summary>M5: the wait for leases ends when the new voters of the barrier have promised.</summary>
    WaitForNewVotersOnly = 15,

    /// <summary>M6: a leader waits only for its own leases although a rival has led since.</summary>
    OwnLeasesAfterRival = 16,

    /// <summary>M6: a leader waits only for its own leases although its previous barrier is not committed.</summary>
    OwnLeasesAfterUncommitted = 17,
}
