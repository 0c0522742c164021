using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

[Collection(ClusterGroup.Name)]
public sealed class ServerCrashTests(ScenarioFixture fixture, ITestOutputHelper output) : ScenarioBase(fixture, output)
{
    public static IEnumerable<object[]> SurvivorsAndRestarted => LongRun.Cases<object[]>([[1, 2], [2, 1]], repetitions: [[3, 1]]);

    /// <summary>Server 1 is the first seed node, so the others have to form the cluster without it.</summary>
    public static TheoryData<int> MissingServers => [.. LongRun.Cases([1], repetitions: [3])];

    [Fact]
    public Task Write_at_one_server_is_readable_at_the_others() => RunScenarioAsync(async () =>
    {
        foreach (var server in Cluster.Servers)
        {
            var key = NewKey();
            for (var i = 0; i < 20; i++)
            {
                await SetAsync(server, key, $"{i}");
                await AssertEverywhereAsync(key, $"{i}");
            }
        }
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task Cluster_serves_without_a_killed_server_which_later_catches_up(int id) => RunScenarioAsync(async () =>
    {
        var killed = Cluster.Servers[id - 1];
        var key = NewKey();
        await SetAsync(killed, key, "before");
        killed.Kill();
        foreach (var other in Cluster.Others(killed))
        {
            await SetAsync(other, key, $"during {other.Id}");
            foreach (var reader in Cluster.Others(killed))
                await AssertValueAsync(reader, key, $"during {other.Id}");
        }

        killed.Start();
        await Cluster.WaitUntilReadyAsync();
        await AssertValueAsync(killed, key, $"during {Cluster.Others(killed).Last().Id}");
        await SetAsync(killed, key, "after");
        await AssertEverywhereAsync(key, "after");
    });

    [Fact]
    public Task Killing_all_servers_under_load_loses_no_acknowledged_write() => RunScenarioAsync(async () =>
    {
        await using var workload = new RegisterWorkload(Cluster.Servers.Endpoints(), NewKey(), clients: 6, seed: 3);
        await UntilDoneAsync(workload, 500);
        foreach (var server in Cluster.Servers)
            server.Kill();
        await Cluster.HealAsync();
        await UntilDoneAsync(workload, workload.Done + 100);
        await AssertLinearizableAsync(workload);
    });

    /// <summary>Any two running servers are a majority, whether they survived or were restarted.</summary>
    [HeavyTheory]
    [MemberData(nameof(SurvivorsAndRestarted))]
    public Task Cluster_recovers_when_one_of_two_killed_servers_restarts(int survivor, int restarted) => RunScenarioAsync(async () =>
    {
        var alive = Cluster.Servers[survivor - 1];
        var returning = Cluster.Servers[restarted - 1];
        var key = NewKey();
        await SetAsync(alive, key, "before");
        foreach (var server in Cluster.Others(alive))
            server.Kill();
        await Wait.UntilAsync(async () => !await alive.IsReadyAsync());

        returning.Start();
        await Task.WhenAll(alive.WaitUntilReadyAsync(FaultCluster.Timeout), returning.WaitUntilReadyAsync(FaultCluster.Timeout));
        await AssertValueAsync(returning, key, "before");
        await SetAsync(returning, key, "after");
        await AssertValueAsync(alive, key, "after");

        await Cluster.HealAsync();
        await AssertEverywhereAsync(key, "after");
    });

    /// <summary>After all servers crash, any two can form the cluster again without the third.</summary>
    [Theory]
    [MemberData(nameof(MissingServers))]
    public Task Any_two_servers_recover_the_cluster_after_all_were_killed(int missing) => RunScenarioAsync(async () =>
    {
        var restarted = Cluster.Others(Cluster.Servers[missing - 1]).ToList();
        var key = NewKey();
        await SetAsync(restarted[0], key, "before");
        foreach (var server in Cluster.Servers)
            server.Kill();

        foreach (var server in restarted)
            server.Start();
        await Task.WhenAll(restarted.Select(server => server.WaitUntilReadyAsync(FaultCluster.Timeout)));
        await AssertValueAsync(restarted[1], key, "before");
        await SetAsync(restarted[1], key, "after");

        await Cluster.HealAsync();
        await AssertEverywhereAsync(key, "after");
    });

    private static Task UntilDoneAsync(RegisterWorkload workload, long operations) =>
        Wait.UntilAsync(() => workload.Done >= operations, timeout: FaultCluster.Timeout);
}
