using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>The program as a container runs it: without a configuration file, and with limits on memory and CPU.</summary>
[Collection(nameof(RealProcesses))]
public sealed class ContainerTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Server_is_configured_by_the_environment_and_reports_its_limits()
    {
        var ports = FreePorts.Take(3);
        File.WriteAllText(_folder.At("password"), "hunter#2\n");
        var environment = new Dictionary<string, string>
        {
            ["AKKAKV_SERVERS"] = "127.0.0.1",
            ["AKKAKV_SERVERS_CLUSTER_PORT"] = $"{ports[0]}",
            ["AKKAKV_SERVERS_STREAM_PORT"] = $"{ports[1]}",
            ["AKKAKV_SERVERS_CLIENT_PORT"] = $"{ports[2]}",
            ["AKKAKV_SERVERS_HTTP_PORT"] = "0",
            ["AKKAKV_DATA_DIRECTORY"] = _folder.At("data"),
            ["AKKAKV_LOG_SEGMENT_SIZE"] = "12mb",
            ["AKKAKV_REQUIREPASS_FILE"] = _folder.At("password"),
            ["AKKAKV_REQUEST_TIMEOUT"] = "5000",
            ["AKKAKV_AUTH"] = "hunter#2",
            ["DOTNET_GCHeapHardLimit"] = "0x18000000",
            ["DOTNET_PROCESSOR_COUNT"] = "1",
            [ChildServer.SupervisedVariable] = "1",
        };
        const string warning = "AKKAKV_REQUEST_TIMEOUT: akkakv.request-timeout: a number without a unit";
        await using var server = new ServerProgram(environment, "serve");
        await server.WaitForOutputAsync($"\n{ChildServer.ReadyLine}");
        await using var console = new ServerProgram(environment, "-p", $"{ports[2]}", "CONFIG", "GET", "maxmemory");
        await using var doctor = new ServerProgram(environment, "--data", _folder.At("data"), "doctor");
        await Task.WhenAll(console.ExitCodeAsync(), doctor.ExitCodeAsync(), server.WaitForOutputAsync(warning));

        Assert.Equal($"maxmemory\n{128 << 20}", console.Output);
        Assert.Contains("the data is limited to 128", server.Output, StringComparison.Ordinal);
        Assert.Contains("DOTNET_PROCESSOR_COUNT=2", server.Output, StringComparison.Ordinal);
        Assert.Contains($"warning {warning}", doctor.Output, StringComparison.Ordinal);
        Assert.Contains($"127.0.0.1:{ports[2]} serves reads and writes", doctor.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", server.Output + doctor.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Own_name_that_does_not_resolve_exits_with_1_so_that_a_supervisor_retries()
    {
        // A label of more than 63 characters fails without a query to a name server.
        File.WriteAllText(_folder.At("a.conf"), Sample.WithHosts($"{new string('a', 64)}.invalid"));
        await using var program = new ServerProgram("--config", _folder.At("a.conf"), "--server", "1", "--data", _folder.At("1"));

        Assert.Equal(ExitCode.RuntimeFailure, await program.ExitCodeAsync());
        Assert.StartsWith("akkakv.servers: cannot resolve host", program.Output, StringComparison.Ordinal);
    }
}
