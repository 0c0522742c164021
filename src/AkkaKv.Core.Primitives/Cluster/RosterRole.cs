namespace AkkaKv.Core.Replication;

/// <summary>What a member of the cluster does.</summary>
public enum RosterRole
{
    /// <summary>The member counts towards majorities, and may lead.</summary>
    Voter = 1,

    /// <summary>The member is being filled, and becomes a voter once it keeps up.</summary>
    Learner,

    /// <summary>The member serves clients, but does not vote.</summary>
    ReadReplica,

    /// <summary>The member is being removed. It may still vote.</summary>
    Leaving,
}
