using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Server.Tests.Transfer;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Continuous backup of a deployment whose shards come and go.</summary>
public sealed class ShardedArchiveTests : ArchiveTestBase
{
    [HeavyFact]
    public async Task Shard_that_joins_a_plain_store_is_archived_and_its_missing_log_is_noticed()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();

        second.Server.Kill();
        await OutlastSkewAsync(first);
        await Assert.ThrowsAsync<IOException>(archiver.StopAsync);

        await RunAsync(["backup", Series, "--list"], 0, "the shards change");
        await RunAsync(["backup", Series, "--check"], ExitCode.RuntimeFailure, "The archived log of shard 1 ends at", "has 1 problem");
        await RunAsync(["backup", Folder.At("refused"), "--from", Series], ExitCode.RuntimeFailure, "--until end");
        Assert.Equal("second", await RecoverKeyAsync(shard: 1, "a", "--until", "end"));

        await ReplaceSecondAsync(first);
    }

    [HeavyFact]
    public async Task Shard_that_is_lost_just_after_a_move_is_replaced_from_the_time_that_the_error_names()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        await first.Server.ExpectAsync("SET b moved", "+OK");

        // The time that the error names is that of the other shard, whose clock may be some milliseconds behind.
        var written = first.Server.ReadTime();
        await Wait.UntilAsync(() => second.Server.ReadTime() > written);
        await archiver.StopAsync();
        await RunAsync(["shard", "move", $"{HashSlot.Of("b"u8)}", "1", "--servers", first.Server.Address]);
        second.Server.Kill();
        await OutlastSkewAsync(first);
        await ArchiveFirstAsync(first);

        var spare = await StartSpareAsync();
        await RunAsync(Replace(first, spare, Series), ExitCode.RuntimeFailure, $"lacks the slots {HashSlot.Of("b"u8)}", "--from SERIES");
        var time = Assert.Throws<InvalidBackupException>(() => Recover("end")).Message.Split(' ')[^1].TrimEnd('.');
        await RunAsync(["backup", Folder.At("earlier"), "--from", Series, "--until", time]);
        await RunAsync(Replace(first, spare, Folder.At("earlier")));
        await spare.Server.ExpectAsync("EXISTS a", ":1");
        await spare.Server.ExpectAsync("EXISTS b", ":1");
    }

    [HeavyFact]
    public async Task Gap_in_the_log_of_another_shard_does_not_prevent_a_replacement()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync(SmallRetention);
        await archiver.StopAsync();
        second.Server.Kill();
        DisplaceLog(first.Server, key: "b");
        await ArchiveFirstAsync(first);

        Assert.Contains("lacks the entries", Assert.Throws<InvalidBackupException>(() => Recover("end")).Message);
        await ReplaceSecondAsync(first);
    }

    [HeavyFact]
    public async Task Shard_that_is_in_the_backup_is_replaced_without_the_log_of_another()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        await RunAsync(["backup", Series, "--servers", first.Server.Address]);
        await second.Server.ExpectAsync("SET a later", "+OK");
        await archiver.WaitUntilStoredAsync();
        await archiver.StopAsync();
        second.Server.Kill();
        var others = Segments.Where(file => file.Contains(ClusterOf(first), StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(others);
        others.ForEach(static file => File.WriteAllText(file, "damaged"));

        var spare = await ReplaceSecondAsync(first);

        Assert.Equal("later", spare.Server.Ask("GET a"));
    }

    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Shard_that_is_lost_twice_between_backups_gets_the_data_of_its_last_store(bool isInterrupted)
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        await RunAsync(["backup", Series, "--servers", first.Server.Address]);
        await archiver.StopAsync();
        second.Server.Kill();
        var backups = Directory.GetFiles(Series);
        var successor = await ReplaceSecondAsync(first);
        await successor.Server.ExpectAsync("SET a successor", "+OK");
        await ArchiveOnceAsync(first.Server);
        successor.Server.Kill();
        Directory.GetFiles(Series).Except(backups).ToList().ForEach(File.Delete);
        var spare = await StartSpareAsync();
        if (isInterrupted) first.Abandon(shard: 1, spare);

        await RunAsync(Replace(first, spare, Series));

        await spare.Server.ExpectAsync("EXISTS a", ":1");
        Assert.Equal("successor", spare.Server.Ask("GET a"));
    }

    [HeavyTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Interrupted_replacement_continues_with_the_same_data(bool isInBackup)
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        await second.Server.ExpectAsync("SET a later", "+OK");
        await archiver.WaitUntilStoredAsync();
        await archiver.StopAsync();
        second.Server.Kill();
        if (!isInBackup) Backups[1..].ForEach(File.Delete);
        var spare = await StartSpareAsync();
        first.Abandon(shard: 1, spare);

        // The successor's own log is damaged, which must not matter.
        var log = new LogArchive(new BackupSeries(BackupLocation.Local(Series)), new ClusterId(Guid.Parse(ClusterOf(spare))));
        log.Write(new SegmentName(new LogIndex(1), new LogIndex(2), Until: 1), [0]);

        await RunAsync(Replace(first, spare, Series), 0, "Continuing a replacement");

        await spare.Server.ExpectAsync("EXISTS a", ":1");
        Assert.Equal("later", spare.Server.Ask("GET a"));
    }

    [HeavyFact]
    public async Task Replacement_warns_of_a_store_that_was_never_archived()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        await archiver.StopAsync();
        second.Server.Kill();
        (await ReplaceSecondAsync(first)).Server.Kill();

        await RunAsync(Replace(first, await StartSpareAsync(), Series), 0, "no data of the last store of shard 1", "Restored 1 keys");
    }

    [HeavyFact]
    public async Task Time_before_a_replacement_has_the_data_of_the_old_store()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        var time = second.Server.ReadTime();
        await Wait.UntilAsync(() => Math.Min(first.Server.ReadTime(), second.Server.ReadTime()) > time);
        await second.Server.ExpectAsync("SET a later", "+OK");
        await archiver.WaitUntilStoredAsync();
        second.Server.Kill();
        var successor = await ReplaceSecondAsync(first);
        await successor.Server.ExpectAsync("SET a successor", "+OK");
        await archiver.WaitUntilStoredAsync();
        await archiver.StopAsync();

        Assert.Equal("second", await RecoverKeyAsync(shard: 1, "a", "--until", $"{DateTimeOffset.FromUnixTimeMilliseconds(time):O}"));
        Assert.Equal("successor", await RecoverKeyAsync(shard: 1, "a"));
    }

    [HeavyFact]
    public async Task Store_that_is_put_back_is_archived_again()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        var spare = await StartSpareAsync();
        second.Server.Kill();
        first.Abandon(shard: 1, spare);
        await archiver.WaitForOutputAsync("The backup");
        second.Server.Start();
        await second.Server.ExpectAsync("PING", "+PONG");

        await RunAsync(["shard", "replace", "1", second.Server.Address, "--servers", first.Server.Address]);
        await second.Server.ExpectAsync("SET a back", "+OK");
        await archiver.WaitUntilStoredAsync();
        await archiver.StopAsync();

        Assert.Equal("back", await RecoverKeyAsync(shard: 1, "a"));
    }

    [HeavyFact]
    public async Task Shard_0_is_followed_while_the_store_that_it_replaced_still_answers()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        var (abandoned, spare) = (await StartSpareAsync(), await StartSpareAsync());
        first.Server.Kill();
        second.Abandon(shard: 0, abandoned);
        await archiver.WaitForOutputAsync("Other stores have answered");

        await RunAsync(["shard", "replace", "0", spare.Server.Address, "--from", Series, "--servers", second.Server.Address]);
        await spare.Server.ExpectAsync("SET b new", "+OK");
        await archiver.WaitForOutputAsync("The backup works again");
        await archiver.StopAsync();

        Assert.Equal("new", await RecoverKeyAsync(shard: 0, "b"));
    }

    [HeavyFact]
    public async Task Store_that_joins_a_deployment_is_archived_with_the_other_shard()
    {
        var (first, second) = (await StartSpareAsync(), await StartSpareAsync());
        var archiver = Follow(second.Server);
        await archiver.WaitUntilStoredAsync();

        await first.AddAsync(second);
        await archiver.WaitForOutputAsync("of 2 shards");
        await first.Server.ExpectAsync("SET b first", "+OK");
        await archiver.StopAsync();

        // The join calls for a new backup, but not for one at every poll. Until it is complete, shard 0 may be backed up alone.
        Assert.InRange(Backups.Count, 2, 3);
        Assert.Equal("first", await RecoverKeyAsync(shard: 0, "b"));
    }

    [HeavyFact]
    public async Task Next_deployment_of_shard_0_is_followed_whatever_a_removed_shard_reports()
    {
        var (first, removed, second) = (await StartSpareAsync(), await StartSpareAsync(), await StartSpareAsync());
        await first.AddAsync(removed);
        var finder = new StoreFinder([first.Address, removed.Address]);
        Assert.Equal(2, finder.Begin().Count);
        await RunAsync(["shard", "remove", "1", "--servers", first.Server.Address]);
        await first.DissolveAsync();
        await first.AddAsync(second);
        string[] current = [ClusterOf(first), ClusterOf(second)];
        Assert.Equal(current, new StoreFinder([first.Address, removed.Address]).Begin().Select(static store => $"{store.Cluster}"));
        Assert.Equal(current, finder.Update([[first.Address]]).Select(static store => $"{store.Cluster}"));

        first.Server.Kill();

        Assert.Equal(current, finder.Update([[first.Address]]).Select(static store => $"{store.Cluster}"));
    }

    [HeavyFact]
    public async Task Removed_shard_does_not_return_a_store_to_an_earlier_deployment()
    {
        var (first, removed, last) = (await StartSpareAsync(), await StartSpareAsync(), await StartSpareAsync());
        await first.AddAsync(removed);
        await first.AddAsync(last);
        await RunAsync(["shard", "remove", "1", "--servers", first.Server.Address]);
        await RunAsync(["shard", "remove", "2", "--servers", first.Server.Address]);
        last.Server.Kill();
        await first.DissolveAsync();
        var finder = new StoreFinder([first.Address, removed.Address]);
        var alone = Assert.Single(finder.Begin());

        first.Server.Kill();

        Assert.Equal(alone, Assert.Single(finder.Update([[first.Address]])));
    }

    [HeavyFact]
    public async Task Series_of_another_deployment_is_refused()
    {
        var (_, _, archiver) = await ArchiveTwoShardsAsync();
        await archiver.StopAsync();
        var (first, second, spare) = (await StartSpareAsync(), await StartSpareAsync(), await StartSpareAsync());
        await first.AddAsync(second);
        second.Server.Kill();

        await RunAsync(Replace(first, spare, Series), ExitCode.RuntimeFailure, "is not of this deployment");
        Backups[1..].ForEach(File.Delete);
        await RunAsync(Replace(first, spare, Series), ExitCode.RuntimeFailure, "is not of this deployment");
    }

    [HeavyFact]
    public async Task Empty_successor_of_shard_0_is_not_backed_up()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        await first.Server.ExpectAsync("SET b later", "+OK");
        await archiver.WaitUntilStoredAsync();
        var (spare, backups) = (await StartSpareAsync(), Backups);
        first.Server.Kill();

        second.Abandon(shard: 0, spare);
        await archiver.WaitForOutputAsync("Other stores have answered");

        Assert.Equal(backups, Backups);
        await RunAsync(["shard", "replace", "0", spare.Server.Address, "--from", Series, "--servers", second.Server.Address]);
        await spare.Server.ExpectAsync("EXISTS b", ":1");
        Assert.Equal("later", spare.Server.Ask("GET b"));
    }

    [HeavyFact]
    public async Task Replacement_takes_no_keys_from_a_shard_whose_log_is_damaged()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        await first.Server.ExpectAsync("SET b old", "+OK");
        await archiver.WaitUntilStoredAsync();
        var intact = Segments;
        await first.Server.ExpectAsync("DEL b", ":1");
        await archiver.WaitUntilStoredAsync();
        var damaged = Segments.Except(intact).Where(file => file.Contains(ClusterOf(first), StringComparison.Ordinal)).ToList();
        await RunAsync(["shard", "move", $"{HashSlot.Of("b"u8)}", "1", "--servers", first.Server.Address]);
        await archiver.StopAsync();
        second.Server.Kill();
        Assert.NotEmpty(damaged);
        damaged.ForEach(File.Delete);

        var spare = await ReplaceSecondAsync(first);

        await spare.Server.ExpectAsync("EXISTS b", ":0");
    }

    [HeavyFact]
    public async Task Time_at_which_an_unarchived_shard_had_slots_is_refused()
    {
        TransferStore first = Own(new TransferStore(isClusterMode: true)), second = Own(new TransferStore(isClusterMode: true));
        await Task.WhenAll(first.WaitUntilReadyAsync(), second.WaitUntilReadyAsync());
        await ArchiveOnceAsync(first.Server);
        await first.AddAsync(second);
        await RunAsync(["shard", "move", "0", "1", "--servers", first.Server.Address]);
        await OutlastSkewAsync(first);
        var time = await WriteAsync(first.Server, "1");
        await RunAsync(["shard", "remove", "1", "--servers", first.Server.Address]);

        // The time is in the middle of the one segment that covers the pause.
        await ArchiveOnceAsync(first.Server);

        Assert.Contains("do not fit together", Assert.Throws<InvalidBackupException>(() => Recover(time)).Message);
    }

    [HeavyFact]
    public async Task Shard_that_was_removed_while_the_archiver_was_stopped_is_not_needed()
    {
        var (first, second, archiver) = await ArchiveTwoShardsAsync();
        await archiver.StopAsync();
        await RunAsync(["shard", "remove", "1", "--servers", first.Server.Address]);
        second.Server.Kill();

        await ArchiveOnceAsync(first.Server);
        await WriteAsync(first.Server, "later");
        await ArchiveOnceAsync(first.Server);

        Assert.Equal("later", Recover(until: null));
    }

    private static string[] Replace(TransferStore first, TransferStore spare, string source) =>
        ["shard", "replace", "1", spare.Server.Address, "--from", source, "--servers", first.Server.Address];

    private static string ClusterOf(TransferStore store)
    {
        using var client = store.Server.Connect();
        return client.Require("BACKUP", "POSITION").Items[0].Text;
    }

    /// <summary>Waits for longer than a recovery may fall short.</summary>
    private static Task OutlastSkewAsync(TransferStore store)
    {
        var start = store.Server.ReadTime();
        return Wait.UntilAsync(() => store.Server.ReadTime() > start + 11_000);
    }

    /// <summary>Archives the log of shard 0 while shard 1 is down.</summary>
    private async Task ArchiveFirstAsync(TransferStore first)
    {
        var (archiver, now) = (Follow(first.Server), first.Server.ReadTime());
        await Wait.UntilAsync(
            () => Directory.EnumerateFiles(Series, "*.log", SearchOption.AllDirectories).Any(file => NameOf(file).Until >= now));
        await Assert.ThrowsAsync<IOException>(archiver.StopAsync);
    }

    /// <summary>Returns the value of a key in a backup that is recovered from the series.</summary>
    private async Task<string> RecoverKeyAsync(int shard, string key, params string[] options)
    {
        var name = $"{Guid.NewGuid()}";
        await RunAsync(["backup", Folder.At(name), "--from", Series, .. options]);
        var part = BackupFile.Read(BackupAt(name), static _ => new SnapshotReader()).Parts[shard];
        return Encoding.ASCII.GetString(part.Find(Encoding.ASCII.GetBytes(key))!.Value);
    }

    private async Task<TransferStore> StartSpareAsync()
    {
        var spare = Own(new TransferStore(isClusterMode: true));
        await spare.WaitUntilReadyAsync();
        await spare.WaitUntilListedAsync();
        return spare;
    }

    private async Task<TransferStore> ReplaceSecondAsync(TransferStore first)
    {
        var spare = await StartSpareAsync();
        await RunAsync(Replace(first, spare, Series));
        await spare.Server.ExpectAsync("EXISTS a", ":1");
        return spare;
    }

    /// <summary>Adds a shard to a plain store while the archiver runs. The key <c>a</c> is in that shard.</summary>
    private async Task<(TransferStore First, TransferStore Second, RunningArchiver Archiver)> ArchiveTwoShardsAsync(string settings = "")
    {
        TransferStore first = Own(new TransferStore(isClusterMode: true, settings)), second = Own(new TransferStore(isClusterMode: true));
        await Task.WhenAll(first.WaitUntilReadyAsync(), second.WaitUntilReadyAsync());
        var archiver = Follow(first.Server);
        await archiver.WaitUntilStoredAsync();
        await first.AddAsync(second);
        Assert.Equal("OK", first.Call("SHARD REBALANCE"));
        await first.WaitUntilSettledAsync(shards: 2);
        await archiver.WaitForOutputAsync("of 2 shards");
        await second.Server.ExpectAsync("SET a second", "+OK");
        await archiver.WaitUntilStoredAsync();
        return (first, second, archiver);
    }
}
