using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests a cluster whose servers authenticate each other with TLS.</summary>
public sealed class SecureClusterTests : ProcessTestBase
{
    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    [UnsupportedOSPlatform("windows")]
    public void Script_hides_only_the_keys(bool withGroup)
    {
        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite, Group = Owner | UnixFileMode.GroupRead;
        var folder = Folder.At("certificates");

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
        var cluster = NewCluster(1, $$"""
            tls { certificate-file = "{{certificate}}", key-file = "{{key}}", ca-file = "{{certificates.AuthorityFile}}" }
            """);

        var server = Start(["serve", "--config", cluster.ConfigFile, "--data", Folder.At("1")]);

        await server.WaitForOutputAsync($"The certificate CN=kv1 in {certificate} expired at");
        await server.WaitForOutputAsync($"The CA CN=authority in {certificates.AuthorityFile} expires at");
    }

    /// <param name="isPortable">True to use the portable I/O of macOS and Windows.</param>
    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TLS_cluster_replicates_and_survives_a_kill(bool isPortable)
    {
        CertificateScript.Run(Folder.At("certificates"), "127.0.0.1");
        var cluster = NewCluster(3, $$"""
            tls {
              certificate-file = "{{Folder.At("certificates/127.0.0.1.pem")}}"
              key-file = "{{Folder.At("certificates/127.0.0.1.key")}}"
              authority-file = "{{Folder.At("certificates/authority.pem")}}"
            }
            """);
        var program = Start(
            ["cluster", "--config", cluster.ConfigFile, "--data", Folder.At("data")],
            isPortable ? new() { ["AKKAKV_TEST_PORTABLE"] = "1" } : null);
        await program.WaitForOutputAsync("All servers are ready");

        Assert.Equal("+OK", cluster[1].Ask("PUT color blue"));
        ClusterCommandTests.KillServer(Folder.At("data/1"));
        await program.EventuallyAsync(() => cluster[2].Ask("PUT color green") == "+OK", "the other servers accept writes");
        Assert.Equal("green", cluster[3].Ask("GET color"));
        await program.EventuallyAsync(() => cluster[1].Ask("GET color") == "green", "the server that was killed answers again");

        program.Terminate();
        Assert.Equal(ExitCode.Success, await program.ExitCodeAsync());
        Assert.DoesNotContain("trusted", program.Output, StringComparison.Ordinal);
    }

    [DllImport("libc", EntryPoint = "getegid")]
    private static extern uint GetGroupId();
}
