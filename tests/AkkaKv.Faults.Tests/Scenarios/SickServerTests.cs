using AkkaKv.Faults.Tests.Clients;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>
/// One server is sick but keeps running. While the fault lasts, the clients of the healthy servers make progress without errors, and the
/// history of the clients of all servers is linearizable.
/// </summary>
[Collection(ClusterGroup.Name)]
public sealed class SickServerTests(ScenarioFixture fixture, ITestOutputHelper output) : ScenarioBase(fixture, output)
{
    /// <summary>The writes and reads that each healthy server must complete during the fault. They span several leases.</summary>
    private const int RequestsDuringFault = 60;

    [SkippableFact]
    public Task Leader_whose_disk_hangs_does_not_stop_the_others() =>
        RunAsync(ClusterFault.HangLeaderDisk, static victim => victim.Disk.HasDelayedSync);

    [SkippableFact]
    public Task Leader_whose_data_port_is_blocked_does_not_stop_the_others() =>
        RunAsync(ClusterFault.BlockLeaderPort, _ => Cluster.Filter!.HasDroppedPackets);

    [SkippableFact]
    public Task Vanished_leader_does_not_stop_the_others() => RunAsync(ClusterFault.VanishLeader, static victim => !victim.IsRunning);

    [HeavyFact]
    public Task Cluster_recovers_from_a_restart_of_its_leader_while_the_successors_disk_hangs() =>
        RunAsync(ClusterFault.HangSuccessorDisk, static victim => victim.Disk.HasDelayedSync);

    private Task RunAsync(ClusterFault kind, Func<ServerUnderTest, bool> hasTakenEffect) => RunScenarioAsync(kind, async () =>
    {
        var leader = await Cluster.LeaderAsync();
        var victim = kind.Victim() == VictimRole.Successor ? await ChooseSuccessorAsync(leader) : leader;
        await using var workload = new RegisterWorkload(Cluster.Servers.Endpoints(), NewKey(), clients: 3, seed: (int)kind);
        await using var probe = new StallProbe([.. Cluster.Others(victim)]);
        await probe.WaitForProgressAsync(Cluster.Others(victim), requests: 5);

        var healthy = await new LastingFaults(Cluster, new Prng(1)).BeginAsync(kind, victim, leader);
        if (kind == ClusterFault.HangSuccessorDisk)
        {
            // There was no healthy majority while the leader restarted.
            healthy = [.. Cluster.Others(victim)];
            await probe.WaitForProgressAsync(healthy, requests: 1);
            probe.Reset();
        }

        await Wait.UntilAsync(() => hasTakenEffect(victim), "the fault has an effect");
        await probe.WaitForProgressAsync(healthy, RequestsDuringFault);
        Output.WriteLine($"Longest stalls: {probe.Longest(healthy)}");
        Assert.Equal(0, probe.Failures(healthy));

        await Cluster.HealAsync();
        await AssertLinearizableAsync(workload);
    });

    /// <summary>Restarts one follower, which makes the other the next-oldest member, and returns that one.</summary>
    private async Task<ServerUnderTest> ChooseSuccessorAsync(ServerUnderTest leader)
    {
        var followers = Cluster.Others(leader).ToList();
        await followers[1].StopCleanlyAsync();
        await Cluster.HealAsync();
        return followers[0];
    }
}
