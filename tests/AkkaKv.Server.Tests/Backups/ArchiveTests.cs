using System.Globalization;
using AkkaKv.Core.State;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Tests.RoundTrip;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Continuous backup of one store. <c>ArchiveJourney</c> has failing servers and shards.</summary>
public sealed class ArchiveTests : ArchiveTestBase
{
    [Fact]
    public async Task Every_time_is_recovered_across_a_pause_and_no_damage_is_passed_over()
    {
        var server = await StartServerAsync();
        var archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        List<string> times = [await WriteAsync(server, "1"), await WriteAsync(server, "2")];
        await archiver.StopAsync();
        Assert.Contains("Stopped. All writes until", archiver.Output);
        var segmentsBefore = Segments.Count;

        times.Add(await WriteAsync(server, "3"));
        archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        times.Add(await WriteAsync(server, "4"));
        await archiver.StopAsync();

        // No entry follows this time, yet the archive knows that.
        Assert.Equal("4", Recover(archiver.Output.Split("All writes until ")[1].Split(' ')[0]));
        Assert.Single(Backups);
        Assert.Equal(["1", "2", "3", "4"], times.Select(Recover));
        Assert.DoesNotContain("gap", await RunAsync(["backup", Series, "--list"], 0, "recoverable: store"));
        await RunAsync(["backup", Series, "--check"], 0, "has no gap and no damage");
        await RestoreAsync(server, ["--until", "2099-01-01"], ExitCode.RuntimeFailure, "is after the end of");
        await RestoreAsync(server, ["--until", "2001-01-01"], ExitCode.RuntimeFailure, "is before all backups");
        await RestoreAsync(server, ["--until", times[1]], 0, "Restored 1 key");
        Assert.Equal("2", Read(server));
        await RestoreAsync(server, [], 0, "Restored 1 key");
        Assert.Equal("4", Read(server));

        // This segment has the third write.
        var (file, content) = (Segments[segmentsBefore], File.ReadAllBytes(Segments[segmentsBefore]));
        File.WriteAllBytes(file, content[..^1]);
        await AssertEndsEarlyAsync("is damaged");
        var differing = ArchiveSegment.Decode(content, BaseBackup.Read(BackupLocation.Local(Backups[0])).Parts[0].Cluster);
        differing.Confirm(time: 0, new StateChecksum(1));
        File.WriteAllBytes(file, differing.Encode());
        await AssertEndsEarlyAsync("but the servers had");
        File.Delete(file);
        await AssertEndsEarlyAsync("lacks the entries");
        await RunAsync(["backup", Series, "--list"], 0, "gap");

        async Task AssertEndsEarlyAsync(string problem)
        {
            var error = await RestoreAsync(server, [], ExitCode.RuntimeFailure, problem, "The last time that can be recovered");
            Assert.Equal("4", Read(server));
            Assert.Equal("2", Recover(error.Split(' ')[^1].TrimEnd('.')));
            Assert.Throws<InvalidBackupException>(() => Recover(times[3]));
            await RunAsync(["backup", Series, "--check"], ExitCode.RuntimeFailure, problem, "has 1 problem");
        }
    }

