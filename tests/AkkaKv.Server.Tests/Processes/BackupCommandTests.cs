using System.Globalization;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Runs the subcommands as an operator would, over mutual TLS.</summary>
public sealed class BackupCommandTests : ProcessTestBase
{
    internal static readonly string[] Writes =
    [
        "SET text blue", "SET gone soon PX 1", "SET session 1 PXAT 4102444800000", "RPUSH list a b c", "SADD set a b c",
        "ZADD scores 1.5 a -inf b", "HSET hash a 1 b 2", "HPEXPIREAT hash 4102444800000 FIELDS 1 a", "XADD stream 1-1 a 1",
        "XADD stream 2-1 a 2", "XDEL stream 1-1", "XGROUP CREATE stream group 0",
        "XREADGROUP GROUP group reader STREAMS stream >", "XADD empty 5-1 a 1", "XDEL empty 5-1", "SELECT 3", "SET other database",
    ];

    internal static readonly string[] Reads =
    [
        "SELECT 0", "GET text", "GET gone", "GET session", "PEXPIRETIME session", "LRANGE list 0 -1", "SMEMBERS set",
        "ZRANGE scores 0 -1 WITHSCORES", "HGETALL hash", "HPEXPIRETIME hash FIELDS 2 a b", "XRANGE stream - +",
        "XPENDING stream group", "XLEN empty", "LRANGE long 0 -1", "SELECT 3", "GET other",
    ];

    [Fact]
    public async Task Backup_and_restore_over_TLS_preserve_all_data()
    {
        var certificates = Own(new CertificateFolder());
        var (certificate, key) = certificates.Write("both");
        var server = NewCluster(1, $$"""
            tls {
              certificate-file = "{{certificate}}", key-file = "{{key}}", authority-file = "{{certificates.AuthorityFile}}"
              clients = on, client-certificates = on
            }
            """)[1];
        string[] options = ["--cacert", certificates.AuthorityFile, "--cert", certificate, "--key", key, "--servers", server.Address];
        server.Start();
        await server.Process.EventuallyAsync(
            async () => (await Subcommand.InvokeAsync(["status", .. options])).ExitCode == ExitCode.Success, "the server is ready");
        var tls = new Tls { CaFile = certificates.AuthorityFile, CertificateFile = certificate, KeyFile = key };
        using var client = new FailoverConnection([server.ToAddress() with { Tls = tls }]);
        Assert.DoesNotContain(Writes.Select(line => client.Execute(line.Split(' '))), reply => reply.IsError);
        client.Execute("SELECT", "0");
        client.Execute(["RPUSH", "long", .. Enumerable.Range(0, 2000).Select(i => i.ToString(CultureInfo.InvariantCulture))]);
        Assert.Equal("blue", await RunAsync([.. options, "GET", "text"]));
        var before = Reads.Select(line => client.Execute(line.Split(' ')).ToString()).ToList();

        var file = Folder.At("backup");
        await RunAsync(["backup", file, .. options], ExitCode.Success, "read back");
        await RunAsync(["backup", file, .. options], ExitCode.RuntimeFailure, "exists");
        client.Execute("SET", "text", "green");
        client.Execute("SET", "later", "1");

        await RunAsync(["restore", file, .. options], ExitCode.RuntimeFailure, "--force");
        Assert.Equal("green", client.Execute("GET", "text").Text);
        await RunAsync(["restore", file, .. options, "--force"], ExitCode.Success, "10 keys");
        Assert.Equal(before, Reads.Select(line => client.Execute(line.Split(' ')).ToString()));

        using var otherAuthority = new CertificateFolder();
        string[] untrusting = ["--cacert", otherAuthority.AuthorityFile, "--servers", server.Address, "PING"];
        await RunAsync(untrusting, ExitCode.BadConfiguration, $"was not signed by {otherAuthority.AuthorityFile}");

        await RunAsync(["verify", .. options, "--seconds", "1"], ExitCode.Success, "Linearizable");

        var bytes = await File.ReadAllBytesAsync(file);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);
        await RunAsync(["restore", file, .. options, "--force"], ExitCode.RuntimeFailure, "not a valid backup");
        client.Execute("SELECT", "0");
        Assert.Equal("blue", client.Execute("GET", "text").Text);
    }
}
