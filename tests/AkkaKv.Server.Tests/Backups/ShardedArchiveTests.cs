using AkkaKv.Core.State;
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
        var lostAt = first.Server.ReadTime();
        await Wait.UntilAsync(() => first.Server.ReadTime() > lostAt + 11_000);
        await Assert.ThrowsAsync<IOException>(archiver.StopAsync);

        await RunAsync(["backup", Series, "--list"], 0, "the shards change");
        await RunAsync(["backup", Series, "--check"], ExitCode.RuntimeFailure, "The archived log of shard 1 ends at", "has 1 problem");
        await RunAsync(["backup", Folder.At("refused"), "--from", Series], ExitCode.RuntimeFailure, "--until end");
        await RunAsync(["backup", Folder.At("newest"), "--from", Series, "--until", "end"]);
        Assert.NotNull(BackupFile.Read(BackupAt("newest"), static _ => new SnapshotReader()).Parts[1].Find("a"u8));

        var spare = Own(new TransferStore(isClusterMode: true));
        await spare.WaitUntilReadyAsync();
        await RunAsync(["shard", "replace", "1", spare.Server.Address, "--from", Series, "--servers", first.Server.Address]);
        await spare.Server.ExpectAsync("EXISTS a", ":1");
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

    /// <summary>Adds a shard to a plain store while the archiver runs. The key <c>a</c> is in that shard.</summary>
    private async Task<(TransferStore First, TransferStore Second, RunningArchiver Archiver)> ArchiveTwoShardsAsync()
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
        return (first, second, archiver);
    }
}
