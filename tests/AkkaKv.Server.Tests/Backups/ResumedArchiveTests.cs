using AkkaKv.Core;
using AkkaKv.Server.Commands;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Where an archiver continues after a pause, and when it refuses to.</summary>
public sealed class ResumedArchiveTests : ArchiveTestBase
{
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

    [HeavyFact]
    public async Task Server_that_stays_down_only_delays_the_report_of_a_gap()
    {
        var cluster = NewCluster(3, SmallRetention);
        await cluster.StartAllAsync();
        await ArchiveOnceAsync(cluster[1]);
        cluster[3].Kill();
        await WriteAsync(cluster[1], "lost");
        DisplaceLog(cluster[1]);
        DisplaceLog(cluster[2]);
        await RunAsync(["backup", Series, "--servers", cluster[1].Address]);

        var archiver = Follow(cluster[1]);
        await archiver.WaitForOutputAsync("The archive has a gap");
        await WriteAsync(cluster[1], "later");
        await archiver.WaitUntilStoredAsync();

        Assert.Equal("later", Recover(until: null));
    }

    [HeavyFact]
    public async Task Gap_before_a_backup_ends_at_that_backup()
    {
        var cluster = NewCluster(1, SmallRetention);
        await cluster.StartAllAsync();
        await ArchiveOnceAsync(cluster[1]);
        DisplaceLog(cluster[1]);
        await RunAsync(["backup", Series, "--servers", cluster[1].Address]);
        var between = await WriteAsync(cluster[1], "1");
        await WriteAsync(cluster[1], "2");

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

        WriteDamagedSegment(last: BaseBackup.Read(BackupLocation.Local(Backups[^1])).Parts[0].Position.Index);

        Assert.Equal("2", Recover(until: null));
    }

    [Fact]
    public async Task Damaged_segment_just_after_a_backup_is_followed_by_a_new_backup()
    {
        var server = await StartServerAsync();
        await ArchiveOnceAsync(server);
        await RunAsync(["backup", Series, "--servers", server.Address]);
        WriteDamagedSegment(last: new LogIndex(IndexOf(server)));

        await ArchiveOnceAsync(server);
        await WriteAsync(server, "later");
        await ArchiveOnceAsync(server);

        Assert.Equal("later", Recover(until: null));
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

        await RunAsync(["backup", Series, "--follow", "--servers", server.Address], ExitCode.RuntimeFailure, "does not continue");
        Assert.Contains("is after the end of", Assert.Throws<InvalidBackupException>(() => Recover(time)).Message);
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

    [HeavyFact]
    public async Task New_store_at_the_address_of_the_archived_one_is_not_backed_up()
    {
        var server = await StartServerAsync();
        var archiver = Follow(server);
        await archiver.WaitUntilStoredAsync();
        await RestartAsync(server, () => Directory.Delete(server.DataDirectory, recursive: true));

        // An empty series calls for a backup.
        Backups.ForEach(File.Delete);
        await archiver.WaitForOutputAsync("Another store has answered");

        Assert.Empty(Backups);
    }

    private static async Task RestartAsync(ServerUnderTest server, Action whileStopped)
    {
        await server.StopCleanlyAsync();
        whileStopped();
        server.Start();
        await server.WaitUntilReadyAsync();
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

    private void WriteDamagedSegment(LogIndex last) =>
        File.WriteAllText(Path.Combine(Path.GetDirectoryName(Segments[0])!, $"{NameOf(Segments[0]) with { Last = last }}"), "damaged");
}
