using System.Diagnostics;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;
using static AkkaKv.Faults.Tests.Faults.ClusterFault;

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>
/// Tests network partitions and full disks. These require root and the <c>ip</c> tool; without them the scenarios are skipped.
/// </summary>
[Collection(ClusterGroup.Name)]
public sealed class PartitionAndFullDiskTests(ScenarioFixture fixture, ITestOutputHelper output) : ScenarioBase(fixture, output)
{
    /// <summary>
    /// A server that reaches no peer must not form its own Akka.NET cluster. Replication and failover would work regardless, so only its
    /// log shows when it joins.
    /// </summary>
    [HeavyFact]
    public Task Server_that_started_while_isolated_joins_the_majority_later() => RunScenarioAsync(IsolateLeader, async () =>
    {
        var isolated = Cluster.Servers[0];
        isolated.Kill();
        Cluster.Network!.Isolate(isolated.Id);
        var joins = CountJoins(isolated);
        isolated.Start();
        await Task.Delay(TimeSpan.FromSeconds(5)); // Long enough for the server's join attempts to time out.
        Assert.False(await isolated.IsReadyAsync());
        Assert.Equal(joins, CountJoins(isolated));
        await Cluster.HealAsync();
        await Wait.UntilAsync(() => CountJoins(isolated) != joins, timeout: FaultCluster.Timeout);

        (await Cluster.LeaderAsync()).Kill();
        using var client = Connect(isolated);
        var start = Stopwatch.GetTimestamp();
        while (!(await client.ExecuteAsync("SET", NewKey(), "after")).IsDone)
            Assert.True(Stopwatch.GetElapsedTime(start) < FaultCluster.Timeout, "Writes fail although two of three servers are running.");
    });

    /// <summary>
    /// Fills the disks of two servers, writes until writes are refused, and kills the third server, whether or not it leads. Only servers
    /// with full disks remain.
    /// </summary>
    [SkippableFact]
    public Task Cluster_with_full_disks_elects_reads_deletes_and_reclaims_space() => RunScenarioAsync(FillDisk, async () =>
    {
        var key = NewKey();
        await SetAsync(Cluster.Servers[0], key, "before");

        // A new server takes the space of its second segment only after some seconds, and cannot do without it.
        await Wait.UntilAsync(() => Cluster.Servers.All(static server => Directory.GetFiles(server.DataDirectory, "log-*.wal").Length > 1));
        using var first = SmallDisk.Fill(Cluster.Servers[1].DataDirectory);
        using var second = SmallDisk.Fill(Cluster.Servers[2].DataDirectory);
        var written = await WriteUntilRefusedAsync(Cluster.Servers[0]);

        Cluster.Servers[0].Kill();
        var survivor = Cluster.Servers[1];
        using var client = Connect(survivor);
        await EventuallyAsync(client, "GET", key);
        await AssertValueAsync(survivor, key, "before");
        for (var i = 0; i < written; i++)
            await EventuallyAsync(client, "DEL", $"large-{i}");
        await EventuallyAsync(client, "SET", key, "after");

        await Cluster.HealAsync();
        await AssertEverywhereAsync(key, "after");
    });

    private static int CountJoins(ServerUnderTest server) => server.LogLinesWith("has joined the Akka.NET cluster").Length;

    /// <summary>Writes until the reply is MISCONF. Writes just after the disks fill up may have any outcome.</summary>
    /// <returns>The number of keys that may exist.</returns>
    private static async Task<int> WriteUntilRefusedAsync(ServerUnderTest server)
    {
        using var client = Connect(server);
        var value = new string('x', 256 * 1024);
        for (var i = 0; i < 400; i++)
        {
            var outcome = await client.ExecuteAsync("SET", $"large-{i}", value);
            if (outcome.Prefix == "MISCONF")
                return i;
        }

        throw new InvalidOperationException("Writes still succeed although two of three disks are full.");
    }

    private static async Task EventuallyAsync(KvClient client, params string[] command)
    {
        var start = Stopwatch.GetTimestamp();
        while (await client.ExecuteAsync(command) is { IsDone: false } outcome)
            Assert.True(Stopwatch.GetElapsedTime(start) < FaultCluster.Timeout, $"{string.Join(' ', command)}: {outcome}");
    }
}
