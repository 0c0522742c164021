using AkkaKv.Faults.Tests.Faults;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>A server without a majority refuses requests when their timeout ends. These servers therefore have the default one.</summary>
public sealed class MinorityTests(MinorityTests.Fixture fixture, ITestOutputHelper output)
    : ScenarioBase(fixture, output), IClassFixture<MinorityTests.Fixture>
{
    [SkippableFact]
    public Task Isolated_leader_is_replaced_and_returns_no_stale_value() => RunScenarioAsync(ClusterFault.IsolateLeader, async () =>
    {
        var leader = await Cluster.LeaderAsync();
        var others = Cluster.Others(leader).ToList();
        var key = NewKey();
        await SetAsync(leader, key, "old");
        Cluster.Network!.Isolate(leader.Id);

        await SetAsync(others[0], key, "new");
        await AssertValueAsync(others[1], key, "new");
        using var client = Connect(leader);
        var read = await client.ExecuteAsync("GET", key);
        Assert.True(read.Kind == OutcomeKind.Refused, $"GET at the isolated server: {read}");

        await Cluster.HealAsync();
        await AssertEverywhereAsync(key, "new");
        await SetAsync(leader, key, "after");
        await AssertEverywhereAsync(key, "after");
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Server_without_a_quorum_refuses_writes_and_returns_no_stale_value(bool isLeader) => RunScenarioAsync(async () =>
    {
        var leader = await Cluster.LeaderAsync();
        var alone = isLeader ? leader : Cluster.Others(leader).First();
        var key = NewKey();
        await SetAsync(alone, key, "old");
        await SetAsync(Cluster.Others(alone).First(), key, "new");
        foreach (var server in Cluster.Others(alone))
            server.Kill();

        // Until the server notices that it has lost its quorum, it may append a write to its log, and the outcome is then unknown.
        await Wait.UntilAsync(async () => !await alone.IsReadyAsync());
        using var writer = Connect(alone);
        using var reader = Connect(alone);
        var reading = reader.ExecuteAsync("GET", key);
        var write = await writer.ExecuteAsync("SET", key, "never");
        Assert.Equal(OutcomeKind.Refused, write.Kind);
        Assert.Contains(write.Prefix, (string[])["NOREPLICAS", "TRYAGAIN"]);
        var read = await reading;
        Assert.True(read.Kind == OutcomeKind.Refused || read.Reply?.Text == "new", $"GET: {read}");

        await Cluster.HealAsync();
        await AssertEverywhereAsync(key, "new");
        await SetAsync(alone, key, "again");
        await AssertEverywhereAsync(key, "again");
    });

    public sealed class Fixture : ScenarioFixture
    {
        protected override string Settings => "";
    }
}
