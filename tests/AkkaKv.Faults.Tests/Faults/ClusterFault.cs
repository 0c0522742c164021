namespace AkkaKv.Faults.Tests.Faults;

/// <summary>The faults that can be injected into a running cluster.</summary>
internal enum ClusterFault
{
    /// <summary>Kills a follower with SIGKILL, and restarts it later.</summary>
    KillFollower,

    /// <summary>Kills the leader with SIGKILL, and restarts it later.</summary>
    KillLeader,

    /// <summary>Kills all servers at once with SIGKILL.</summary>
    KillAll,

    /// <summary>Suspends a follower for longer than its lease.</summary>
    PauseFollower,

    /// <summary>Suspends the leader for longer than the leases it granted. It resumes believing that it still leads.</summary>
    PauseLeader,

    /// <summary>Suspends a follower until the others remove it from the cluster.</summary>
    FreezeFollower,

    /// <summary>Suspends the leader until the others remove it from the cluster.</summary>
    FreezeLeader,

    /// <summary>Stops a server gracefully, and restarts it.</summary>
    Restart,

    /// <summary>Truncates a file of a stopped server.</summary>
    TruncateFile,

    /// <summary>Flips one bit in a file of a stopped server.</summary>
    FlipBit,

    /// <summary>Temporarily fills one server's disk. Requires small disks.</summary>
    FillDisk,

    /// <summary>Partitions the leader from the other servers. Clients still reach all servers. Requires network namespaces.</summary>
    IsolateLeader,

    /// <summary>Partitions a follower from the other servers. Requires network namespaces.</summary>
    IsolateFollower,

    /// <summary>Cuts the link between two servers, while the third reaches both. Requires network namespaces.</summary>
    CutPair,

    /// <summary>Cuts the link between two servers in one direction. Requires network namespaces.</summary>
    CutOneWay,
}
