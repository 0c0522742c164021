using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>
/// A cluster that scenarios share. It is healed before and after each scenario. If the machine allows it, its network can be
/// partitioned and two servers have small disks; the first server always uses a real disk.
/// </summary>
public class ScenarioFixture : IAsyncLifetime
{
    /// <summary>Additional HOCON for the section <c>akkakv</c>.</summary>
    protected virtual string Settings => Patience.Requests;

    internal FaultCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() =>
        Cluster = await FaultCluster.StartAsync(new FaultClusterOptions(Network: true, SmallDisks: 2, Settings));

    public Task DisposeAsync() => Task.Run(Cluster.Dispose);
}

/// <summary>The xUnit collection of the scenarios that share the ordinary cluster.</summary>
[CollectionDefinition(Name)]
public sealed class ClusterGroup : ICollectionFixture<ScenarioFixture>
{
    public const string Name = "cluster";
}

/// <summary>The base class of fault scenarios.</summary>
public abstract class ScenarioBase(ScenarioFixture fixture, ITestOutputHelper output)
{
    private protected const int ExitDamaged = 3;

    private static int _keys;

    private protected FaultCluster Cluster => fixture.Cluster;

    private protected ITestOutputHelper Output => output;

    private protected async Task RunScenarioAsync(Func<Task> scenario)
    {
        await Cluster.HealAsync();
        await scenario();
        await Cluster.HealAsync();
    }

    /// <summary>Runs a scenario, or skips it if this machine cannot inject its fault.</summary>
    private protected Task RunScenarioAsync(ClusterFault needed, Func<Task> scenario)
    {
        Prerequisite.Require(needed.UnavailableReason(Cluster));
        return RunScenarioAsync(scenario);
    }

    private protected static KvClient Connect(ServerUnderTest server) => server.NewClient(FaultCluster.Timeout);

    /// <summary>Returns a key that no other scenario uses.</summary>
    private protected static string NewKey() => $"scenario-{Interlocked.Increment(ref _keys)}";

    private protected static async Task SetAsync(ServerUnderTest server, string key, string value)
    {
        using var client = Connect(server);
        var outcome = await client.ExecuteAsync("SET", key, value);
        Assert.True(outcome.IsDone, $"SET {key} at server {server.Id}: {outcome}");
    }

    private protected static async Task AssertValueAsync(ServerUnderTest server, string key, string value)
    {
        using var client = Connect(server);
        var outcome = await client.ExecuteAsync("GET", key);
        Assert.True(outcome.IsDone, $"GET {key} at server {server.Id}: {outcome}");
        Assert.Equal(value, outcome.Reply!.Text);
    }

    private protected async Task AssertEverywhereAsync(string key, string value)
    {
        foreach (var server in Cluster.Servers)
            await AssertValueAsync(server, key, value);
    }

    /// <summary>Asserts that the workload's history is linearizable and that no acknowledged write is lost.</summary>
    private protected async Task AssertLinearizableAsync(RegisterWorkload workload)
    {
        await workload.StopAsync();
        await Cluster.HealAsync();
        Assert.True(workload.Done > 0, "The workload completed no operations.");
        Assert.Empty((await HistoryCheck.CheckAsync(Cluster.Servers.Endpoints(), workload)).Problems);
    }
}
