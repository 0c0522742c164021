using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>Tests Akka.NET's membership around real servers, with a short <c>down-after</c>.</summary>
public sealed class MembershipTests
{
    private const string SingletonStarted = "The leader singleton has started on this server";
    private const string Joined = "has joined the Akka.NET cluster";
    private const string Removed = "is removed from the cluster";

    [HeavyFact]
    public async Task Leader_returns_to_the_singleton_and_a_downed_server_keeps_its_clients()
    {
        using var cluster = await FaultCluster.StartAsync(new FaultClusterOptions(Setting: $"down-after = 500ms, {Patience.Requests}"));

        // A restarted server replaces its previous member, which moves the singleton.
        var first = await cluster.SettledLeaderAsync();
        first.Kill();
        await cluster.HealAsync();
        var second = await LeaderUnderSingletonAsync(cluster, starts: 2);
        Assert.NotSame(first, second);
        await Wait.UntilAsync(() => Count(first, Joined) == 2);

        // A frozen server is downed like a dead one.
        using var client = second.NewClient(FaultCluster.Timeout);
        Assert.True((await client.ExecuteAsync("CLIENT", "SETNAME", "patient")).IsDone);
        var (starts, joins) = (CountStarts(cluster), Count(second, Joined));
        second.Freeze();
        Assert.NotSame(second, await LeaderUnderSingletonAsync(cluster, starts + 1));
        Assert.Contains(cluster.Others(second), server => Count(server, Removed) > 0);

        second.Thaw();
        await Wait.UntilAsync(() => Count(second, Joined) == joins + 1);
        Assert.Equal("patient", (await client.ExecuteAsync("CLIENT", "GETNAME")).Reply!.Text);
        Assert.True((await client.ExecuteAsync("SET", "key", "value")).IsDone);
        Assert.Equal(1, Count(second, "Recovered "));
    }

    /// <summary>Waits until the singleton has started a number of times, and the server of its latest start leads.</summary>
    private static async Task<ServerUnderTest> LeaderUnderSingletonAsync(FaultCluster cluster, int starts)
    {
        await Wait.UntilAsync(() => CountStarts(cluster) >= starts);
        var leader = await cluster.SettledLeaderAsync();

        // Log lines begin with their time.
        var host = cluster.Servers.MaxBy(static server => server.LogLinesWith(SingletonStarted).LastOrDefault(), StringComparer.Ordinal);
        Assert.Same(host, leader);
        return leader;
    }

    private static int CountStarts(FaultCluster cluster) => cluster.Servers.Sum(static server => Count(server, SingletonStarted));

    private static int Count(ServerUnderTest server, string text) => server.LogLinesWith(text).Length;
}
