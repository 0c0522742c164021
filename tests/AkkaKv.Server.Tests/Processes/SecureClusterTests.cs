using System.Diagnostics;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests a cluster whose servers authenticate each other with TLS.</summary>
[Collection(nameof(RealProcesses))]
public sealed class SecureClusterTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <param name="isPortable">True to use the portable I/O of macOS and Windows.</param>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TLS_cluster_replicates_and_survives_a_kill(bool isPortable)
    {
        if (!TryCreateCertificates("127.0.0.1"))
            return; // OpenSSL is not installed.
        var (config, ports) = _folder.Configure(3);
        File.AppendAllText(config, $$"""
            akkakv.tls {
              certificate-file = "{{_folder.At("certificates/127.0.0.1.pem")}}"
              key-file = "{{_folder.At("certificates/127.0.0.1.key")}}"
              authority-file = "{{_folder.At("certificates/authority.pem")}}"
            }
            """);
        await using var cluster = new ServerProgram(isPortable, "cluster", "--config", config, "--data", _folder.At("data"));
        await cluster.WaitForOutputAsync("All servers are ready");

        Assert.Equal("+OK", await RedisClient.SendAsync(ports[1], "PUT color blue"));
        ClusterCommandTests.KillServer(_folder.At("data/1"));
        await cluster.EventuallyAsync(
            async () => await RedisClient.SendAsync(ports[4], "PUT color green") == "+OK", "the other servers accept writes");
        Assert.Equal("green", await RedisClient.SendAsync(ports[7], "GET color"));
        await cluster.EventuallyAsync(
            async () => await RedisClient.SendAsync(ports[1], "GET color") == "green", "the server that was killed answers again");

        cluster.Terminate();
        Assert.Equal(ExitCode.Success, await cluster.ExitCodeAsync());
        Assert.DoesNotContain("trusted", cluster.Output, StringComparison.Ordinal);
    }

    /// <summary>Creates certificates with the script that operators use.</summary>
    private bool TryCreateCertificates(string host)
    {
        try
        {
            using var openssl = Process.Start("openssl", "version");
            openssl.WaitForExit();
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }

        var file = Path.Combine(AppContext.BaseDirectory, "deploy", "certificates.sh");
        using var script = Process.Start(file, [_folder.At("certificates"), host]);
        script.WaitForExit();
        Assert.Equal(0, script.ExitCode);
        return true;
    }
}
