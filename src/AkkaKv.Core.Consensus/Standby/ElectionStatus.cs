namespace AkkaKv.Core.Replication;

/// <summary>What a standby needs to know about a replica to decide on a takeover (rule R29).</summary>
/// <param name="Promised">The replica's promise. A new epoch must be later.</param>
/// <param name="TimeoutLeft">The time until the replica considers its leader lost, unless it hears from it.</param>
/// <param name="Eligibility">Whether the replica's server should lead.</param>
/// <param name="IsLeaderStandby">Whether its leader runs on another server than the cluster singleton.</param>
internal readonly record struct ElectionStatus(Epoch Promised, TimeSpan TimeoutLeft, Eligibility Eligibility, bool IsLeaderStandby)
{
    /// <summary>The newest roster that the replica knows; null in a reply from another server.</summary>
    public Roster? Roster { get; init; }

    /// <summary>The version of the newest roster that the replica knows to be committed.</summary>
    public long CommittedVersion { get; init; }

    /// <summary>See <see cref="RosterView.LacksRoster"/>.</summary>
    public bool LacksRoster { get; init; }
}

/// <summary>How suitable a server is to run the leader.</summary>
internal enum Eligibility : byte
{
    /// <summary>The server is shutting down. It votes, but does not lead.</summary>
    Leaving,

    /// <summary>The server is short of disk space, or its state is diverged or still loading. It leads only if no other does.</summary>
    Impaired,

    /// <summary>The server may replace a lost leader.</summary>
    Eligible,

    /// <summary>The server also keeps up with a working leader, which may hand over to it.</summary>
    Healthy,
}
