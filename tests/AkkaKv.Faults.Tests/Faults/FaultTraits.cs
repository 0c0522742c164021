using AkkaKv.Faults.Tests.Processes;
using static AkkaKv.Faults.Tests.Faults.ClusterFault;

namespace AkkaKv.Faults.Tests.Faults;

/// <summary>The server that a fault strikes.</summary>
internal enum VictimRole
{
    Any,
    Leader,
    Follower,

    /// <summary>The follower that has run longest. The singleton moves to it when the leader stops.</summary>
    Successor,
}

/// <summary>What each fault strikes, and what it needs from the machine.</summary>
internal static class FaultTraits
{
    public static VictimRole Victim(this ClusterFault kind) => kind switch
    {
        KillLeader or PauseLeader or FreezeLeader or IsolateLeader or VanishLeader or CutLeaderFromFollower or BlockLeaderPort
            or SlowLeaderDisk or HangLeaderDisk or HangAndPause => VictimRole.Leader,
        KillFollower or PauseFollower or FreezeFollower or IsolateFollower or VanishFollower or BlockFollowerPort
            or SlowFollowerDisk or HangFollowerDisk => VictimRole.Follower,
        HangSuccessorDisk => VictimRole.Successor,
        _ => VictimRole.Any,
    };

    /// <summary>Returns the reason why a fault cannot be injected into the cluster; null if it can.</summary>
    public static string? UnavailableReason(this ClusterFault kind, FaultCluster cluster) => kind switch
    {
        FillDisk when !cluster.HasSmallDisks => cluster.NoSmallDisksReason,
        IsolateLeader or IsolateFollower or VanishLeader or VanishFollower or CutPair or CutOneWay or CutLeaderFromFollower
            when cluster.Network is null => cluster.NoNetworkReason,
        BlockLeaderPort or BlockFollowerPort or BlockAllPorts or LosePackets when cluster.Filter is null => cluster.NoFilterReason,
        SlowLeaderDisk or SlowFollowerDisk or HangLeaderDisk or HangFollowerDisk or HangSuccessorDisk or HangAndPause =>
            SyncInterceptor.UnavailableReason,
        _ => null,
    };
}
