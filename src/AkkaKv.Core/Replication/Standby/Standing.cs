namespace AkkaKv.Core.Replication;

/// <summary>What a standby needs to know about a replica to decide on a takeover (rule R29).</summary>
/// <param name="Promised">The replica's promise. A new epoch must be later.</param>
/// <param name="LedFor">How much longer the replica counts as led without further messages.</param>
/// <param name="Fitness">Whether the replica's server should lead.</param>
/// <param name="IsLeaderStandby">Whether its leader runs on another server than the cluster singleton.</param>
internal readonly record struct Standing(Epoch Promised, TimeSpan LedFor, Fitness Fitness, bool IsLeaderStandby)
{
    /// <summary>The newest roster that the replica knows; null in a reply from another server.</summary>
    public Roster? Roster { get; init; }

    /// <summary>The version of the newest roster that the replica knows to be committed.</summary>
    public long CommittedVersion { get; init; }

    /// <summary>See <see cref="RosterView.LacksRoster"/>.</summary>
    public bool LacksRoster { get; init; }
}

/// <summary>How suitable a server is to run the leader.</summary>
internal enum Fitness : byte
{
    /// <summary>The server is shutting down. It votes, but does not lead.</summary>
    Leaving,

    /// <summary>The server is short of disk space, or its state is diverged or still loading. It leads only if no other does.</summary>
    Impaired,

    /// <summary>The server may replace a lost leader.</summary>
    Able,

    /// <summary>The server also keeps up with a working leader, which may hand over to it.</summary>
    Healthy,
}
