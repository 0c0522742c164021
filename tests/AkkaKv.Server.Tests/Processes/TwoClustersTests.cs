using System.Text.Json.Nodes;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests the reports on a cluster of three, when server 3 is dead, and when a store of its own runs at its address.</summary>
public sealed class TwoClustersTests : ProcessTestBase
{
    [HeavyFact]
    public async Task Reports_show_a_dead_server_and_then_both_clusters()
    {
        var cluster = NewCluster(3);
        var (first, second, stranger) = (cluster[1], cluster[2], cluster[3]);
        await cluster.StartAllAsync();
        await stranger.ExpectAsync("SET key 1", "+OK");
        await first.Process.EventuallyAsync(
            async () => await ClusterReport.CollectAsync([first.ToAddress()]) is { ServingCount: 3, Unreached.IsEmpty: true }, "all serve");
        stranger.Kill();
        await AssertThatStatusDoctorAndRestartNoticeADeadServerThatIsNotNamedAsync(first, second, dead: stranger);

        await RunAsync(["recover", "--data", stranger.DataDirectory, "--config", cluster.ConfigFile, "--yes"]);
        stranger.Start();
        await stranger.ExpectAsync("SET key 1", "+OK");
        await first.ExpectAsync("SET key 1", "+OK");
        var groups = $"2 different clusters: {first.Address}, {second.Address} in cluster .*; {stranger.Address} in cluster";

        foreach (var named in new[] { [first], cluster.Servers })
        {
            using StringWriter status = new(), doctor = new();
            var servers = named.Select(static server => server.ToAddress()).ToList();
            Assert.Equal(ExitCode.RuntimeFailure, await StatusCommand.RunAsync([.. servers], status));
            Assert.Equal(ExitCode.RuntimeFailure, await DoctorCommand.RunAsync([.. servers], null, Folder.Root, doctor));
            Assert.Matches(groups, status.ToString());
            Assert.Matches(groups, doctor.ToString());
        }

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await first.Process.EventuallyAsync(
            async () => JsonNode.Parse(await http.GetStringAsync(first.UriOf("cluster")))!["conflict"] is not null, "the page shows it");
        Assert.Equal(await ClusterInfoAsync(first), await ClusterInfoAsync(second));
        Assert.NotEqual(await ClusterInfoAsync(first), await ClusterInfoAsync(stranger));

        async Task<string> ClusterInfoAsync(ServerUnderTest server) => (await http.GetStringAsync(server.UriOf("metrics"))).Split('\n')
            .Single(static line => line.StartsWith("akkakv_cluster_info{cluster_id=", StringComparison.Ordinal));
    }

    private async Task AssertThatStatusDoctorAndRestartNoticeADeadServerThatIsNotNamedAsync(
        ServerUnderTest first, ServerUnderTest second, ServerUnderTest dead)
    {
        await first.Process.EventuallyAsync(
            async () => (await ServerReport.QueryAllAsync([first.ToAddress(), second.ToAddress()])).All(report => report.IsReady),
            "the two others serve");
        string[][] commands =
        [
            ["status", "--servers", first.Address],
            ["doctor", "--servers", first.Address, "--data", first.DataDirectory],
            ["restart", "--servers", first.Address, "--patience", "1", "--", "touch", Folder.At("restarted")],
        ];
        foreach (var arguments in commands)
            await RunAsync(arguments, ExitCode.RuntimeFailure, $"{dead.Address} (server 3)");

        Assert.False(File.Exists(Folder.At("restarted")));
    }
}
