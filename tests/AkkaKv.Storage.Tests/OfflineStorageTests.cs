using AkkaKv.Core;

namespace AkkaKv.Storage.Tests;

/// <summary>Read-only access to a stopped server's data, as used for point-in-time backups.</summary>
public sealed class OfflineStorageTests
{
    private readonly SimulatedFileSystem _disk = new();

    [Fact]
    public void Snapshot_and_all_retained_entries_are_readable_without_any_write()
    {
        using (var storage = ReplicaStorage.Open(_disk, Records.Options with { RetainedSegments = 2 }))
        {
            storage.WriteAll(Records.Join());
            storage.WriteAll(Records.Appends(1, 1, 500));
            storage.WriteSnapshot(Records.At(1, 450));
            Assert.True(storage.Log.TryCheckpoint(Records.At(1, 450)));
            storage.CleanUp();
            storage.WriteAll(Records.Appends(1, 501, 510));
            storage.WriteAll(Records.Truncate(506));
            storage.WriteAll(Records.Appends(2, 506, 507));
        }

        _disk.Kill(); // The last batches may be unsynced, but a read-only open must not rewrite them.
        _disk.Inject = operation => operation.Call is FileCall.Lock or FileCall.List or FileCall.Open or FileCall.Read
            ? default
            : throw new InvalidOperationException($"{operation}");
        using var stopped = OfflineStorage.Open(_disk);

        Assert.Equal(Records.At(1, 450), stopped.Snapshot);
        using (var snapshot = stopped.OpenSnapshot())
            Assert.Equal(200, snapshot!.Length);
        var first = stopped.First!.Value;
        Assert.InRange(first.Value, 2, 450);
        var read = new List<Entry>();
        for (var next = first; stopped.Read(next, 5_000) is { Count: > 0 } entries; next = read[^1].Index.Next) read.AddRange(entries);
        Assert.Equal(507 - first.Value + 1, read.Count);
        Assert.Equal(Records.At(1, 505), read[^3].Position);
        Assert.Equal(Records.At(2, 507), read[^1].Position);
        Assert.Empty(stopped.Read(first.Previous, 5_000));
    }

    [Fact]
    public void Empty_or_locked_directory_is_refused()
    {
        Assert.Throws<StorageRefusedException>(() => OfflineStorage.Open(_disk));
        using var storage = Records.Open(_disk);
        Assert.Throws<StorageRefusedException>(() => OfflineStorage.Open(_disk));
    }
}
