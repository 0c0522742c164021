using AkkaKv.Core;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using AkkaKv.Gateway.Health;

namespace AkkaKv.Faults.Tests.Troubleshooting;

/// <summary>Makes one real server sick in each way that docs/troubleshoot.md lists, and cures it by the printed advice.</summary>
public sealed class SickServerAdviceTests
{
    /// <summary>The walks, by their conditions. <see cref="TroubleshootingTests"/> fills the disks.</summary>
    private static readonly Dictionary<string, Func<Task>> Walks = new()
    {
        ["unreadable_snapshot"] = DamageSnapshotAsync,
        ["catching_up stuck"] = SlowDownAsync,
        ["slow disk_stalled unreachable uninitialized"] = WearOutDiskAsync,
        ["cut_off"] = CutOffAsync,
    };

    public static TheoryData<string> Conditions => [.. Walks.Keys.Take(LongRun.Count(1, Walks.Count))];

    [Fact]
    public void Every_condition_is_documented_and_has_a_walk()
    {
        var all = Enum.GetValues<PeerCondition>().Except([PeerCondition.Healthy]).Select(static condition => condition.ToName())
            .Append(Diagnosis.Stuck).Order().ToList();

        Assert.Equal(all, Operator.ConditionsIn("A sick server"));
        Assert.Equal(["disk_full"], all.Except(Walks.Keys.SelectMany(static walk => walk.Split(' '))));
    }

    [SkippableTheory]
    [MemberData(nameof(Conditions))]
    public Task Printed_advice_cures_the_server(string conditions) => Walks[conditions]();

    private static async Task DamageSnapshotAsync()
    {
        using var cluster = new ProcessCluster(1, Patience.SingleServer);
        var (person, server) = await StartAsync(cluster);
        using var client = Operator.LogIn(server);
        server.Disk.Delay(1);
        await Wait.UntilAsync(() => client.Do("INCR", "writes") is not null && server.Disk.HasDelayedSync, "fsyncs are intercepted");

        // The snapshot is read back after its fsync.
        server.Disk.Hang();
        client.Require("BGREWRITEAOF");
        await Wait.UntilAsync(() => FindSnapshot() is not null && server.Disk.HasDelayedSync, "the snapshot is written");
        FileDamage.FlipBit(FindSnapshot()!, part: 0.5, bit: 1);
        server.Disk.Heal();
        await Wait.UntilAsync(() => server.LogLinesWith("did not read back").Length > 0, "the damage is found");

        // The next attempt follows within seconds, and would end the condition.
        server.Disk.Hang();
        await person.ExpectAdviceAsync("No data is lost. Its log has the reason", server, onPage: "\"snapshotUnreadable\":true");

        server.Kill();
        server.Disk.Heal();
        server.Start();
        await person.ExpectIntactAsync(server);

        string? FindSnapshot() => Directory.GetFiles(server.DataDirectory, "snapshot*.tmp")
            .FirstOrDefault(static file => File.ReadAllBytes(file).Any(static value => value != 0));
    }

    private static async Task SlowDownAsync()
    {
        using var cluster = new ProcessCluster(3);
        var (person, leader) = await StartAsync(cluster);
        var sick = cluster.Others(leader).First();

        CommandDelayOf(sick).Delay(500);
        await WhileWritingAsync(leader, person.ExpectAdviceAsync("Wait. If the lag does not shrink", leader));
        CommandDelayOf(sick).Heal();
        await person.ExpectIntactAsync(sick);

        CommandDelayOf(sick).Hang();
        await WhileWritingAsync(leader, person.ExpectAdviceAsync("If it stays stuck, restart it", leader));
        sick.Kill();
        CommandDelayOf(sick).Heal();
        sick.Start();
        await person.ExpectIntactAsync(sick);
    }

    /// <summary>Five servers still have a leader while one is down and one is empty.</summary>
    private static async Task WearOutDiskAsync()
    {
        using var cluster = new ProcessCluster(5);
        var (person, leader) = await StartAsync(cluster);
        var (sick, down) = (cluster.Others(leader).First(), cluster.Others(leader).Last());

        sick.Disk.Delay(100);
        await WhileWritingAsync(leader, person.ExpectAdviceAsync("Check its fsync latency", leader));
        sick.Disk.Hang();
        await WhileWritingAsync(leader, person.ExpectAdviceAsync("replace it and start the server with an empty data directory", leader));
        down.Kill();
        await person.ExpectAdviceAsync("Start it, or check its log", leader);

        sick.Kill();
        sick.Disk.Heal();
        Operator.MoveAside(sick);
        sick.Start();
        await person.ExpectAdviceAsync("so start any that is down", leader);
        down.Start();
        await person.ExpectIntactAsync(sick);
    }

    private static async Task CutOffAsync()
    {
        using var cluster = await FaultCluster.StartAsync(new FaultClusterOptions(Network: true));
        Prerequisite.Require(cluster.Network is null ? cluster.NoNetworkReason : null);
        var (person, leader) = (new Operator(cluster, []), await cluster.LeaderAsync());
        var sick = cluster.Others(leader).First();
        Operator.Fill(leader);

        cluster.Network!.Cut(sick.Id, leader.Id);
        cluster.Network.Cut(leader.Id, sick.Id);
        await person.ExpectAdviceAsync("Check the network and the firewall between it and the leader", leader);
        cluster.Network.Heal();
        await person.ExpectIntactAsync(sick);
    }

    private static async Task<(Operator Person, ServerUnderTest Leader)> StartAsync(ProcessCluster cluster)
    {
        Prerequisite.Require(SyncInterceptor.UnavailableReason);
        foreach (var server in cluster.Servers)
        {
            server.Environment["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location;
            server.Environment[StartupHook.SlowDiskVariable] = server.Disk.ControlFile;
            server.Environment[StartupHook.SlowCommandVariable] = CommandDelayOf(server).ControlFile;
            server.SimulateNextVersion();
        }

        await cluster.StartAllAsync();
        var leader = await cluster.LeaderAsync();
        Operator.Fill(leader);
        return (new Operator(cluster, []), leader);
    }

    private static SlowDisk CommandDelayOf(ServerUnderTest server) => new($"{server.DataDirectory}.command-delay");

    private static async Task WhileWritingAsync(ServerUnderTest server, Task observation)
    {
        using var client = Operator.LogIn(server);
        await Operator.RepeatUntilAsync(() => client.Do("NOVELTY", "load", new string('x', 10_000)), observation);
    }
}
