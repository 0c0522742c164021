using AkkaKv.Resp;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

public sealed class SubcommandLoginTests : ProcessTestBase
{
    /// <summary>A password that starts like the name of a response file, and needs escaping in a URI.</summary>
    private const string Password = "@top:secret";

    [Fact]
    public async Task Subcommands_log_in_as_a_named_user_when_the_default_user_is_off()
    {
        var cluster = NewCluster(1);
        var server = cluster[1];
        server.Start();
        await server.ExpectAsync("SET color blue", "+OK");
        Assert.Equal("+OK", server.Ask($"ACL SETUSER ops on >{Password} ~* &* +@all"));
        var address = server.ToAddress() with { Credentials = new("ops", Password) };
        using (var client = new FailoverConnection([address]))
            client.Execute("ACL", "SETUSER", "default", "off").ThrowIfError();
        string[] named = ["--servers", $"{address}", "--user", "ops", "-a", Password];
        string[] uri = ["-u", $"redis://ops:{Uri.EscapeDataString(Password)}@{address}"];

        await ExpectAsync(ExitCode.RuntimeFailure, "NOAUTH", ["verify", "--servers", $"{address}"]);
        await ExpectAsync(ExitCode.RuntimeFailure, "NOAUTH", ["member", "remove", "2", "--servers", $"{address}"]);
        await ExpectAsync(ExitCode.Success, "voter, leader", ["member", "list", .. named]);
        await ExpectAsync(ExitCode.BadConfiguration, "WRONGPASS", ["status", .. uri, "-a", "wrong-secret"]);
        await ExpectAsync(ExitCode.Success, "leader", ["status", "--servers", $"{address}", "--user", "ops"], passwordVariable: Password);
        await ExpectAsync(ExitCode.Success, "read back", ["backup", Folder.At("backup"), .. named], passwordVariable: "overridden");
        await ExpectAsync(ExitCode.Success, "1 key", ["restore", Folder.At("backup"), "--force", .. uri]);
        await ExpectAsync(ExitCode.Success, "1 key", ["export", Folder.At("commands"), .. uri]);
        await ExpectAsync(ExitCode.Success, "Linearizable", ["verify", "--seconds", "3", "--clients", "1", .. named]);
        await ExpectAsync(ExitCode.Success, "SET", ["bench", "SET", "--seconds", "1", "--clients", "1", "--keys", "10", .. uri]);
        await ExpectAsync(ExitCode.RuntimeFailure, "exit code 1", ["restart", .. named, "--", "false"]);

        // The exit code of doctor also depends on the machine that runs the test.
        string[] doctor = ["doctor", "--config", cluster.ConfigFile, "--data", server.DataDirectory, .. named];
        var findings = await RunAsync(doctor, exitCode: null, $"{address} serves reads and writes");
        Assert.Contains("good    the last backup is from", findings, StringComparison.Ordinal);
        Assert.Contains($"the farthest voter, {address}, takes", findings, StringComparison.Ordinal);
        Assert.DoesNotContain("without a password", findings, StringComparison.Ordinal);
    }

    private static async Task ExpectAsync(int exitCode, string text, string[] arguments, string? passwordVariable = null)
    {
        var output = passwordVariable is null
            ? await RunAsync(arguments, exitCode)
            : await ServerBuild.Current.RunAsync(arguments, exitCode, environment: new() { ["AKKAKV_AUTH"] = passwordVariable });
        Assert.Contains(text, output, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", output, StringComparison.Ordinal);
    }
}
