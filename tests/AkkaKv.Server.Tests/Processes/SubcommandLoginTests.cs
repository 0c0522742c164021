using AkkaKv.Cli;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

[Collection(nameof(RealProcesses))]
public sealed class SubcommandLoginTests : IDisposable
{
    /// <summary>A password that starts like the name of a response file, and needs escaping in a URI.</summary>
    private const string Password = "@top:secret";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Subcommands_log_in_as_a_named_user_when_the_default_user_is_off()
    {
        var (config, ports) = _folder.Configure(1);
        await using var server = new ServerProgram("--config", config, "--server", "1", "--data", _folder.At("1"));
        await server.EventuallyAsync(async () => await RedisClient.SendAsync(ports[1], "SET color blue") == "+OK", "the server is ready");
        Assert.Equal("+OK", await RedisClient.SendAsync(ports[1], $"ACL SETUSER ops on >{Password} ~* &* +@all"));
        var address = new ServerAddress("127.0.0.1", ports[1]) { Credentials = new("ops", Password) };
        using (var client = Terminal.Connect([address]))
            client.Execute("ACL", "SETUSER", "default", "off").ThrowIfError();
        string[] named = ["--servers", $"{address}", "--user", "ops", "-a", Password];
        string[] uri = ["-u", $"redis://ops:{Uri.EscapeDataString(Password)}@{address}"];

        await ExpectAsync(ExitCode.RuntimeFailure, "NOAUTH", ["verify", "--servers", $"{address}"]);
        await ExpectAsync(ExitCode.RuntimeFailure, "NOAUTH", ["member", "remove", "2", "--servers", $"{address}"]);
        await ExpectAsync(ExitCode.Success, "voter, leader", ["member", "list", .. named]);
        await ExpectAsync(ExitCode.BadConfiguration, "WRONGPASS", ["status", .. uri, "-a", "wrong-secret"]);
        await ExpectAsync(ExitCode.Success, "leader", ["status", "--servers", $"{address}", "--user", "ops"], passwordVariable: Password);
        await ExpectAsync(ExitCode.Success, "read back", ["backup", _folder.At("backup"), .. named], passwordVariable: "overridden");
        await ExpectAsync(ExitCode.Success, "1 key", ["restore", _folder.At("backup"), "--force", .. uri]);
        await ExpectAsync(ExitCode.Success, "1 key", ["export", _folder.At("commands"), .. uri]);
        await ExpectAsync(ExitCode.Success, "Linearizable", ["verify", "--seconds", "1", "--clients", "1", .. named]);
        await ExpectAsync(ExitCode.Success, "SET", ["bench", "SET", "--seconds", "1", "--clients", "1", "--keys", "10", .. uri]);
        await ExpectAsync(ExitCode.RuntimeFailure, "exit code 1", ["restart", .. named, "--", "false"]);

        // The exit code of doctor also depends on the machine that runs the test.
        await using var doctor = new ServerProgram(["doctor", "--config", config, "--data", _folder.At("1"), .. named]);
        await doctor.ExitCodeAsync();
        Assert.Contains($"{address} serves reads and writes", doctor.Output, StringComparison.Ordinal);
    }

    private static async Task ExpectAsync(int exitCode, string text, string[] arguments, string? passwordVariable = null)
    {
        Dictionary<string, string> environment = passwordVariable is null ? [] : new() { ["AKKAKV_AUTH"] = passwordVariable };
        await using var program = new ServerProgram(environment, arguments);
        Assert.True(await program.ExitCodeAsync() == exitCode, program.Output);
        Assert.Contains(text, program.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", program.Output, StringComparison.Ordinal);
    }
}
