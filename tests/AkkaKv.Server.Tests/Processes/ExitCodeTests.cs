using System.Net;
using System.Net.Sockets;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>The exit code tells a supervisor or an operator what to do next.</summary>
public sealed class ExitCodeTests : ProcessTestBase
{
    [Fact]
    public Task Invalid_argument_exits_with_2_and_is_named() =>
        RunAsync(["--config", "a.conf", "--server", "one"], ExitCode.BadConfiguration, "one");

    [Fact]
    public async Task Invalid_configuration_exits_with_2_and_names_the_setting()
    {
        await ExpectRefusalAsync(Folder.Write("bad.conf", Sample.With("leese = 1s")), ExitCode.BadConfiguration, "akkakv.leese");

        Assert.False(Directory.Exists(Folder.At("1")));
    }

    [Theory]
    [InlineData("actor.serializers.other", "Akka.Serialization.Serializer")]
    [InlineData("scheduler.implementation", "Shop.Scheduler")]
    public Task Class_that_Akka_cannot_create_exits_with_2(string setting, string name)
    {
        var config = NewCluster(1).ConfigFile;
        File.AppendAllText(config, $"akka.{setting} = \"{name}\"\n");

        return ExpectRefusalAsync(config, ExitCode.BadConfiguration, "akka: Akka.NET cannot start with this section: ");
    }

    [Fact]
    public async Task Help_exits_with_0() => Assert.Contains("Usage", await ServerBuild.Current.RunAsync(["--help"]));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Port_in_use_exits_with_1_and_is_named(int index)
    {
        var cluster = NewCluster(1);
        int[] ports = [cluster[1].Ports.Cluster, cluster[1].Ports.Client, cluster[1].Ports.Http];
        using var listener = new TcpListener(IPAddress.Loopback, ports[index]);
        listener.Start();

        await ExpectRefusalAsync(cluster.ConfigFile, ExitCode.RuntimeFailure, $"{ports[index]}");
    }

    [Fact]
    public Task Address_of_another_machine_exits_with_1_and_is_named() => ExpectRefusalAsync(
        Folder.Write("away.conf", Sample.WithHosts("192.0.2.1")), ExitCode.RuntimeFailure, "192.0.2.1:8001 cannot be used");

    [Fact]
    public Task Exposed_server_without_TLS_does_not_start_unless_insecure_cluster_is_set()
    {
        var cluster = NewCluster(1, host: "0.0.0.0");
        var message = $"akkakv.insecure-cluster: anyone who can reach 0.0.0.0:{cluster[1].Ports.Cluster}";

        return ExpectRefusalAsync(cluster.ConfigFile, ExitCode.BadConfiguration, message);
    }

    [Fact]
    public Task Unusable_data_directory_exits_with_2_and_is_named() => ExpectRefusalAsync(
        NewCluster(1).ConfigFile, ExitCode.BadConfiguration, $"the data directory {Folder.Write("1", "in the way")} cannot be used");

    [Fact]
    public async Task Server_stops_with_0_and_refuses_damaged_or_foreign_data()
    {
        var server = NewCluster(1)[1];
        var program = Start(server.Arguments); // Unlike the servers of a cluster, it has no supervisor.
        using var http = new HttpClient { BaseAddress = server.UriOf("") };
        await program.EventuallyAsync(async () => await http.TryGetStringAsync(server.UriOf("readyz")) is not null, "the server is ready");
        Assert.Equal("+OK", server.Ask("PUT color blue"));
        await HttpChecks.RunAsync(http);
        Assert.Equal("+OK", server.Ask("CONFIG SET requirepass secret"));
        await HttpChecks.RunWithPasswordAsync(http, ":secret");
        using (var client = server.Connect())
        {
            client.Require("AUTH", "secret");
            await KeyBrowserChecks.RunAsync(http, client);
        }

        program.Terminate();
        Assert.Equal(ExitCode.Success, await program.ExitCodeAsync());

        await AssertForeignDataIsRefusedAsync(server.DataDirectory);
        await AssertDamagedDataIsRefusedAsync(server);
    }

    /// <summary>Asserts that server 1 does not start, and says why without a stack trace.</summary>
    private async Task ExpectRefusalAsync(string config, int exitCode, string reason)
    {
        var output = await RunAsync(["--config", config, "--server", "1", "--data", Folder.At("1")], exitCode, reason);
        Assert.DoesNotContain("   at ", output, StringComparison.Ordinal);
    }

    private Task<string> AssertForeignDataIsRefusedAsync(string data) => RunAsync(
        ["--config", NewCluster(3).ConfigFile, "--server", "2", "--data", data],
        ExitCode.BadConfiguration,
        $"the data in {data} belongs to another server: it has position 1 in id order, but this server has position 2");

    private static async Task AssertDamagedDataIsRefusedAsync(ServerUnderTest server)
    {
        // Corrupts the header of the first segment, so that nothing after it can be trusted.
        var log = Directory.GetFiles(server.DataDirectory, "log-*.wal").Order(StringComparer.Ordinal).First();
        var bytes = File.ReadAllBytes(log);
        for (var i = 8; i < 64; i++)
            bytes[i] ^= 0xFF;
        File.WriteAllBytes(log, bytes);

        await RunAsync(server.Arguments, ExitCode.DamagedData, Path.GetFileName(log), "--discard-damaged");

        Assert.Equal(bytes, File.ReadAllBytes(log));
    }
}
