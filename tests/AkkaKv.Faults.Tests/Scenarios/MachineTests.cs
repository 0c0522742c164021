using System.Diagnostics;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>
/// Tests network partitions and full disks. These require root and the <c>ip</c> tool; without them the scenarios return early.
/// </summary>
public sealed class MachineTests(ClusterFixture fixture, ITestOutputHelper output) : ScenarioBase(fixture, output)
{
    [Fact]
    public Task A_leader_that_is_cut_off_is_replaced_and_answers_with_no_old_value() => PlayAsync(async () =>
    {
        if (!Needs(Cluster.Network is not null, "networks to cut", Cluster.NoNetworkBecause))
            return;

        var leader = await Cluster.LeaderAsync();
        var others = Cluster.Others(leader).ToList();
        var key = NewKey();
        await SetAsync(leader, key, "old");
        CutOff(leader);

        await SetAsync(others[0], key, "new");
        await AssertValueAsync(others[1], key, "new");
        using var client = Connect(leader);
        var read = await client.AskAsync("GET", key);
        Assert.True(read.Kind == OutcomeKind.Refused, $"GET at the server that is cut off: {read}");

        await Cluster.HealAsync();
        await AssertEverywhereAsync(key, "new");
        await SetAsync(leader, key, "after");
        await AssertEverywhereAsync(key, "after");
    });

    /// <summary>
    /// A server that reaches no peer may form its own Akka.NET cluster. Replication works regardless, so the test kills the leader to show
    /// that the clusters have merged.
    /// </summary>
    [Fact]
    public Task A_server_that_started_while_it_was_cut_off_belongs_to_the_majority_later() => PlayAsync(async () =>
    {
        if (!Needs(Cluster.Network is not null, "networks to cut", Cluster.NoNetworkBecause))
            return;

        var lonely = Cluster.Servers[0];
        lonely.Kill();
        CutOff(lonely);
        lonely.Start();
        await Task.Delay(TimeSpan.FromSeconds(5)); // Long enough for the server's join attempts to time out.
        Assert.False(await lonely.IsReadyAsync());
        await Cluster.HealAsync();

        (await Cluster.LeaderAsync()).Kill();
        using var client = Connect(lonely);
        var start = Stopwatch.GetTimestamp();
        while (!(await client.AskAsync("SET", NewKey(), "after")).IsDone)
            Assert.True(Stopwatch.GetElapsedTime(start) < TestCluster.Patience, "Two of three are there, and still no write is taken.");
    });

    /// <summary>
    /// Fills the disks of two servers, writes until writes are refused, and kills the third server, whether or not it leads. Only servers
    /// with full disks remain.
    /// </summary>
    [Fact]
    public Task On_full_disks_a_cluster_elects_reads_deletes_and_has_room_again_by_itself() => PlayAsync(async () =>
    {
        if (!Needs(Cluster.HasSmallDisks, "small disks", Cluster.NoSmallDisksBecause))
            return;

        var key = NewKey();
        await SetAsync(Cluster.Servers[0], key, "before");
        using var first = SmallDisk.Fill(Cluster.Servers[1].DataDirectory);
        using var second = SmallDisk.Fill(Cluster.Servers[2].DataDirectory);
        var written = await WriteUntilRefusedAsync(Cluster.Servers[0]);

        Cluster.Servers[0].Kill();
        var left = Cluster.Servers[1];
        using var client = Connect(left);
        await EventuallyAsync(client, "GET", key);
        await AssertValueAsync(left, key, "before");
        for (var i = 0; i < written; i++)
            await EventuallyAsync(client, "DEL", $"large-{i}");
        await EventuallyAsync(client, "SET", key, "after");

        await Cluster.HealAsync();
        await AssertEverywhereAsync(key, "after");
    });

    private void CutOff(ServerProcess server)
    {
        foreach (var other in Cluster.Others(server))
        {
            Cluster.Network!.Cut(server.Id, other.Id);
            Cluster.Network.Cut(other.Id, server.Id);
        }
    }

    /// <summary>Writes until the reply is MISCONF. Writes just after the disks fill up may have any outcome.</summary>
    /// <returns>The number of keys that may exist.</returns>
    private static async Task<int> WriteUntilRefusedAsync(ServerProcess server)
    {
        using var client = Connect(server);
        var value = new string('x', 256 * 1024);
        for (var i = 0; i < 400; i++)
        {
            var outcome = await client.AskAsync("SET", $"large-{i}", value);
            if (outcome.Prefix == "MISCONF")
                return i;
        }

        throw new InvalidOperationException("Writes went on although two of three disks are full.");
    }

    private static async Task EventuallyAsync(KvClient client, params string[] command)
    {
        var start = Stopwatch.GetTimestamp();
        while (await client.AskAsync(command) is { IsDone: false } outcome)
            Assert.True(Stopwatch.GetElapsedTime(start) < TestCluster.Patience, $"{string.Join(' ', command)}: {outcome}");
    }
}
