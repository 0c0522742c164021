using System.Net;
using System.Net.Sockets;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

public sealed class OpenFileLimitTests : ProcessTestBase
{
    private const int HardLimit = 800, Admitted = 400;

    /// <summary>The inherited descriptors stand for those of an application, of another server, or of a burst of connections.</summary>
    private static readonly string[] InheritingShell =
        ["bash", "-c", "for i in {1..420}; do exec {file}</dev/null; done; exec \"$@\"", "bash"];

    [SkippableFact]
    public async Task Clients_get_the_hard_limit_less_what_the_storage_needs()
    {
        var cluster = await StartLimitedAsync();
        using var writer = cluster[1].Connect();

        var clients = Enumerable.Range(0, HardLimit).Select(_ => cluster[1].Connect()).ToList();
        try
        {
            // The log needs new segments meanwhile.
            for (var i = 0; i < 50; i++)
                writer.Require("SET", "key", new string('v', 1_000_000));

            Assert.Equal(Admitted, writer.Info("clients", "maxclients"));
            Assert.InRange(writer.Info("clients", "connected_clients"), Admitted - 10, Admitted);
            await cluster[1].Process.WaitForOutputAsync($"The open file limit of {HardLimit} lowers max-clients from 10000 to {Admitted}");
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }

    [SkippableFact]
    public async Task Config_set_refuses_more_clients_than_fit()
    {
        using var client = (await StartLimitedAsync())[1].Connect();
        client.Require("CONFIG", "SET", "maxclients", "10");

        Assert.EndsWith(
            $"not able to handle the specified number of clients, try with {Admitted} (the open file limit is {HardLimit})",
            client.Request("CONFIG", "SET", "maxclients", $"{Admitted + 1}").Text, StringComparison.Ordinal);

        Assert.Equal(10, client.Info("clients", "maxclients"));
        client.Require("CONFIG", "SET", "maxclients", $"{Admitted}");
        Assert.Equal(Admitted, client.Info("clients", "maxclients"));
    }

    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Idle_TLS_and_HTTP_connections_leave_what_the_storage_needs(bool isHttp)
    {
        var certificates = Own(new CertificateFolder());
        var server = (await StartLimitedAsync($"{TlsSettings(certificates)}, tls.clients = on"))[1];
        using var writer = new RawClient(new(IPAddress.Loopback, server.ClientPort), certificates.ClientOptions());

        // The log needs new segments meanwhile.
        for (var i = 0; i < HardLimit; i++)
        {
            Own(new RawClient(isHttp ? server.Ports.Http : server.ClientPort));
            writer.Require("SET", "key", new string('v', 100_000));
        }

        Assert.InRange(CountDescriptors(server), 0, HardLimit - 10);
        Assert.True(await server.IsReadyAsync());
    }

    [SkippableFact]
    public async Task Connections_leave_the_last_descriptors_whoever_has_the_others()
    {
        var server = (await StartLimitedAsync("", InheritingShell))[1];
        using var writer = server.Connect();
        var http = new IPEndPoint(IPAddress.Loopback, server.Ports.Http);

        for (var i = 0; i < Admitted; i++)
            Own(server.Connect());

        Assert.Equal("-ERR max number of clients reached\r\n", Own(server.Connect()).ReadToEnd());
        for (var i = 0; i < 100; i++)
        {
            // The result is ignored, because the server may reset the connection at once.
            Own(new Socket(SocketType.Stream, ProtocolType.Tcp)).ConnectAsync(Own(new SocketAsyncEventArgs { RemoteEndPoint = http }));
            writer.Require("SET", "key", new string('v', 500_000));
        }

        Assert.InRange(CountDescriptors(server), 0, HardLimit - 20);
        Assert.InRange(writer.Info("stats", "rejected_connections"), 1, Admitted);
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Ports_between_servers_leave_the_last_descriptors_and_still_answer_a_handshake(bool isClusterPort)
    {
        var certificates = Own(new CertificateFolder());
        var server = (await StartLimitedAsync(TlsSettings(certificates), InheritingShell))[1];
        var port = isClusterPort ? server.Ports.Cluster : server.Ports.Stream;
        await Wait.UntilAsync(() => Task.FromResult(TryHandshake())); // The runtime opens files for the first handshake.
        for (var i = 0; i < Admitted; i++)
            Own(server.Connect());
        Assert.Equal("-ERR max number of clients reached\r\n", Own(server.Connect()).ReadToEnd());

        for (var i = 0; i < 40; i++)
            Own(new RawClient(port));

        // Connections are accepted in order. A starved machine may exceed the time for a handshake.
        await Wait.UntilAsync(() => Task.FromResult(TryHandshake()));
        Assert.InRange(CountDescriptors(server), 0, HardLimit - 15);

        bool TryHandshake() =>
            Record.Exception(() => Own(new RawClient(new(IPAddress.Loopback, port), certificates.ClientOptions()))) is null;
    }

    [SkippableTheory]
    [InlineData("EMFILE", ExitCode.RuntimeFailure, "opendir failed")]
    [InlineData("ENFILE", ExitCode.RuntimeFailure, "opendir failed")]
    [InlineData("EACCES", ExitCode.BadConfiguration, "cannot be read")]
    public async Task Data_directory_that_cannot_be_listed_allows_a_restart_if_descriptors_lack(string error, int exitCode, string reason)
    {
        Strace.Require();
        var server = NewCluster(1)[1];
        Directory.CreateDirectory(server.DataDirectory);
        server.Launcher = ["strace", "-D", "-f", "-o", "/dev/null", "-P", server.DataDirectory, "-e", $"inject=getdents64:error={error}"];

        server.Start();

        Assert.Equal(exitCode, await server.WaitForExitAsync());
        Assert.Contains(reason, server.Process.Output, StringComparison.Ordinal);
    }

    private static string TlsSettings(CertificateFolder certificates)
    {
        var (certificate, key) = certificates.Write("kv1");
        return $$"""tls { certificate-file = "{{certificate}}", key-file = "{{key}}", ca-file = "{{certificates.AuthorityFile}}" }""";
    }

    private static int CountDescriptors(ServerUnderTest server) => Directory.GetFileSystemEntries($"/proc/{server.Process.Id}/fd").Length;

    private async Task<ProcessCluster> StartLimitedAsync(string settings = "", params string[] launcher)
    {
        Prerequisite.Require(ChildProcess.Find("prlimit") is null ? "prlimit is not installed." : null);
        var cluster = NewCluster(1, settings);
        cluster[1].Launcher = ["prlimit", $"--nofile=500:{HardLimit}", .. launcher];
        await cluster.StartAllAsync();
        return cluster;
    }
}
