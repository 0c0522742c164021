namespace AkkaKv.Core;

/// <summary>The leader's view of one replica.</summary>
/// <param name="Id">The replica.</param>
/// <param name="Match">The index up to which the replica's disk matches the leader's log.</param>
/// <param name="LeaseGranted">True if the replica may hold a read lease.</param>
/// <param name="Reachable">True if the replica acknowledged a heartbeat within the lease duration.</param>
public readonly record struct PeerStatus(ReplicaId Id, LogIndex Match, bool LeaseGranted, bool Reachable)
{
    /// <summary>The leader's diagnosis. A leader of an earlier release reports only whether the replica is reachable.</summary>
    public PeerCondition Condition { get; init; } = Reachable ? PeerCondition.Healthy : PeerCondition.Unreachable;

    /// <summary>The smoothed time from the append of an entry until the replica reports it as durable; zero if unknown.</summary>
    public TimeSpan AckTime { get; init; }

    /// <summary>How long the replica's oldest outstanding log write has waited.</summary>
    public TimeSpan DiskWait { get; init; }

    /// <summary>For how long the replica has lacked an entry that another one has, as far as this server has seen.</summary>
    internal TimeSpan LagTime { get; init; }

    /// <summary>True if the replica serves clients. One that is slow or has a full disk still forwards writes and serves reads.</summary>
    internal bool IsServing => Reachable && Condition is PeerCondition.Healthy or PeerCondition.Slow or PeerCondition.DiskFull;
}

/// <summary>The leader's diagnosis of a replica.</summary>
public enum PeerCondition : byte
{
    /// <summary>The replica responds and keeps up.</summary>
    Healthy,

    /// <summary>No server hears the replica: it is down, frozen or isolated.</summary>
    Unreachable,

    /// <summary>The replica runs and some server hears it, but it does not answer the leader.</summary>
    CutOff,

    /// <summary>A write to the replica's log has been outstanding for longer than a lease.</summary>
    DiskStalled,

    /// <summary>The replica is short of disk space.</summary>
    DiskFull,

    /// <summary>The replica has delayed writes, so its read lease is suspended.</summary>
    Slow,

    /// <summary>The replica is far behind, and receives older entries or a snapshot.</summary>
    CatchingUp,

    /// <summary>The replica's storage is uninitialized, and must be filled before it votes.</summary>
    Uninitialized,
}
