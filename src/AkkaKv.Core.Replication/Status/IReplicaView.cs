using AkkaKv.Core.State;

namespace AkkaKv.Core;

/// <summary>
/// The interface through which other components of a server access its replica. A replica that restarts in the same process has a new view,
/// so callers must not cache it.
/// </summary>
internal interface IReplicaView
{
    ILocalReads Reads { get; }

    /// <summary>The last published status, at most one heartbeat old.</summary>
    ReplicaStatus Status { get; }

    /// <summary>The longest current step of the threads that drive the replica. Only a host with threads has one.</summary>
    Stall Stall => default;

    /// <summary>The figures of the host's files. Each call measures them, without I/O.</summary>
    StorageStatus ReadStorage() => StorageStatus.None;

    /// <summary>
    /// The cluster time by which keys expire (rule R14). It is the same on all servers except for message latency. Its error hardly ever
    /// exceeds that of the majority's clocks, and it never depends on the local clock alone.
    /// </summary>
    long UnixMicroseconds { get; }

    /// <summary>The log on this server's disk.</summary>
    ILogView Log { get; }

    /// <summary>The feed of applied changes.</summary>
    ChangeFeed Changes { get; }

    /// <summary>The state, for approximate statistics from any thread. Only <see cref="Reads"/> is linearizable.</summary>
    KeyValueState State { get; }
}