    [Fact]
    public async Task Outage_of_the_storage_leaves_no_gap_and_stops_the_recorded_time()
    {
        var (s3, server) = (Own(new MockS3 { OutageMax = TimeSpan.Zero }), await StartServerAsync());
        var archiver = Own(new RunningArchiver(server, () => s3.At("kv/")));
        await archiver.WaitUntilStoredAsync();

        s3.Intercept = static (_, http) => MockS3.Refuse(http, 503, "SlowDown");
        var during = await WriteAsync(server, "1");
        await archiver.WaitForOutputAsync("Storing the log has failed");
        await WriteAsync(server, "2");
        await Task.Delay(2 * RunningArchiver.Quick.RecordInterval);
        Assert.True(archiver.ReadRecordedTime() <= DateTimeOffset.Parse(during, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds());

        s3.Intercept = static (_, _) => false;
        await archiver.WaitUntilStoredAsync();
        await archiver.StopAsync();
        Assert.Contains("Storing the log works again", archiver.Output);
        Assert.Equal(("1", "2"), (Recover(s3.At("kv/"), during), Recover(s3.At("kv/"), until: null)));
    }

    [HeavyFact]
    public async Task Gap_is_reported_old_files_go_and_another_store_does_not_continue_the_series()
    {
        var server = await StartServerAsync(SmallRetention);
        var archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        var early = await WriteAsync(server, "early");
        await archiver.StopAsync();

        // The server deletes its log although the archiver has not read it.
        DisplaceLog(server);
        var lost = await WriteAsync(server, "lost");
        await WriteAsync(server, "later");
        archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        await archiver.StopAsync();
        Assert.Contains("The archive has a gap", archiver.Output);
        Assert.Equal(("early", "later"), (Recover(early), Recover(until: null)));
        Assert.Contains("The last time that can be recovered", Assert.Throws<InvalidBackupException>(() => Recover(lost)).Message);
        Assert.Matches("recoverable.*\n.*gap\n.*recoverable", await RunAsync(["backup", Series, "--list"]));
        await RunAsync(["backup", Series, "--check"], ExitCode.RuntimeFailure, "lacks the entries");

        var (oldFiles, retention) = (Backups.Concat(Segments).ToList(), TimeSpan.FromSeconds(2));
        archiver = Follow(server, RunningArchiver.Quick with { Retention = retention });
        await Wait.UntilAsync(() => !oldFiles.Exists(File.Exists));
        await archiver.StopAsync();
        Assert.Equal("later", Recover($"{DateTimeOffset.UtcNow - retention:O}"));
        await RunAsync(["backup", Series, "--check"]);

        // The series is emptied under the archiver, and gets a new backup.
        archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        Backups.ForEach(File.Delete);
        await archiver.WaitForOutputAsync("read back and verified");
        await archiver.StopAsync();

        // Another store takes the place of this one, and must not become the newest state.
        server.Kill();
        var replacement = await StartServerAsync();
        await WriteAsync(replacement, "replacement");
        await RunAsync(["backup", Series, "--follow", "--servers", replacement.Address], ExitCode.RuntimeFailure, "is of another store");
        await RestoreAsync(replacement, [], 0);
        Assert.Equal("later", Read(replacement));
    }

    [HeavyFact]
    public async Task Series_of_plain_backups_is_continued_and_a_damaged_one_does_not_displace_an_older()
    {
        var server = await StartServerAsync();
        await server.ExpectAsync($"SET ballast {new string('x', 60_000)}", "+OK");
        foreach (var value in new[] { "1", "2", "3" })
        {
            await WriteAsync(server, value);
            await RunAsync(["backup", Series, "--servers", server.Address]);
        }

        var archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        await archiver.StopAsync();
        await RunAsync(["backup", Series, "--check"], 0, "without a log", "has no gap and no damage");

        var (plain, content) = (Backups, File.ReadAllBytes(Backups[2]));
        content[^100] ^= 1;
        File.WriteAllBytes(plain[2], content);
        await Task.Delay(TimeSpan.FromSeconds(3));
        archiver = Follow(server, RunningArchiver.Quick with { Retention = TimeSpan.FromSeconds(3) });
        await archiver.WaitForOutputAsync($"Deleted {plain[0]}");
        await archiver.StopAsync();
        Assert.Contains("The backup before it is kept", archiver.Output);
        Assert.Contains(plain[1], Backups);
    }

    [HeavyFact]
    public async Task Archiver_that_was_given_one_server_continues_at_another()
    {
        var cluster = NewCluster(3);
        await cluster.StartAllAsync();
        var archiver = Follow(cluster[1]);
        await archiver.WaitUntilStoredAsync();

        cluster[1].Kill();
        await WriteAsync(cluster[2], "later");
        await archiver.StopAsync();

        Assert.Equal("later", Recover(until: null));
    }

    /// <summary>The replay compares the server's checksums, which cover the result of every command.</summary>
    [HeavyTheory]
    [InlineData("")]
    [InlineData("tiering = on, max-memory = 4MiB, snapshot-after = 1MiB")]
    [InlineData("max-memory = 4MiB, max-memory-policy = allkeys-lru")]
    public async Task Replay_of_random_commands_gives_the_results_of_the_server(string settings)
    {
        var server = await StartServerAsync(settings);
        using var client = server.Connect();
        client.RequireAll([.. new RandomDataset(seed: 1).Indexes()]);
        var archiver = Follow(server, RunningArchiver.Quick with { LogBytesMin = 8 << 20 });
        await archiver.WaitUntilStoredAsync();
        var (random, commands) = (new Random(1), new RandomCommands(new Random(2)));
        for (var round = 0; round < 300; round++)
        {
            client.Pipeline([.. Enumerable.Range(0, 40).Select(_ => commands.Next()).Where(IsHarmless)]);
            client.Pipeline([.. Enumerable.Range(0, 40).Select(_ => Filler())]);
        }

        await archiver.StopAsync();
        Assert.True(Backups.Count > 1, archiver.Output);
        await RunAsync(["backup", Series, "--check"], 0, "has no gap and no damage");
        await RunAsync(["backup", Folder.At("whole"), "--from", Backups[0], "--until", "end"]);
        Assert.True(BackupFile.Read(BackupAt("whole"), static _ => new SnapshotReader()).Parts[0].CountOf(0).Keys > 0);

        static bool IsHarmless(string[] command) => command[0].ToUpperInvariant() is not ("ACL" or "CONFIG" or "FLUSHALL" or "FLUSHDB");

        string[] Filler() => random.Next(6) switch
        {
            0 => ["APPEND", $"filler:{random.Next(2000)}", "more"],
            1 => ["PEXPIRE", $"filler:{random.Next(2000)}", $"{random.Next(1, 5000)}"],
            2 => ["HSET", $"doc:{random.Next(500)}", "t", $"word{random.Next(50)}", "weight", $"{random.Next()}"],
            3 => ["EVAL", "return redis.call('set', 'found', redis.call('ft.search', 'shared', ARGV[1])[1])", "0", "word1"],
            _ => ["SET", $"filler:{random.Next(2000)}", new string('x', random.Next(8000))],
        };
    }

    [Theory]
    [InlineData("backup file --follow", "--follow requires a series")]
    [InlineData("backup series/ --retain 7d", "--retain requires --follow")]
    [InlineData("backup series/ --follow --retain 7", "one of the units ms, s, m, h, d, not '7'")]
    [InlineData("backup series/ --follow --interval 5m", "--interval may be at most 60s")]
    [InlineData("backup series/ --follow --keep 7", "--follow cannot be combined with --keep")]
    [InlineData("backup series/ --list --check", "--list cannot be combined with --check")]
    public Task Options_that_do_not_fit_are_refused(string command, string error) =>
        RunAsync([.. command.Split(' '), "--servers", $"127.0.0.1:{FreePorts.Take(1)[0]}"], exitCode: 2, error);

    private static string Read(ServerUnderTest server)
    {
        using var client = server.Connect();
        return client.Require("GET", "value").Text;
    }

    private Task<string> RestoreAsync(ServerUnderTest server, string[] options, int exitCode, params string[] parts) =>
        RunAsync(["restore", Series, .. options, "--force", "--servers", server.Address], exitCode, parts);
}
