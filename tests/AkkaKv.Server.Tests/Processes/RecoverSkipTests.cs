using System.Text.RegularExpressions;
using AkkaKv.Core.State;
using AkkaKv.Hosting;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Recovery;
using AkkaKv.Storage;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>What <c>recover --skip</c> shows, refuses and keeps. The fault tests have commands that need it.</summary>
public sealed class RecoverSkipTests : ProcessTestBase
{
    [Theory]
    [InlineData("0")]
    [InlineData("-3")]
    [InlineData("3.")]
    [InlineData("3.1.2")]
    [InlineData("3-1")]
    public void Malformed_value_is_refused(string text) => Assert.Throws<ConfigurationProblemException>(() => SkipTarget.Parse(text));

    [Fact]
    public async Task Named_commands_are_shown_and_left_out_and_a_wrong_name_changes_nothing()
    {
        var server = await StartServerAsync("max-value-size = 4MiB, log-segment-size = 16MiB, tiering = on");
        using var client = server.Connect();
        client.Require("SET", "old", new string('o', 100_000));
        client.Require("BGREWRITEAOF");
        await server.Process.WaitForOutputAsync("The requested snapshot is written");
        client.RequireAll([["INCR", "count"], ["INCR", "count"], ["INCR", "count"]]);
        client.RequireAll([["MULTI"], ["SET", "queued", "1"], ["APPEND", "old", "x"], ["EXEC"]]);
        client.Require("SET", "long", "\u001b" + new string('v', 3_000_000));
        client.Require("ACL", "SETUSER", "reader", "on", ">hunter2");
        client.Require("INCR", "count");
        server.Kill();
        var (pipeline, transaction, upload, user) = (Find("incr"), Find("transaction"), Find("uploadcommit"), Find("acl|setuser"));

        await AssertRefusedAsync("1", "its snapshot ends with entry");
        await AssertRefusedAsync($"{user + 1000}", "log ends with entry");
        await AssertRefusedAsync($"{pipeline}", $"{pipeline}.0 (INCR), {pipeline}.1 (INCR), {pipeline}.2 (INCR)");
        await AssertRefusedAsync($"{transaction}.1", $"{transaction}.0 (TRANSACTION)");

        var shown = await RecoverAsync(ExitCode.Success, $"{pipeline}.1", $"{transaction}", $"{upload}", $"{user}");

        Assert.Contains("MULTI\n  SET 'queued' '1'\n  APPEND 'old' 'x'\n  EXEC", shown);
        Assert.Matches(@"SET 'long' '\\x1bv{399}\.\.\. \(2999601 more bytes\)'", shown);
        Assert.Contains("ACL SETUSER (its arguments are not shown)", shown);
        var end = long.Parse(Regex.Match(shown, @"log ends with entry (\d+)").Groups[1].Value, null);
        Assert.Matches($@"Command {pipeline}\.1 will be left out.* later entries, of which there are {end - pipeline}\.", shown);
        server.Start();
        await server.ExpectAsync("GET count", "3");
        Assert.Equal((":0", ":100000"), (server.Ask("EXISTS queued long"), server.Ask("STRLEN old")));
        Assert.StartsWith("-WRONGPASS", server.Ask("AUTH reader hunter2"), StringComparison.Ordinal);

        long Find(string name)
        {
            using var storage = OfflineStorage.Open(LocalFiles.In(server.DataDirectory));
            return storage.ReadAfter(storage.Snapshot.Index).SelectMany(static entry => SkippedCommands.ListCandidates(entry, new()))
                .First(one => one.Command.Name == name).Position.Index.Value;
        }

        Task<string> RecoverAsync(int exitCode, params string[] skips) =>
            RunAsync(["recover", .. server.Arguments, "--yes", .. skips.SelectMany(static skip => new[] { "--skip", skip })], exitCode);

        async Task AssertRefusedAsync(string skip, string reason)
        {
            Assert.Contains(reason, await RecoverAsync(ExitCode.BadConfiguration, skip));
            Assert.Empty(Directory.GetDirectories(server.DataDirectory, "before-recovery-*"));
        }
    }
}
