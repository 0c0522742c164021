using AkkaKv.Faults.Tests.Clients;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>Tests <c>count-received = on</c>, with which a lease holder acknowledges entries before they reach its disk.</summary>
[Collection(nameof(Alone))]
public sealed class CountReceivedTests(ITestOutputHelper output)
{
    [HeavyFact]
    public async Task History_is_linearizable_when_lease_holders_acknowledge_before_fsync()
    {
        using var cluster = await FaultCluster.StartAsync(new FaultClusterOptions(Setting: "count-received = on"));
        var run = new FaultRun(cluster, seed: 8, clients: 4, output.WriteLine) { Pace = Pace.OfTests };
        await run.RunAsync(
            TimeSpan.FromMinutes(2), [ClusterFault.KillFollower, ClusterFault.KillLeader, ClusterFault.KillAll], faultsMax: 3);
        output.WriteLine(run.Report());
        Assert.Empty(run.Violations);
    }
}
