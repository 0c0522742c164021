using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Server.Tests.RoundTrip;
using AkkaKv.Server.Tests.Transfer;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Continuous backup of one server process. <c>ArchiveJourney</c> has failing servers and shards.</summary>
public sealed class ArchiveTests : ProcessTestBase
{
    private const string SmallRetention = "snapshot-after = 1MiB, log-retention = 1MiB";

    private string Series => Directory.CreateDirectory(Folder.At("series")).FullName + Path.DirectorySeparatorChar;

    private List<string> Segments =>
    [
        .. Directory.GetFiles(Series, "*.log", SearchOption.AllDirectories).Where(static file => !NameOf(file).IsEmpty)
            .Order(StringComparer.Ordinal),
    ];

    private List<string> Backups => [.. Directory.GetFiles(Series, "*.backup").Order(StringComparer.Ordinal)];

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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Backup_that_is_ahead_of_the_archived_log_leaves_no_gap_before_it(bool hasArchivedAWrite)
    {
        var server = await StartServerAsync();
        var archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        if (hasArchivedAWrite)
            await WriteAsync(server, "0");
        await archiver.StopAsync();
        var between = await WriteAsync(server, "1");
        await WriteAsync(server, "2");
        await RunAsync(["backup", Series, "--servers", server.Address]);

        await ArchiveOnceAsync(server);

        Assert.Equal(("1", "2"), (Recover(between), Recover(until: null)));
        await RunAsync(["backup", Series, "--check"], 0, "has no gap and no damage");
    }

    [HeavyFact]
    public async Task Log_before_a_backup_is_taken_from_the_server_that_still_has_it()
    {
        var cluster = NewCluster(3);
        await cluster.StartAllAsync();
        await RestartAsync(cluster[1], () => cluster.Configure(SmallRetention));
        await ArchiveOnceAsync(cluster[1]);
        var between = await WriteAsync(cluster[1], "1");
        DisplaceLog(cluster[1]);
        await WriteAsync(cluster[1], "2");
        await RunAsync(["backup", Series, "--servers", cluster[1].Address]);

        await ArchiveOnceAsync(cluster[1]);

        Assert.Equal(("1", "2"), (Recover(between), Recover(until: null)));
    }

    [Fact]
    public async Task Damaged_segment_that_ends_at_a_backup_is_not_needed()
    {
        var server = await StartServerAsync();
        await ArchiveOnceAsync(server);
        await WriteAsync(server, "1");
        await RunAsync(["backup", Series, "--servers", server.Address]);
        await WriteAsync(server, "2");
        await ArchiveOnceAsync(server);

        var last = BaseBackup.Read(BackupLocation.Local(Backups[^1])).Parts[0].Position.Index;
        var name = NameOf(Segments[0]) with { Last = last };
        File.WriteAllText(Path.Combine(Path.GetDirectoryName(Segments[0])!, $"{name}"), "damaged");

        Assert.Equal("2", Recover(until: null));
    }

    [HeavyFact]
    public async Task Log_of_an_older_copy_is_not_joined_to_the_archived_one()
    {
        var server = await StartOlderCopyAsync();

        var time = "";
        while (IndexOf(server) < NameOf(Segments[^1]).Last.Value + 10)
            time = await WriteAsync(server, "second");
        await WriteAsync(server, "later");
        await RunAsync(["backup", Series, "--servers", server.Address]);
        await ArchiveOnceAsync(server);

        Assert.Contains("lacks the entries", Assert.Throws<InvalidBackupException>(() => Recover(time)).Message);
        Assert.Equal("later", Recover(until: null));
    }

