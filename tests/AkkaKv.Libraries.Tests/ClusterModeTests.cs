using StackExchange.Redis;
using static AkkaKv.Libraries.Tests.LibraryTestsBase;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests StackExchange.Redis as a cluster client. The mode restricts commands, so the test has its own servers.</summary>
public sealed class ClusterModeTests
{
    [HeavyFact]
    public async Task Store_enters_cluster_mode_by_a_rolling_restart_and_its_clients_survive_the_leader()
    {
        using var cluster = new ProcessCluster(3, LibraryFixture.Settings);
        await cluster.StartAllAsync();
        await using (var standalone = await ConnectAsync(cluster.Servers[0], "resp2"))
            await UntilDoneAsync(() => standalone.GetDatabase().StringSetAsync([new("a", 1), new("b", 2)]));

        cluster.Configure($"{LibraryFixture.Settings}, redis-cluster = on");
        foreach (var server in cluster.Servers)
        {
            await server.StopCleanlyAsync();
            server.Start();
            await cluster.WaitUntilReadyAsync();
        }

        // Each client knows one server, and discovers the others once, when it connects. It leaves out a server that is flagged as failed,
        // which the last one still is for a heartbeat after it has become ready.
        foreach (var server in cluster.Servers)
            await UntilAsync(() => Task.FromResult(CountHealthyNodes(server) == 3));
        var leader = await cluster.LeaderAsync();
        await using var resp2 = await ConnectAsync(leader, "resp2");
        await using var resp3 = await ConnectAsync(cluster.Others(leader).First(), "resp3");
        ConnectionMultiplexer[] clients = [resp2, resp3];
        foreach (var client in clients)
        {
            await UntilAsync(async () => await client.GetDatabase().StringGetAsync("b", CommandFlags.DemandReplica) == 2);
            await UntilAsync(() => Task.FromResult(client.GetServers().Count(server => server.ServerType == ServerType.Cluster) == 3));
        }

        await UntilDoneAsync(() => resp2.GetDatabase(1).StringSetAsync("b", "in database 1"));
        await UntilDoneAsync(async () => Assert.Equal("in database 1", await resp3.GetDatabase(1).StringGetAsync("b")));
        await UntilDoneAsync(async () => Assert.Equal(2, await resp3.GetDatabase().StringGetAsync("b")));

        leader.Kill();

        var counted = 1L;
        foreach (var client in clients)
        {
            var (before, attempts) = (counted, 0);
            await UntilAsync(async () =>
            {
                attempts++;
                counted = await client.GetDatabase().StringIncrementAsync("a");
                return true;
            });
            Assert.InRange(counted, before + 1, before + attempts);
            await UntilAsync(async () =>
                $"{await client.GetDatabase().IdentifyEndpointAsync("a")}" == EndpointOf(await cluster.LeaderAsync()));
        }
    }

    private static int CountHealthyNodes(ServerUnderTest server)
    {
        using var client = new RawClient(server.ClientPort);
        return client.Do("CLUSTER", "NODES").Split('\n').Count(static line => line.Contains(" connected", StringComparison.Ordinal));
    }

    private static string EndpointOf(ServerUnderTest server) => $"{server.Host}:{server.ClientPort}";

    private static Task<ConnectionMultiplexer> ConnectAsync(ServerUnderTest server, string protocol) =>
        ConnectionMultiplexer.ConnectAsync($"{EndpointOf(server)},protocol={protocol},abortConnect=false");
}
