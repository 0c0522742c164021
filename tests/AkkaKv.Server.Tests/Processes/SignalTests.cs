using System.Diagnostics;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Log rotation and service managers send these signals to make a daemon reopen or reload its files.</summary>
public sealed class SignalTests : ProcessTestBase
{
    public SignalTests() => Prerequisite.RequireLinux("signals");

    [HeavyFact]
    public async Task Cluster_and_its_server_log_a_reload_signal_and_continue()
    {
        var cluster = NewCluster(1);
        var program = Start(["cluster", "--config", cluster.ConfigFile, "--data", Folder.At("data")]);
        await program.WaitForOutputAsync("All servers are ready");
        var server = cluster[1].Ask("INFO server")!.Split("process_id:")[1].Split('\r')[0];

        await SendAsync("PIPE", server, $"{program.Id}");
        foreach (var signal in new[] { "HUP", "USR1", "USR2" })
        {
            await SendAsync(signal, server, $"{program.Id}");
            await program.WaitForOutputAsync($"AkkaKv.Server[0] Ignored SIG{signal}.");
            await program.EventuallyAsync(
                () => program.Output.Contains($"\nIgnored SIG{signal}.", StringComparison.Ordinal), "the parent reports the signal");
        }

        Assert.Equal("+OK", cluster[1].Ask("SET color blue"));
        program.Terminate();
        Assert.Equal(ExitCode.Success, await program.ExitCodeAsync());
        Assert.DoesNotContain("restarting it", program.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_logs_SIGHUP_and_continues()
    {
        var server = await StartServerAsync();

        await SendAsync("HUP", $"{server.Process.Id}");

        await server.Process.WaitForOutputAsync("Ignored SIGHUP.");
        Assert.Equal("+OK", server.Ask("SET color blue"));
    }

    private static async Task SendAsync(string signal, params string[] processes)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -s {signal} {string.Join(' ', processes)}"]);
        await kill.WaitForExitAsync();
        Assert.Equal(0, kill.ExitCode);
    }
}
