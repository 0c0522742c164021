using System.Text.RegularExpressions;
using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Troubleshooting;

/// <summary>
/// Causes the incidents of docs/troubleshoot.md, and follows their transcripts. <see cref="TroubleshootingTests"/> fills the disks.
/// </summary>
[Collection(nameof(Alone))]
public sealed class IncidentTests
{
    private const int SlowSyncMilliseconds = 60;

    [HeavyFact]
    public async Task Full_store_accepts_writes_after_each_remedy()
    {
        using var cluster = new ProcessCluster(3, $"{Patience.Leader}, max-memory = 64MiB");
        var transcript = new Transcript("Writes get OOM", cluster, "redis-cli", "cut", "sort", "uniq", "head", "xargs", "touch");
        transcript.Replacements["ssh {host} sudo systemctl restart akkakv"] = $"touch {cluster.At("restart-{id}")}";
        await cluster.StartAllAsync();
        Operator.Fill(cluster[1]);
        var (reports, report) = (0, new string('x', 500_000));

        // The largest key has a plain name, as on the page. The others have names that a careless pipeline would split.
        using (var first = Operator.LogIn(cluster[1])) first.Require(["SET", "report:0", $"{report} with an appendix of a few more words"]);
        Fill();
        await Operator.RepeatUntilAsync(Fill, transcript.RunNextAsync());
        await transcript.RunNextAsync();

        cluster.Configure($"{Patience.Leader}, max-memory = 96MiB");
        await Operator.RepeatUntilAsync(RestartOnRequest, transcript.RunNextAsync());

        Fill();
        await transcript.RunNextAsync();
        await new Operator(cluster, []).ExpectIntactAsync(cluster[2]);

        Fill();
        await transcript.RunNextAsync();
        transcript.ExpectEnd();

        void Fill()
        {
            using var client = Operator.LogIn(cluster[1]);
            while (!client.Do("SET", $"report:{reports} o'neil {{k}}0", report).StartsWith("-OOM", StringComparison.Ordinal))
                Assert.InRange(++reports, 0, 1000);
        }

        void RestartOnRequest()
        {
            foreach (var server in cluster.Servers.Where(server => File.Exists(cluster.At($"restart-{server.Id}"))))
            {
                File.Delete(cluster.At($"restart-{server.Id}"));
                Wait.For(() => server.StopCleanlyAsync());
                server.Start();
            }
        }
    }

    [HeavyFact]
    public async Task Slow_disks_and_a_large_command_can_be_told_apart()
    {
        Prerequisite.Require(SyncInterceptor.UnavailableReason);
        using var cluster = await FaultCluster.StartAsync(new FaultClusterOptions(Setting: Patience.Leader));
        var transcript = new Transcript("High latency", cluster);

        // The operator runs doctor on the machine of server 3.
        transcript.Replacements["/var/lib/akkakv"] = cluster[3].DataDirectory;
        transcript.Replacements["akkakv doctor"] = $"DOTNET_STARTUP_HOOKS={typeof(StartupHook).Assembly.Location} "
            + $"{StartupHook.SlowDiskVariable}={cluster[3].Disk.ControlFile} akkakv doctor";
        Operator.Fill(cluster[1]);
        using var client = Operator.LogIn(cluster[1]);

        cluster[3].Disk.Delay(SlowSyncMilliseconds);
        await WriteUntilAsync(slowServers: "3");
        await Operator.RepeatUntilAsync(Write, transcript.RunNextAsync());

        cluster[2].Disk.Delay(SlowSyncMilliseconds);
        await WriteUntilAsync(slowServers: "23");
        await Operator.RepeatUntilAsync(Write, transcript.RunNextAsync());

        await cluster.HealAsync();
        await WriteUntilAsync(slowServers: "");
        await Operator.RepeatUntilAsync(Write, transcript.RunNextAsync());

        foreach (var members in Enumerable.Range(0, 200_000).Chunk(10_000))
            client.Require(["ZADD", "scores", .. members.SelectMany(static member => new[] { $"{member}", $"player:{member}" })]);
        await Operator.RepeatUntilAsync(() => client.Do("ZUNIONSTORE", "ranking", "1", "scores"), transcript.RunNextAsync());
        transcript.ExpectEnd();

        void Write() => client.Do("INCR", "orders");

        // A transcript does not compare numbers, but these are what the operator goes by.
        Task WriteUntilAsync(string slowServers) => Wait.UntilAsync(() =>
        {
            Write();
            var peers = Regex.Matches(client.Do("INFO", "akkakv"), @"peer(\d):.*ack_usec=(\d+)");
            var slow = peers.Where(static peer => long.Parse(peer.Groups[2].Value) > SlowSyncMilliseconds * 900);
            return peers.Count > 0 && string.Concat(slow.Select(static peer => peer.Groups[1].Value)) == slowServers;
        }, $"only the servers '{slowServers}' acknowledge writes late");
    }
}
