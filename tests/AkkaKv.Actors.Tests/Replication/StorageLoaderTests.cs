using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class StorageLoaderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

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

    private static Replica CreateReplica(ReplicaStorage storage, RecoveredReplica recovered) =>
        new(new() { Self = storage.Identity.Server, Roster = Roster.Configured(1), Configuration = 1 }, recovered, nonce: 1,
            new BootClock());

    private StorageLoader Begin() => StorageLoader.Begin(
        new OsFileSystem(_folder.Root),
        new StorageOptions { Server = new ReplicaId(0), NewStoreId = new StoreId(Guid.NewGuid()), SegmentBytes = 4 * 1024 * 1024 });
}
