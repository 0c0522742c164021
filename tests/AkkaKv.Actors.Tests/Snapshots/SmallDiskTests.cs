using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Event;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Actors.Tests.Snapshots;

/// <summary>Rule R19 with real actors, on disks that a snapshot does not fit.</summary>
public sealed class SmallDiskTests
{
    private const int Keys = 60;

    private readonly ConcurrentQueue<string> _warnings = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_snapshot_that_cannot_fit_waits_for_space_or_deletions(bool deletes)
    {
        var disk = new SimulatedFileSystem
        {
            Inject = static operation => operation.Call == FileCall.Write && operation.Name.Contains("snapshot-", StringComparison.Ordinal)
                ? new(FaultKind.Error, SimulatedFileSystem.NoSpace)
                : default,
        };
        await using var servers = await InProcessCluster.StartedAsync(1, server => server.Disk = disk);
        var server = await servers.LeaderAsync();
        for (var i = 0; i < Keys; i++) await CommitAsync(server, "SETRANGE", $"key{i}", "500000", "x");
        var grownAt = server.View.State.AppliedIndex;
        await server.LeaveAsync();

        // All keys are dirty, and another program takes most of the reserve.
        DiskReserve.TryDelete(disk);
        (disk.Inject, disk.CapacityBytes) = (null, disk.UsedBytes + 10_000_000);
        server.Start(RecordWarnings);
        await Wait.UntilAsync(() => Count("MiB more disk space") > 0, "the missing space is logged");
        await Task.Delay(TimeSpan.FromSeconds(3));

        Assert.Equal((1, 1), (Count("Could not write a snapshot"), Count("MiB more disk space")));
        if (deletes) await CommitAsync(server, "FLUSHALL");
        else disk.CapacityBytes = long.MaxValue;
        await Wait.UntilAsync(() => server.View.Status.Snapshot >= grownAt, "a snapshot is written");
    }

    [Fact]
    public async Task A_server_without_room_for_a_snapshot_returns_after_keys_are_deleted()
    {
        await using var servers = await InProcessCluster.StartedAsync(
            3, static server => (server.Lease, server.TransferTimeout) = (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2)));
        var leader = await servers.LeaderAsync();
        var small = servers.All.Last(server => server != leader);
        await small.LeaveAsync();
        for (var i = 0; i < Keys; i++) await leader.PutAsync($"key{i}", new string('x', 500_000));
        var filledAt = leader.View.State.AppliedIndex;
        foreach (var server in servers.All.Remove(small))
        {
            await Wait.UntilAsync(() => server.View.State.AppliedIndex >= filledAt, "the server has all keys");
            server.KeyValue.Tell(new CompactLog(new RequestCounter()), ActorRefs.NoSender);
            await Wait.UntilAsync(() => server.View.Status.Snapshot >= filledAt, "the snapshot has all keys");
        }

        small.Disk = new SimulatedFileSystem { CapacityBytes = 30_000_000 };
        small.Start(RecordWarnings);
        await Wait.UntilAsync(() => Count("MiB of free space") > 0, "the snapshot is refused");
        await CommitAsync(leader, ["DEL", .. Enumerable.Range(2, Keys - 2).Select(static i => $"key{i}")]);

        await Wait.UntilAsync(() => small.View.Status.Ready, "the server is ready");
        Assert.Equal(500_000, (await small.ReadAsync("key1")).Value?.Length);
    }

    private static Task CommitAsync(InProcessCluster.Server server, params string[] command) => Wait.UntilAsync(
        async () => (await server.SubmitAsync(writer => writer.Add(command))).Status == ReplyStatus.Committed, "the command is committed");

    private int Count(string text) => _warnings.Count(line => line.Contains(text, StringComparison.Ordinal));

    private void RecordWarnings(InProcessCluster.Server server) => server.System.EventStream.Subscribe<Warning>(
        server.System.ActorOf(actor => actor.Receive<Warning>((warning, _) => _warnings.Enqueue($"{warning.Message}"))));
}
