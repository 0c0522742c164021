using System.Globalization;
using AkkaKv.Cli;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Runs the subcommands as an operator would, as processes and over mutual TLS.</summary>
[Collection(nameof(RealProcesses))]
public sealed class BackupCommandTests : IDisposable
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

    private readonly TemporaryFolder _folder = new();
    private readonly CertificateFolder _certificates = new();
    private readonly Tls _tls;

    public BackupCommandTests()
    {
        var (certificate, key) = _certificates.Write("both");
        _tls = new Tls { CaFile = _certificates.AuthorityFile, CertificateFile = certificate, KeyFile = key };
    }

    public void Dispose()
    {
        _folder.Dispose();
        _certificates.Dispose();
    }

    [Fact]
    public async Task Backup_and_restore_over_TLS_preserve_all_data()
    {
        var (config, ports) = _folder.Configure(1);
        await File.AppendAllTextAsync(
            config,
            $$"""
            akkakv.tls {
              certificate-file = "{{_tls.CertificateFile}}", key-file = "{{_tls.KeyFile}}", authority-file = "{{_tls.CaFile}}"
              clients = on, client-certificates = on
            }
            """);
        var server = $"127.0.0.1:{ports[1]}";
        await using var running = new ServerProgram("--config", config, "--server", "1", "--data", _folder.At("1"));
        await running.EventuallyAsync(
            async () => await RunAsync("status", "--servers", server) is (ExitCode.Success, _), "the server is ready");
        using var client = Terminal.Connect([new ServerAddress("127.0.0.1", ports[1]) { Tls = _tls }]);
        Assert.DoesNotContain(Writes.Select(line => client.Execute(line.Split(' '))), reply => reply.IsError);
        client.Execute("SELECT", "0");
        client.Execute(["RPUSH", "long", .. Enumerable.Range(0, 2000).Select(i => i.ToString(CultureInfo.InvariantCulture))]);
        Assert.Equal((0, "blue"), await RunAsync("--servers", server, "GET", "text"));
        var before = Reads.Select(line => client.Execute(line.Split(' ')).ToString()).ToList();

        var file = _folder.At("backup");
        Assert.Equal((ExitCode.Success, "read back"), Excerpt(await RunAsync("backup", file, "--servers", server), "read back"));
        Assert.Equal((ExitCode.RuntimeFailure, "exists"), Excerpt(await RunAsync("backup", file, "--servers", server), "exists"));
        client.Execute("SET", "text", "green");
        client.Execute("SET", "later", "1");

        Assert.Equal((ExitCode.RuntimeFailure, "--force"), Excerpt(await RunAsync("restore", file, "--servers", server), "--force"));
        Assert.Equal("green", client.Execute("GET", "text").Text);
        Assert.Equal((ExitCode.Success, "10 keys"), Excerpt(await RunAsync("restore", file, "--servers", server, "--force"), "10 keys"));
        Assert.Equal(before, Reads.Select(line => client.Execute(line.Split(' ')).ToString()));

        using var otherAuthority = new CertificateFolder();
        await using var untrusting = new ServerProgram("--cacert", otherAuthority.AuthorityFile, "--servers", server, "PING");
        Assert.Equal(ExitCode.BadConfiguration, await untrusting.ExitCodeAsync());
        Assert.Contains($"was not signed by {otherAuthority.AuthorityFile}", untrusting.Output, StringComparison.Ordinal);

        var verified = await RunAsync("verify", "--servers", server, "--seconds", "1");
        Assert.Equal((ExitCode.Success, "Linearizable"), Excerpt(verified, "Linearizable"));

        var bytes = await File.ReadAllBytesAsync(file);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);
        var refused = await RunAsync("restore", file, "--servers", server, "--force");
        Assert.Equal((ExitCode.RuntimeFailure, "not a valid backup"), Excerpt(refused, "not a valid backup"));
        client.Execute("SELECT", "0");
        Assert.Equal("blue", client.Execute("GET", "text").Text);
    }

    private async Task<(int Code, string Output)> RunAsync(params string[] arguments)
    {
        var servers = Array.IndexOf(arguments, "--servers");
        string[] tls = ["--cacert", _tls.CaFile!, "--cert", _tls.CertificateFile!, "--key", _tls.KeyFile!];
        await using var program = new ServerProgram([.. arguments[..servers], .. tls, .. arguments[servers..]]);
        var code = await program.ExitCodeAsync();
        return (code, program.Output);
    }

    /// <summary>Reduces the output to the expected text if it contains it, so that a failed assertion shows the whole output.</summary>
    private static (int Code, string Output) Excerpt((int Code, string Output) result, string expected) =>
        result.Output.Contains(expected, StringComparison.Ordinal) ? (result.Code, expected) : result;
}
