using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class StorageLoaderTests : IDisposable
{
    private const string SnapshotPrefix = "snapshot-";

    private readonly TemporaryFolder _folder = new();
    private readonly ManualResetEventSlim _gate = new(initialState: true);
    private readonly GatedFiles _files;

    public StorageLoaderTests() => _files = new GatedFiles(LocalFiles.In(_folder.Root), SnapshotPrefix, _gate);

    public void Dispose()
    {
        _gate.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Dispose_closes_storage_that_no_replica_has_taken()
    {
        await Begin().DisposeAsync();

        // The first storage's lock would block this one.
        await using var again = Begin();
        Assert.Equal(2, (await again.Take(CreateReplica)).Storage.Log.Incarnation);
    }

    [Fact]
    public async Task Storage_can_be_taken_only_once()
    {
        await using var opening = Begin();
        await opening.Take(CreateReplica);

        Assert.Throws<InvalidOperationException>(() => { _ = opening.Take(CreateReplica); });
    }

    [Fact]
    public async Task Recovery_failure_is_thrown_by_take_but_not_by_dispose()
    {
        await Begin().DisposeAsync();
        await File.WriteAllTextAsync(_folder.At("identity"), "nonsense");

        var opening = Begin();
        await Assert.ThrowsAsync<DamagedDataException>(() => opening.Take(CreateReplica));
        await opening.DisposeAsync();
    }

    [Fact]
    public async Task Directory_stays_locked_until_a_running_snapshot_has_been_cancelled_and_deleted()
    {
        var opening = Begin();
        var recovered = await opening.Take(CreateReplica);
        _gate.Reset();

        await AssertCancelledBeforeUnlockingAsync(opening, TakeSnapshotAsync(recovered));

        Assert.Empty(SnapshotNames());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Dispose_deletes_a_snapshot_that_is_being_received_or_installed(bool isInstalling)
    {
        var opening = Begin();
        var snapshots = (await opening.Take(CreateReplica)).Snapshots;
        var chunk = new Effect.WriteSnapshot(default, ClusterId.None, LogPosition.Start, 0, new byte[100]);
        await Queue(snapshots, () => snapshots.Write(chunk));
        Assert.Single(SnapshotNames());
        _gate.Reset();

        if (isInstalling)
            await AssertCancelledBeforeUnlockingAsync(opening, Queue(snapshots, () => snapshots.Install(chunk.Transfer, chunk.Position)));
        else
            await opening.DisposeAsync();

        Assert.Empty(SnapshotNames());
    }

    [Fact]
    public async Task Dispose_cancels_the_loading_of_a_snapshot()
    {
        var opening = Begin();
        var recovered = await opening.Take(CreateReplica);
        var position = recovered.Replica.State.Applied;
        await TakeSnapshotAsync(recovered);
        _gate.Reset();

        await AssertCancelledBeforeUnlockingAsync(opening, Queue(recovered.Snapshots, () => recovered.Snapshots.Load(position)));
    }

    [Fact]
    public async Task Dispose_cancels_the_loading_of_the_snapshot_at_startup()
    {
        await using (var first = Begin())
        {
            var storage = (await first.Take(CreateReplica)).Storage;
            using var file = storage.Snapshots.Create(ClusterId.None, LogPosition.Start with { Index = new LogIndex(1) });
            file.Complete();
        }

        _gate.Reset();
        var opening = Begin();

        await AssertCancelledBeforeUnlockingAsync(opening, opening.Take(CreateReplica));
    }

    [Fact]
    public async Task Cancelled_snapshot_fails_at_its_next_frame()
    {
        await using var opening = Begin();
        var storage = (await opening.Take(CreateReplica)).Storage;
        using var file = storage.Snapshots.Create(ClusterId.None, LogPosition.Start, new CancellationToken(canceled: true));

        Assert.Throws<OperationCanceledException>(() => file.Append(new byte[4 * 1024 * 1024]));
    }

    private static Task<long> TakeSnapshotAsync(RecoveryResult recovered) =>
        recovered.Snapshots.TakeAsync(recovered.Storage.Checkpoints.Begin(recovered.Replica.State));

    private static Task<T> Queue<T>(SnapshotFiles snapshots, Func<T> work)
    {
        Task<T>? queued = null;
        snapshots.Incoming.Add(work, done => queued = done);
        return queued!;
    }

    private static Replica CreateReplica(ReplicaStorage storage, RecoveredReplica recovered) =>
        new(new() { Self = storage.Identity.Server, Roster = Roster.Configured(1), Configuration = 1 }, recovered, nonce: 1,
            new BootClock());

    /// <summary>Disposes the loader while a task waits at the gate.</summary>
    private async Task AssertCancelledBeforeUnlockingAsync(StorageLoader opening, Task task)
    {
        await _files.WhenReached.WaitAsync(Wait.Timeout);
        var closing = opening.DisposeAsync().AsTask();
        await Task.WhenAny(closing, Task.Delay(200));
        Assert.Throws<StorageRefusedException>(() => _files.Lock(FileNames.Lock));

        _gate.Set();
        await closing.WaitAsync(Wait.Timeout);
        Assert.IsType<OperationCanceledException>(task.Exception?.InnerException);
    }

    private IEnumerable<string> SnapshotNames() =>
        _files.List().Where(static name => name.StartsWith(SnapshotPrefix, StringComparison.Ordinal));

    private StorageLoader Begin() => StorageLoader.Begin(
        _files,
        new StorageOptions { Server = new ReplicaId(0), NewStoreId = new StoreId(Guid.NewGuid()), SegmentBytes = 4 * 1024 * 1024 });
}
