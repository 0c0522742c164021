using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests <c>cluster</c>, the first subcommand that a new user runs.</summary>
public sealed class ClusterCommandTests : ProcessTestBase
{
    [Fact]
    public async Task Cluster_serves_through_a_kill_and_a_rolling_restart_and_then_stops()
    {
        var cluster = NewCluster(3);
        var program = Start(ArgumentsFor(cluster.ConfigFile));
        await program.WaitForOutputAsync("All servers are ready");

        Assert.Equal("+OK", cluster[2].Ask("PUT color blue"));
        Assert.All(cluster.Servers, static server => Assert.Equal("blue", server.Ask("GET color")));

        KillServer(Folder.At("data/2"));
        await program.WaitForOutputAsync("server 2 exited with code 137; restarting it");
        Assert.Equal("+OK", cluster[1].Ask("PUT color green"));
        await program.EventuallyAsync(() => cluster[2].Ask("GET color") == "green", "the server that was killed answers again");

        await AssertRollingRestartUnderLoadAsync(cluster.Servers);

        program.Terminate();
        Assert.Equal(ExitCode.Success, await program.ExitCodeAsync());
        Assert.All([1, 2, 3], id => Assert.Contains($"server {id} has stopped", program.Output, StringComparison.Ordinal));
        Assert.All(cluster.Servers, static server => Assert.Null(server.Ask("PING")));
    }

    [Fact]
    public async Task Port_in_use_is_reported_and_no_server_starts()
    {
        var cluster = NewCluster(3);
        using var listener = new TcpListener(IPAddress.Loopback, cluster[2].ClientPort);
        listener.Start();

        await RunAsync(ArgumentsFor(cluster.ConfigFile), ExitCode.RuntimeFailure, $"{cluster[2].Address} is in use");

        Assert.False(Directory.Exists(Folder.At("data")));
    }

    [Fact]
    public async Task Host_may_be_an_IPv6_address()
    {
        var cluster = NewCluster(1, host: "::1");
        var (program, ports) = (Start(ArgumentsFor(cluster.ConfigFile)), cluster[1].Ports);
        await program.WaitForOutputAsync($"server 1 is ready: clients at [::1]:{ports.Client}, status at http://[::1]:{ports.Http}/");

        program.Terminate();
        Assert.Equal(ExitCode.Success, await program.ExitCodeAsync());
    }

    [Fact]
    public Task Server_that_cannot_start_stops_the_others()
    {
        // A file occupies the path of the second server's data directory.
        var file = Folder.Write("data/2", "in the way");

        return RunAsync(
            ArgumentsFor(NewCluster(3).ConfigFile), ExitCode.BadConfiguration,
            $"the data directory {file} cannot be used", "server 2 failed before it was ready");
    }

    [Fact]
    public async Task Address_of_another_machine_is_reported_and_no_server_starts()
    {
        var config = Folder.Write("away.conf", Sample.WithHosts("192.0.2.1"));

        await RunAsync(ArgumentsFor(config), ExitCode.RuntimeFailure, "192.0.2.1 is not an address of this machine");

        Assert.False(Directory.Exists(Folder.At("data")));
    }

    private string[] ArgumentsFor(string config) => ["cluster", "--config", config, "--data", Folder.At("data")];

    private async Task AssertRollingRestartUnderLoadAsync(IReadOnlyList<ServerUnderTest> servers)
    {
        Prerequisite.RequireLinux("a shell script");
        var kill = $"kill $(cat {Folder.At("data")}/{{id}}/lock)";
        var restart = Start(["restart", "--servers", ProcessCluster.AddressesOf(servers), "--", "sh", "-c", kill]);
        using var client = new FailoverConnection([.. servers.Select(static server => server.ToAddress())]);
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

            Thread.Sleep(LongRun.Count(5, 0));
        }

        Assert.InRange(lost, 0, 1);
        Assert.True(await exited == ExitCode.Success, restart.Output);
        Assert.All(servers, server => Assert.Contains($"{server.Address} is ready again", restart.Output, StringComparison.Ordinal));
    }

    /// <summary>Kills the one process that was started with this data directory.</summary>
    internal static void KillServer(string dataDirectory) =>
        Assert.Single(Process.GetProcesses(), process => ReadCommandLine(process.Id).Contains(dataDirectory)).Kill();

    private static string[] ReadCommandLine(int processId)
    {
        Prerequisite.RequireLinux("/proc");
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
