using System.Text.Json.Nodes;
using AkkaKv.Cli;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests the reports on a cluster of three, in which a store of its own runs at the address of server 3.</summary>
[Collection(nameof(RealProcesses))]
public sealed class TwoClustersTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Status_doctor_page_and_metrics_show_both_clusters()
    {
        var (config, ports) = _folder.Configure(3);
        await using ServerProgram first = Serve(1), second = Serve(2);
        await using (var third = Serve(3))
            await WaitForWriteAsync(third, ports[7]);
        var recover = new ServerProgram("recover", "--data", _folder.At("3"), "--config", config, "--yes");
        await using (recover)
            Assert.Equal(ExitCode.Success, await recover.ExitCodeAsync());
        await using var stranger = Serve(3);
        await WaitForWriteAsync(stranger, ports[7]);
        await WaitForWriteAsync(first, ports[1]);
        var groups = $"2 different clusters: 127.0.0.1:{ports[1]}, 127.0.0.1:{ports[4]} in cluster .*; 127.0.0.1:{ports[7]} in cluster";

        foreach (var named in new[] { new[] { ports[1] }, [ports[1], ports[4], ports[7]] })
        {
            using StringWriter status = new(), doctor = new();
            var servers = named.Select(static port => new ServerAddress("127.0.0.1", port)).ToList();
            Assert.Equal(ExitCode.RuntimeFailure, await StatusCommand.RunAsync([.. servers], status));
            Assert.Equal(ExitCode.RuntimeFailure, await DoctorCommand.RunAsync([.. servers], null, _folder.At(""), doctor));
            Assert.Matches(groups, status.ToString());
            Assert.Matches(groups, doctor.ToString());
        }

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await first.EventuallyAsync(
            async () => JsonNode.Parse(await GetAsync(ports[2], "cluster"))!["conflict"] is not null, "the page shows the conflict");
        Assert.Equal(await ClusterInfoAsync(ports[2]), await ClusterInfoAsync(ports[5]));
        Assert.NotEqual(await ClusterInfoAsync(ports[2]), await ClusterInfoAsync(ports[8]));

        ServerProgram Serve(int id) => new("serve", "--config", config, "--server", $"{id}", "--data", _folder.At($"{id}"));

        Task<string> GetAsync(int port, string path) => http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/{path}"));

        async Task<string> ClusterInfoAsync(int port) => (await GetAsync(port, "metrics")).Split('\n')
            .Single(static line => line.StartsWith("akkakv_cluster_info{cluster_id=", StringComparison.Ordinal));
    }

    private static Task WaitForWriteAsync(ServerProgram server, int port) =>
        server.EventuallyAsync(async () => await RedisClient.SendAsync(port, "SET key 1") == "+OK", "the server accepts writes");
}
