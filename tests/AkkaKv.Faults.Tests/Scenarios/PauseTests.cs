using AkkaKv.Faults.Tests.Clients;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

[Collection(ClusterGroup.Name)]
public sealed class PauseTests(ScenarioFixture fixture, ITestOutputHelper output) : ScenarioBase(fixture, output)
{
    [Fact]
    public Task Frozen_leader_resumes_without_a_stale_read_or_a_lost_write() => RunScenarioAsync(async () =>
    {
        var frozen = await Cluster.LeaderAsync();
        var others = Cluster.Others(frozen).ToList();
        var key = NewKey();
        await SetAsync(frozen, key, "old");
        frozen.Freeze();
        await SetAsync(others[0], key, "new");
        await AssertValueAsync(others[1], key, "new");

        // Send the read while the server is suspended, so that it is the first request handled after it resumes.
        using var client = Connect(frozen);
        var pendingRead = client.ExecuteAsync("GET", key);
        frozen.Thaw();
        var read = await pendingRead;
        Assert.True(!read.IsDone || read.Reply!.Text == "new", $"GET at the resumed server: {read}");

        await Cluster.WaitUntilReadyAsync();
        await AssertEverywhereAsync(key, "new");
        await SetAsync(frozen, key, "after");
        await AssertEverywhereAsync(key, "after");
    });

    [Fact]
    public Task Frozen_follower_does_not_block_writes_and_resumes_without_a_stale_read() => RunScenarioAsync(async () =>
    {
        var leader = await Cluster.LeaderAsync();
        var frozen = Cluster.Others(leader).First();
        var key = NewKey();
        await SetAsync(frozen, key, "old");
        frozen.Freeze();
        await SetAsync(leader, key, "new");
        using var client = Connect(frozen);
        var pendingRead = client.ExecuteAsync("GET", key);
        frozen.Thaw();
        var read = await pendingRead;
        Assert.True(!read.IsDone || read.Reply!.Text == "new", $"GET at the resumed server: {read}");
    });

    [HeavyFact]
    public Task Rolling_restart_fails_no_request_at_the_other_servers() => RunScenarioAsync(async () =>
    {
        await using var probe = new StallProbe(Cluster.Servers);
        foreach (var server in Cluster.Servers)
        {
            probe.Reset();
            Assert.Equal(0, await server.StopAsync(FaultCluster.Timeout));
            server.Start();
            await Cluster.WaitUntilReadyAsync();
            Assert.Equal(0, probe.Failures(Cluster.Others(server)));
        }
    });

    /// <summary>Without partitions the other faults are still checked, but the test then counts as skipped.</summary>
    [HeavyFact]
    public async Task History_is_linearizable_under_a_series_of_faults()
    {
        await RunScenarioAsync(RunSeriesAsync);
        Prerequisite.Require(ClusterFault.IsolateFollower.UnavailableReason(Cluster));
    }

    private async Task RunSeriesAsync()
    {
        List<ClusterFault> faults = [ClusterFault.KillLeader, ClusterFault.PauseLeader, ClusterFault.PauseFollower, ClusterFault.KillAll];
        if (Cluster.Network is not null)
            faults.Add(ClusterFault.IsolateFollower);

        var run = new FaultRun(Cluster, seed: 7, clients: 4, Output.WriteLine) { Pace = Pace.OfTests };
        await run.RunAsync(TimeSpan.FromMinutes(2), faults, faultsMax: faults.Count);
        Output.WriteLine(run.Report());
        Assert.Empty(run.Violations);
        Assert.True(run.Holds > 20, $"Only {run.Holds} locks were acquired, too few for a meaningful check.");
    }
}
