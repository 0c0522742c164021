using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Cli;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests <c>cluster</c>, the first subcommand that a new user runs.</summary>
[Collection(nameof(RealProcesses))]
public sealed class ClusterCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Cluster_serves_through_a_kill_and_a_rolling_restart_and_then_stops()
    {
        var (config, ports) = _folder.Configure(3);
        int[] clientPorts = [ports[1], ports[4], ports[7]];
        await using var cluster = new ServerProgram("cluster", "--config", config, "--data", _folder.At("data"));
        await cluster.WaitForOutputAsync("All servers are ready");

        Assert.Equal("+OK", await RedisClient.SendAsync(clientPorts[1], "PUT color blue"));
        foreach (var port in clientPorts)
            Assert.Equal("blue", await RedisClient.SendAsync(port, "GET color"));

        KillServer(_folder.At("data/2"));
        await cluster.WaitForOutputAsync("server 2 exited with code 137; restarting it");
        Assert.Equal("+OK", await RedisClient.SendAsync(clientPorts[0], "PUT color green"));
        await cluster.EventuallyAsync(
            async () => await RedisClient.SendAsync(clientPorts[1], "GET color") == "green", "the server that was killed answers again");

        await AssertRollingRestartUnderLoadAsync(clientPorts);

        cluster.Terminate();
        Assert.Equal(ExitCode.Success, await cluster.ExitCodeAsync());
        Assert.All(
            (string[])["server 1 has stopped", "server 2 has stopped", "server 3 has stopped"],
            line => Assert.Contains(line, cluster.Output, StringComparison.Ordinal));
        foreach (var port in clientPorts)
            Assert.Null(await RedisClient.SendAsync(port, "PING"));
    }

    [Fact]
    public async Task Status_doctor_and_restart_notice_a_dead_server_that_is_not_named()
    {
        var (config, ports) = _folder.Configure(3);
        ServerProgram Start(int id) => new("--config", config, "--server", $"{id}", "--data", _folder.At($"{id}"));
        await using var first = Start(1);
        await using var second = Start(2);
        var named = $"127.0.0.1:{ports[1]}";
        ServerAddress[] live = [new("127.0.0.1", ports[1]), new("127.0.0.1", ports[4])];
        await using (Start(3))
        {
            await first.EventuallyAsync(
                async () => await ClusterReport.CollectAsync([live[0]]) is { ServingCount: 3, Unreached.IsEmpty: true }, "all serve");
        }

        await first.EventuallyAsync(
            async () => (await ServerReport.QueryAllAsync([.. live])).All(report => report.IsReady), "the two others serve");
        string[][] commands =
        [
            ["status", "--servers", named],
            ["doctor", "--servers", named, "--data", _folder.At("1")],
            ["restart", "--servers", named, "--patience", "1", "--", "touch", _folder.At("restarted")],
        ];
        foreach (var arguments in commands)
        {
            await using var program = new ServerProgram(arguments);
            Assert.True(await program.ExitCodeAsync() == ExitCode.RuntimeFailure, program.Output);
            Assert.Contains($"127.0.0.1:{ports[7]} (server 3)", program.Output, StringComparison.Ordinal);
        }

        Assert.False(File.Exists(_folder.At("restarted")));
    }

    [Fact]
    public async Task Port_in_use_is_reported_and_no_server_starts()
    {
        var (config, ports) = _folder.Configure(3);
        using var listener = new TcpListener(IPAddress.Loopback, ports[4]);
        listener.Start();
        await using var cluster = new ServerProgram("cluster", "--config", config, "--data", _folder.At("data"));

        Assert.Equal(ExitCode.RuntimeFailure, await cluster.ExitCodeAsync());
        Assert.Contains($"127.0.0.1:{ports[4]} is in use", cluster.Output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.At("data")));
    }

    [Fact]
    public async Task Host_may_be_an_IPv6_address()
    {
        var (config, ports) = _folder.Configure(1, "::1");
        await using var cluster = new ServerProgram("cluster", "--config", config, "--data", _folder.At("data"));
        await cluster.WaitForOutputAsync($"server 1 is ready: clients at [::1]:{ports[1]}, status at http://[::1]:{ports[2]}/");

        cluster.Terminate();
        Assert.Equal(ExitCode.Success, await cluster.ExitCodeAsync());
    }

    [Fact]
    public async Task Server_that_cannot_start_stops_the_others()
    {
        var (config, _) = _folder.Configure(3);
        Directory.CreateDirectory(_folder.At("data"));
        // A file occupies the path of the second server's data directory.
        File.WriteAllText(_folder.At("data/2"), "in the way");
        await using var cluster = new ServerProgram("cluster", "--config", config, "--data", _folder.At("data"));

        Assert.Equal(ExitCode.BadConfiguration, await cluster.ExitCodeAsync());
        Assert.Contains($"the data directory {_folder.At("data/2")} cannot be used", cluster.Output, StringComparison.Ordinal);
        Assert.Contains("server 2 failed before it was ready", cluster.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Address_of_another_machine_is_reported_and_no_server_starts()
    {
        File.WriteAllText(_folder.At("away.conf"), Sample.WithHosts("192.0.2.1"));
        await using var cluster = new ServerProgram("cluster", "--config", _folder.At("away.conf"), "--data", _folder.At("data"));

        Assert.Equal(ExitCode.RuntimeFailure, await cluster.ExitCodeAsync());
        Assert.Contains("192.0.2.1 is not an address of this machine", cluster.Output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.At("data")));
    }

    private async Task AssertRollingRestartUnderLoadAsync(int[] clientPorts)
    {
        var servers = string.Join(',', clientPorts.Select(port => $"127.0.0.1:{port}"));
        await using var restart = new ServerProgram(
            "restart", "--servers", servers, "--", "sh", "-c", $"kill $(cat {_folder.At("data")}/{{id}}/lock)");
        using var client = Terminal.Connect([.. clientPorts.Select(port => new ServerAddress("127.0.0.1", port))]);
        var (exited, count, lost) = (restart.ExitCodeAsync(), 0, 0);
        while (!exited.IsCompleted)
        {
            try
            {
                Assert.Equal(count + 1, client.Execute("INCR", "visits").Integer);
                count++;
            }
            catch (ServerLostException)
            {
                lost++; // The command raced with the disconnect and was not executed.
            }
        }

        Assert.InRange(lost, 0, 1);
        Assert.True(await exited == ExitCode.Success, restart.Output);
        Assert.All(clientPorts, port => Assert.Contains($"127.0.0.1:{port} is ready again", restart.Output, StringComparison.Ordinal));
    }

    /// <summary>Kills the one process that was started with this data directory.</summary>
    internal static void KillServer(string dataDirectory) =>
        Assert.Single(Process.GetProcesses(), process => ReadCommandLine(process.Id).Contains(dataDirectory)).Kill();

    private static string[] ReadCommandLine(int processId)
    {
        try
        {
            return File.ReadAllText($"/proc/{processId}/cmdline").Split('\0');
        }
        catch (IOException)
        {
            // The process has exited meanwhile.
            return [];
        }
    }
}
