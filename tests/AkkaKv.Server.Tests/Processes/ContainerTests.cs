using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>The program as a container runs it: without a configuration file, and with limits on memory and CPU.</summary>
public sealed class ContainerTests : ProcessTestBase
{
    [Fact]
    public async Task Server_is_configured_by_the_environment_and_reports_its_limits()
    {
        var ports = FreePorts.Take(3);
        var environment = new Dictionary<string, string>
        {
            ["AKKAKV_SERVERS"] = "127.0.0.1",
            ["AKKAKV_SERVERS_CLUSTER_PORT"] = $"{ports[0]}",
            ["AKKAKV_SERVERS_STREAM_PORT"] = $"{ports[1]}",
            ["AKKAKV_SERVERS_CLIENT_PORT"] = $"{ports[2]}",
            ["AKKAKV_SERVERS_HTTP_PORT"] = "0",
            ["AKKAKV_DATA_DIRECTORY"] = Folder.At("data"),
            ["AKKAKV_LOG_SEGMENT_SIZE"] = "12mb",
            ["AKKAKV_REQUIREPASS_FILE"] = Folder.Write("password", "hunter#2\n"),
            ["AKKAKV_REQUEST_TIMEOUT"] = "50000",
            ["AKKAKV_LEASE"] = "10s",
            ["AKKAKV_AUTH"] = "hunter#2",
            ["DOTNET_GCHeapHardLimit"] = "0x18000000",
            ["DOTNET_PROCESSOR_COUNT"] = "1",
            [ChildServer.SupervisedVariable] = "1",
        };
        const string warning = "AKKAKV_REQUEST_TIMEOUT: akkakv.request-timeout: a number without a unit";
        var server = Start(["serve"], environment);
        await server.WaitForOutputAsync($"\n{ChildServer.ReadyLine}");
        var console = Start(["-p", $"{ports[2]}", "CONFIG", "GET", "maxmemory"], environment);
        var doctor = Start(["--data", Folder.At("data"), "doctor"], environment);
        await Task.WhenAll(console.ExitCodeAsync(), doctor.ExitCodeAsync(), server.WaitForOutputAsync(warning));

        Assert.Equal($"maxmemory\n{256 << 20}", console.Output);
        Assert.Contains("the data is limited to 256", server.Output, StringComparison.Ordinal);
        Assert.Contains("DOTNET_PROCESSOR_COUNT=2", server.Output, StringComparison.Ordinal);
        Assert.Contains($"warning {warning}", doctor.Output, StringComparison.Ordinal);
        Assert.Contains($"127.0.0.1:{ports[2]} serves reads and writes", doctor.Output, StringComparison.Ordinal);
        Assert.Contains("256 MiB for the data", doctor.Output, StringComparison.Ordinal);
        Assert.Contains("warning 1 core", doctor.Output, StringComparison.Ordinal);
        Assert.Contains("warning No backup", doctor.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", server.Output + doctor.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Own_name_that_does_not_resolve_exits_with_1_so_that_a_supervisor_retries()
    {
        // A label of more than 63 characters fails without a query to a name server.
        var config = Folder.Write("a.conf", Sample.WithHosts($"{new string('a', 64)}.invalid"));

        var output = await RunAsync(["--config", config, "--server", "1", "--data", Folder.At("1")], ExitCode.RuntimeFailure);

        Assert.StartsWith("akkakv.servers: cannot resolve host", output, StringComparison.Ordinal);
    }
}
