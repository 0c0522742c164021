using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

[Collection(ClusterGroup.Name)]
public sealed class DamagedServerTests(ScenarioFixture fixture, ITestOutputHelper output) : ScenarioBase(fixture, output)
{
    [Fact]
    public Task Server_refuses_damaged_data_and_recovers_from_the_others() => RunScenarioAsync(async () =>
    {
        var server = Cluster.Servers[2];
        var keys = Enumerable.Range(0, 20).Select(_ => NewKey()).ToList();
        foreach (var key in keys)
            await SetAsync(server, key, "kept");
        Assert.Equal(0, await server.StopAsync(FaultCluster.Timeout));

        var file = FileDamage.Files(server.DataDirectory).First(name => name.EndsWith(".wal", StringComparison.Ordinal));
        FileDamage.FlipBit(file, 0.5, 0);
        server.Start();
        Assert.Equal(ExitDamaged, await server.WaitForExitAsync(FaultCluster.Timeout));
        Assert.Contains(Path.GetFileName(file), server.Process.Errors, StringComparison.Ordinal);
        Assert.Contains("offset", server.Process.Errors, StringComparison.Ordinal);

        server.Start("--discard-damaged");
        await Cluster.WaitUntilReadyAsync();
        foreach (var key in keys)
            await AssertValueAsync(server, key, "kept");
        await SetAsync(server, keys[0], "again");
        await AssertEverywhereAsync(keys[0], "again");
    });
}
