using System.Net;
using System.Net.Sockets;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>The exit code tells a supervisor or an operator what to do next.</summary>
[Collection(nameof(RealProcesses))]
public sealed class ExitCodeTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Invalid_argument_exits_with_2_and_is_named()
    {
        await using var program = new ServerProgram("--config", "a.conf", "--server", "one");

        Assert.Equal(ExitCode.BadConfiguration, await program.ExitCodeAsync());
        Assert.Contains("one", program.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_configuration_exits_with_2_and_names_the_setting()
    {
        File.WriteAllText(_folder.At("bad.conf"), Sample.With("leese = 1s"));
        await using var program = new ServerProgram("--config", _folder.At("bad.conf"), "--server", "1", "--data", _folder.At("1"));

        Assert.Equal(ExitCode.BadConfiguration, await program.ExitCodeAsync());
        Assert.Contains("akkakv.leese", program.Output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.At("1")));
    }

    [Fact]
    public async Task Help_exits_with_0()
    {
        await using var program = new ServerProgram("--help");

        Assert.Equal(ExitCode.Success, await program.ExitCodeAsync());
        Assert.Contains("Usage", program.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Port_in_use_exits_with_1_and_is_named(int port)
    {
        var (config, ports) = _folder.Configure(1);
        using var listener = new TcpListener(IPAddress.Loopback, ports[port]);
        listener.Start();
        await using var program = new ServerProgram("--config", config, "--server", "1", "--data", _folder.At("1"));

        Assert.Equal(ExitCode.RuntimeFailure, await program.ExitCodeAsync());
        Assert.Contains($"{ports[port]}", program.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", program.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Address_of_another_machine_exits_with_1_and_is_named()
    {
        File.WriteAllText(_folder.At("away.conf"), Sample.WithHosts("192.0.2.1"));
        await using var program = new ServerProgram("--config", _folder.At("away.conf"), "--server", "1", "--data", _folder.At("1"));

        Assert.Equal(ExitCode.RuntimeFailure, await program.ExitCodeAsync());
        Assert.Contains("192.0.2.1:8001 cannot be used", program.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", program.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exposed_server_without_TLS_does_not_start_unless_insecure_cluster_is_set()
    {
        var (config, ports) = _folder.Configure(1, "0.0.0.0");
        await using var program = new ServerProgram("--config", config, "--server", "1", "--data", _folder.At("1"));

        Assert.Equal(ExitCode.BadConfiguration, await program.ExitCodeAsync());
        Assert.Contains($"akkakv.insecure-cluster: anyone who can reach 0.0.0.0:{ports[0]}", program.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", program.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unusable_data_directory_exits_with_2_and_is_named()
    {
        var (config, _) = _folder.Configure(1);
        File.WriteAllText(_folder.At("1"), "in the way");
        await using var program = new ServerProgram("--config", config, "--server", "1", "--data", _folder.At("1"));

        Assert.Equal(ExitCode.BadConfiguration, await program.ExitCodeAsync());
        Assert.Contains($"the data directory {_folder.At("1")} cannot be used", program.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_stops_with_0_and_refuses_damaged_or_foreign_data()
    {
        var (config, ports) = _folder.Configure(1);

        // The checks expect a ready and healthy server, which it is not after a pause or an fsync that outlasts its lease.
        await File.AppendAllTextAsync(config, "akkakv.lease = 10s");
        string[] arguments = ["--config", config, "--server", "1", "--data", _folder.At("1")];
        await using (var program = new ServerProgram(arguments))
        {
            using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports[2]}") };
            await program.EventuallyAsync(() => IsReadyAsync(http), "the server is ready");
            Assert.Equal("+OK", await RedisClient.SendAsync(ports[1], "PUT color blue"));
            await HttpChecks.RunAsync(http);
            Assert.Equal("+OK", await RedisClient.SendAsync(ports[1], "CONFIG SET requirepass secret"));
            await HttpChecks.RunWithPasswordAsync(http, ":secret");

            program.Terminate();
            Assert.Equal(ExitCode.Success, await program.ExitCodeAsync());
        }

        await AssertForeignDataIsRefusedAsync();
        await AssertDamagedDataIsRefusedAsync(arguments);
    }

    private async Task AssertForeignDataIsRefusedAsync()
    {
        var (config, _) = _folder.Configure(3);
        await using var program = new ServerProgram("--config", config, "--server", "2", "--data", _folder.At("1"));

        Assert.Equal(ExitCode.BadConfiguration, await program.ExitCodeAsync());
        Assert.Contains(
            $"the data in {_folder.At("1")} belongs to another server: it has position 1 in id order, but this server has position 2",
            program.Output,
            StringComparison.Ordinal);
    }

    private async Task AssertDamagedDataIsRefusedAsync(string[] arguments)
    {
        // Corrupts the header of the first segment, so that nothing after it can be trusted.
        var log = Directory.GetFiles(_folder.At("1"), "log-*.wal").Order(StringComparer.Ordinal).First();
        var bytes = File.ReadAllBytes(log);
        for (var i = 8; i < 64; i++)
            bytes[i] ^= 0xFF;
        File.WriteAllBytes(log, bytes);
        await using var program = new ServerProgram(arguments);

        Assert.Equal(ExitCode.DamagedData, await program.ExitCodeAsync());
        Assert.Contains(Path.GetFileName(log), program.Output, StringComparison.Ordinal);
        Assert.Contains("--discard-damaged", program.Output, StringComparison.Ordinal);
        Assert.Equal(bytes, File.ReadAllBytes(log));
    }

    private static async Task<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            using var response = await http.GetAsync(new Uri("/readyz", UriKind.Relative));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
