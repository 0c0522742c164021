using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests a cluster whose servers authenticate each other with TLS.</summary>
[Collection(nameof(RealProcesses))]
public sealed class SecureClusterTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    [UnsupportedOSPlatform("windows")]
    public void Script_hides_only_the_keys(bool withGroup)
    {
        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite, Group = Owner | UnixFileMode.GroupRead;
        var folder = _folder.At("certificates");

        CertificateScript.Run("--group", withGroup ? $"{GetGroupId()}" : "", folder, "kv1");

        Assert.True(File.GetUnixFileMode(folder).HasFlag(UnixFileMode.OtherExecute));
        Assert.Equal(
            [
                ("authority.key", Owner), ("authority.pem", Group | UnixFileMode.OtherRead),
                ("kv1.key", withGroup ? Group : Owner), ("kv1.pem", Group | UnixFileMode.OtherRead),
            ],
            Directory.GetFileSystemEntries(folder).Order().Select(static file => (Path.GetFileName(file), File.GetUnixFileMode(file))));
    }

    [Fact]
    public async Task Server_logs_that_its_certificate_has_expired_and_that_its_CA_will()
    {
        using var certificates = new CertificateFolder();
        var (certificate, key) = certificates.Write("kv1", isExpired: true);
        var (config, _) = _folder.Configure(1);
        File.AppendAllText(config, $$"""
            akkakv.tls { certificate-file = "{{certificate}}", key-file = "{{key}}", ca-file = "{{certificates.AuthorityFile}}" }
            """);

        await using var server = new ServerProgram("serve", "--config", config, "--data", _folder.At("1"));

        await server.WaitForOutputAsync($"The certificate CN=kv1 in {certificate} expired at");
        await server.WaitForOutputAsync($"The CA CN=authority in {certificates.AuthorityFile} expires at");
    }

    /// <param name="isPortable">True to use the portable I/O of macOS and Windows.</param>
    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TLS_cluster_replicates_and_survives_a_kill(bool isPortable)
    {
        CertificateScript.Run(_folder.At("certificates"), "127.0.0.1");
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

    [DllImport("libc", EntryPoint = "getegid")]
    private static extern uint GetGroupId();
}
