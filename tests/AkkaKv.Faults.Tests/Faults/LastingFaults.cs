using System.Diagnostics;
using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Faults;

/// <summary>The faults of disks and networks that last until the cluster is healed. Each leaves a healthy majority.</summary>
internal sealed class LastingFaults(FaultCluster cluster, Prng random)
{
    /// <summary>From a delay that only the lateness score notices to one that stalls every write (R10).</summary>
    private static readonly int[] SyncDelays = [10, 30, 50, 300];

    private static readonly int[] LossPercentages = [1, 5, 20];

    /// <summary>Several leases, so that the others have reacted to the first fault of a pair.</summary>
    private static readonly TimeSpan SecondFaultDelay = TimeSpan.FromSeconds(2);

    /// <summary>Begins a fault.</summary>
    /// <returns>The servers that the fault does not affect.</returns>
    public async Task<IReadOnlyList<ServerUnderTest>> BeginAsync(ClusterFault kind, ServerUnderTest victim, ServerUnderTest leader)
    {
        var others = cluster.Others(victim).ToList();
        switch (kind)
        {
            case ClusterFault.SlowLeaderDisk or ClusterFault.SlowFollowerDisk:
                victim.Disk.Delay(Choose(SyncDelays));
                break;
            case ClusterFault.HangLeaderDisk or ClusterFault.HangFollowerDisk:
                victim.Disk.Hang();
                break;
            case ClusterFault.HangAndPause:
                victim.Disk.Hang();
                await Task.Delay(SecondFaultDelay);
                victim.Freeze();
                await Task.Delay(SecondFaultDelay);
                victim.Thaw();
                break;
            case ClusterFault.HangSuccessorDisk:
                victim.Disk.Hang();
                await Task.Delay(SecondFaultDelay);
                await leader.StopCleanlyAsync();
                leader.Start();
                await leader.WaitUntilReadyAsync(FaultCluster.Timeout);
                others.Remove(leader);
                break;
            case ClusterFault.IsolateLeader or ClusterFault.IsolateFollower:
                cluster.Network!.Isolate(victim.Id);
                break;
            case ClusterFault.VanishLeader or ClusterFault.VanishFollower:
                cluster.Network!.Isolate(victim.Id);
                victim.Kill();
                break;
            case ClusterFault.CutPair or ClusterFault.CutLeaderFromFollower or ClusterFault.CutOneWay:
                var peer = Choose(others);
                cluster.Network!.Cut(victim.Id, peer.Id);
                if (kind != ClusterFault.CutOneWay)
                    cluster.Network.Cut(peer.Id, victim.Id);
                others.Remove(peer);
                break;
            case ClusterFault.BlockLeaderPort or ClusterFault.BlockFollowerPort:
                Block(victim, victim.Ports.Stream);
                break;
            case ClusterFault.BlockAllPorts:
                Block(victim, victim.Ports.Stream);
                Block(victim, victim.Ports.Cluster);
                break;
            case ClusterFault.LosePackets:
                LosePackets(victim, Choose(LossPercentages));
                break;
            default:
                throw new UnreachableException($"{kind} is not a lasting fault.");
        }

        return others;
    }

    private T Choose<T>(IReadOnlyList<T> candidates) => candidates[random.Next(candidates.Count)];

    private void Block(ServerUnderTest victim, int port)
    {
        foreach (var other in cluster.Others(victim))
            cluster.Filter!.Block(other.Id, victim.Id, port);
    }

    private void LosePackets(ServerUnderTest victim, int percent)
    {
        foreach (var other in cluster.Others(victim))
        {
            cluster.Filter!.Lose(other.Id, victim.Id, percent);
            cluster.Filter.Lose(victim.Id, other.Id, percent);
        }
    }
}
