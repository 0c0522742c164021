using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>Tests rule R22 with real servers. Most of the time goes into starting servers.</summary>
public sealed class MixedVersionTests
{
    [HeavyFact]
    public async Task Mixed_versions_serve_under_either_leader_and_new_commands_work_once_all_are_upgraded()
    {
        using var cluster = await FaultCluster.StartAsync(new FaultClusterOptions(Setting: Patience.Requests, IsMixed: true));
        var upgraded = cluster.Servers[0];
        var first = await cluster.SettledLeaderAsync();
        await CheckMixedAsync(cluster, "first");

        // The oldest member leads, so restarting the leader moves the leadership. Repeat until the other version leads.
        await Wait.UntilAsync(
            async () =>
            {
                await (await cluster.SettledLeaderAsync()).StopCleanlyAsync();
                await cluster.HealAsync();
                return (await cluster.SettledLeaderAsync()).IsNextVersion != first.IsNextVersion;
            },
            "the other version leads");
        await CheckMixedAsync(cluster, "second");

        foreach (var server in cluster.Others(upgraded))
        {
            server.SimulateNextVersion();
            Assert.Equal(0, await server.StopAsync(FaultCluster.Timeout));
        }

        await cluster.HealAsync();

        foreach (var server in cluster.Servers)
        {
            Outcome outcome = null!;
            await Wait.UntilAsync(async () => (outcome = await ExecuteAsync(server, "NOVELTY", "k", $"{server.Id}")).Prefix != "TRYAGAIN");
            Assert.True(outcome.IsDone, $"{outcome}");
        }

        Assert.Equal("3", (await ExecuteAsync(upgraded, "GET", "k")).Reply?.Text);
    }

    /// <summary>Asserts that all servers accept a command that both versions know, and that none accepts the new command.</summary>
    private static async Task CheckMixedAsync(FaultCluster cluster, string value)
    {
        foreach (var server in cluster.Servers)
        {
            Assert.True((await ExecuteAsync(server, "SET", "k", value)).IsDone);
            var outcome = await ExecuteAsync(server, "NOVELTY", "k", "early");
            Assert.Equal(OutcomeKind.Refused, outcome.Kind);
            Assert.Equal(server.IsNextVersion ? "TRYAGAIN" : "ERR", outcome.Prefix);
            Assert.Equal("ERR", (await ExecuteAsync(server, "EVAL", "return redis.call('novelty', KEYS[1], 'early')", "1", "k")).Prefix);
        }

        foreach (var server in cluster.Servers)
            Assert.Equal(value, (await ExecuteAsync(server, "GET", "k")).Reply?.Text);
    }

    private static async Task<Outcome> ExecuteAsync(ServerUnderTest server, params string[] command)
    {
        using var client = server.NewClient(FaultCluster.Timeout);
        return await client.ExecuteAsync(command);
    }
}
