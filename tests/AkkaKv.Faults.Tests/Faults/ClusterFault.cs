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

    /// <summary>Suspends a follower for several seconds.</summary>
    FreezeFollower,

    /// <summary>Suspends the leader for several seconds.</summary>
    FreezeLeader,

    /// <summary>Suspends a server for longer than <c>down-after</c>, so that the others remove it from the Akka.NET cluster.</summary>
    FreezeUntilDowned,

    /// <summary>Suspends a server again and again, for less than its lease.</summary>
    Stutter,

    /// <summary>Stops a server gracefully, and restarts it.</summary>
    Restart,

    /// <summary>Truncates a file of a stopped server.</summary>
    TruncateFile,

    /// <summary>Flips one bit in a file of a stopped server.</summary>
    FlipBit,

    /// <summary>Temporarily fills one server's disk. Requires small disks.</summary>
    FillDisk,

    /// <summary>Delays every fsync of the leader.</summary>
    SlowLeaderDisk,

    /// <summary>Delays every fsync of a follower.</summary>
    SlowFollowerDisk,

    /// <summary>Blocks every fsync of the leader.</summary>
    HangLeaderDisk,

    /// <summary>Blocks every fsync of a follower.</summary>
    HangFollowerDisk,

    /// <summary>Blocks every fsync of the server that the singleton moves to next, and then restarts the leader.</summary>
    HangSuccessorDisk,

    /// <summary>Blocks every fsync of the leader, and then suspends it, so that it needs a new promise from its own disk.</summary>
    HangAndPause,

    /// <summary>Partitions the leader from the other servers. Clients still reach all servers. Requires network namespaces.</summary>
    IsolateLeader,

    /// <summary>Partitions a follower from the other servers. Requires network namespaces.</summary>
    IsolateFollower,

    /// <summary>Cuts the link between two servers, while the third reaches both. Requires network namespaces.</summary>
    CutPair,

    /// <summary>Cuts the link between two servers in one direction. Requires network namespaces.</summary>
    CutOneWay,

    /// <summary>Cuts the link between the leader and one follower. Requires network namespaces.</summary>
    CutLeaderFromFollower,

    /// <summary>Kills the leader so that the others receive nothing, not even a TCP reset. Requires network namespaces.</summary>
    VanishLeader,

    /// <summary>Kills a follower in the same way. Requires network namespaces.</summary>
    VanishFollower,

    /// <summary>Blocks the leader's stream port, while Akka.NET still reaches it. Requires a packet filter.</summary>
    BlockLeaderPort,

    /// <summary>Blocks a follower's stream port, while Akka.NET still reaches it. Requires a packet filter.</summary>
    BlockFollowerPort,

    /// <summary>Blocks a server's stream and cluster ports. It can still connect to the others. Requires a packet filter.</summary>
    BlockAllPorts,

    /// <summary>Drops some of the packets between a server and the others. Requires a packet filter.</summary>
    LosePackets,
}