    [HeavyTheory]
    [InlineData(1, "is after the end of")]
    [InlineData(2, "has another entry")]
    public async Task Backup_of_an_older_copy_at_the_end_of_a_segment_is_not_joined_to_the_archive(int segmentFromEnd, string problem)
    {
        var server = await StartOlderCopyAsync();
        var last = NameOf(Segments[^segmentFromEnd]).Last.Value;
        while (IndexOf(server) < last)
            await server.ExpectAsync("SET value second", "+OK");
        var report = await RunAsync(["backup", Series, "--servers", server.Address]);
        Prerequisite.Require(report.Contains($"entry {last},", StringComparison.Ordinal) ? null : $"it needs entry {last}: {report}");

        await RunAsync(["backup", Series, "--follow", "--servers", server.Address], ExitCode.RuntimeFailure, "does not continue");
        await RunAsync(["backup", Series, "--check"], ExitCode.RuntimeFailure, problem);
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
    public async Task Shard_that_joins_a_plain_store_is_archived_and_its_missing_log_is_noticed()
    {
        TransferStore first = Own(new TransferStore(isClusterMode: true)), second = Own(new TransferStore(isClusterMode: true));
        await Task.WhenAll(first.WaitUntilReadyAsync(), second.WaitUntilReadyAsync());
        var archiver = Follow(first.Server);
        await archiver.WaitUntilStoredAsync();
        await first.AddAsync(second);
        Assert.Equal("OK", first.Call("SHARD REBALANCE"));
        await first.WaitUntilSettledAsync(shards: 2);
        await archiver.WaitForOutputAsync("of 2 shards");
        await second.Server.ExpectAsync("SET a second", "+OK");
        await archiver.WaitUntilStoredAsync();

        second.Server.Kill();
        var lostAt = first.Server.ReadTime();
        await Wait.UntilAsync(() => first.Server.ReadTime() > lostAt + 11_000);
        await Assert.ThrowsAsync<IOException>(archiver.StopAsync);

        await RunAsync(["backup", Series, "--list"], 0, "the shards change");
        await RunAsync(["backup", Series, "--check"], ExitCode.RuntimeFailure, "The archived log of shard 1 ends at", "has 1 problem");
        await RunAsync(["backup", Folder.At("refused"), "--from", Series], ExitCode.RuntimeFailure, "--until end");
        await RunAsync(["backup", Folder.At("newest"), "--from", Series, "--until", "end"]);
        Assert.NotNull(BackupFile.Read(BackupAt("newest"), static _ => new SnapshotReader()).Parts[1].Find("a"u8));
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

    [HeavyFact]
    public async Task Store_that_was_set_back_to_older_files_does_not_continue_its_archive()
    {
        var server = await StartServerAsync();
        await CopyFilesAsync(server);
        var archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        await WriteAsync(server, "archived");
        await archiver.WaitUntilStoredAsync();

        await SetBackAsync(server);
        await Assert.ThrowsAsync<IOException>(() => archiver.WaitForOutputAsync("never"));
        var last = NameOf(Segments[^1]).Last.Value;
        await AssertRefusedAsync();
        for (var i = 0; i < last; i++)
            await server.ExpectAsync("SET value forked", "+OK");
        await AssertRefusedAsync();
        Assert.Equal("archived", Recover(until: null));

        Task AssertRefusedAsync() =>
            RunAsync(["backup", Series, "--follow", "--servers", server.Address], ExitCode.RuntimeFailure, "does not continue");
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

    /// <summary>Returns a time at which the key has this value.</summary>
    private static async Task<string> WriteAsync(ServerUnderTest server, string value)
    {
        await server.ExpectAsync($"SET value {value}", "+OK");
        var time = server.ReadTime();
        await Wait.UntilAsync(() => server.ReadTime() > time);
        return $"{DateTimeOffset.FromUnixTimeMilliseconds(time):O}";
    }

    private static long IndexOf(ServerUnderTest server)
    {
        using var client = server.Connect();
        return client.Require("BACKUP", "POSITION").Items[1].Integer;
    }

    /// <summary>Writes until a server with <see cref="SmallRetention"/> has deleted its next entry.</summary>
    private static void DisplaceLog(ServerUnderTest server)
    {
        var next = IndexOf(server) + 1;
        using var client = server.Connect();
        while (client.Require("BACKUP", "POSITION").Items[5].Integer <= next)
            client.Require("SET", "ballast", new string('x', 500_000));
    }

    private static async Task RestartAsync(ServerUnderTest server, Action whileStopped)
    {
        await server.StopCleanlyAsync();
        whileStopped();
        server.Start();
        await server.WaitUntilReadyAsync();
    }

    private static SegmentName NameOf(string file) => SegmentName.TryParse(Path.GetFileName(file))!;

    private static string Read(ServerUnderTest server)
    {
        using var client = server.Connect();
        return client.Require("GET", "value").Text;
    }

    private static string Recover(BackupLocation series, string? until)
    {
        // The stream alone must keep the result of a replay open.
        using var content = Open(series, until);
        GC.Collect();
        GC.WaitForPendingFinalizers();
        byte[] value = [];
        BackupFile.ReadItems("", content, (_, item, _) => value = item.Key.SequenceEqual("value"u8) ? item.Value.ToArray() : value);
        return Encoding.ASCII.GetString(value);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static Stream Open(BackupLocation series, string? until) => ArchiveRecovery.Resolve(series, until, TextWriter.Null).Open();
    }

    private string Recover(string? until) => Recover(BackupLocation.Local(Series), until);

    private RunningArchiver Follow(ServerUnderTest server, ArchiveOptions? options = null) =>
        Own(new RunningArchiver(server, () => BackupLocation.Local(Series), options));

    private async Task ArchiveOnceAsync(ServerUnderTest server)
    {
        var archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        await archiver.StopAsync();
    }

    /// <summary>Archives writes of a server in several segments, and restarts it with a copy of its files from before them.</summary>
    private async Task<ServerUnderTest> StartOlderCopyAsync()
    {
        var server = await StartServerAsync();
        await ArchiveOnceAsync(server);
        await CopyFilesAsync(server);
        for (var i = 1; i <= 20; i++)
        {
            await WriteAsync(server, "abandoned");
            if (i % 10 == 0)
                await ArchiveOnceAsync(server);
        }

        await SetBackAsync(server);
        return server;
    }

    private Task CopyFilesAsync(ServerUnderTest server)
    {
        Prerequisite.RequireLinux("cp");
        return RestartAsync(server, () => Assert.True(ChildProcess.TryRun("cp", "-a", server.DataDirectory, Folder.At("copy")).Succeeded));
    }

    /// <summary>Restarts a server with the files of <see cref="CopyFilesAsync"/>.</summary>
    private Task SetBackAsync(ServerUnderTest server) => RestartAsync(server, () =>
    {
        Directory.Delete(server.DataDirectory, recursive: true);
        Directory.Move(Folder.At("copy"), server.DataDirectory);
    });

    private Task<string> RestoreAsync(ServerUnderTest server, string[] options, int exitCode, params string[] parts) =>
        RunAsync(["restore", Series, .. options, "--force", "--servers", server.Address], exitCode, parts);
}
