using AkkaKv.Core;

namespace AkkaKv.Storage.Tests;

public sealed class SnapshotFileTests
{
    private readonly SimulatedFileSystem _disk = new();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(65_535)]
    [InlineData(65_536)]
    [InlineData(65_537)]
    [InlineData(200_000)]
    public void Content_of_any_length_round_trips(int length)
    {
        var content = new byte[length];
        for (var i = 0; i < length; i++) content[i] = (byte)(i * 31);
        using var storage = Records.Open(_disk);
        using (var writer = storage.Snapshots.Create(Records.Cluster, Records.At(1, 5)))
        {
            for (var done = 0; done < length;)
            {
                var count = Math.Min(7_777, length - done);
                writer.Append(content.AsSpan(done, count));
                done += count;
            }

            Assert.Equal(length, writer.Length);
            writer.Complete();
        }

        using var reader = storage.Snapshots.Open(Records.At(1, 5));
        using var copy = new MemoryStream();
        reader.OpenContent().CopyTo(copy);
        Assert.Equal(content, copy.ToArray());
        Assert.Equal(length, reader.Length);
        var chunk = new byte[1000];
        var read = reader.Read(length / 2, chunk);
        Assert.Equal(content.AsSpan(length / 2, read).ToArray(), chunk.AsSpan(0, read).ToArray());
    }

    [Theory]
    [InlineData("received", false)]
    [InlineData("own received", true)]
    [InlineData("received own", true)]
    [InlineData("received received", true)]
    public void Rejected_snapshot_is_deleted_unless_another_has_its_index(string snapshots, bool stays)
    {
        using var storage = Records.Open(_disk);
        foreach (var kind in snapshots.Split(' ')) storage.WriteSnapshot(Records.At(1, 5), received: kind == "received");

        storage.Snapshots.DropRejected(new LogIndex(5));

        Assert.Equal(stays, storage.Snapshots.Has(new LogIndex(5)));
        Assert.Equal(stays ? 5 : 0, storage.Snapshots.Newest().Value);
    }

    [Fact]
    public void Log_after_an_open_snapshot_is_retained_when_a_newer_one_exists()
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Join());
        for (var index = 1; index <= 1_000; index += 100)
        {
            storage.WriteAll(Records.Appends(1, index, index + 99));
            if (index == 101) storage.TakeSnapshot(200);
        }

        using (storage.OpenSnapshot())
        {
            storage.TakeSnapshot(900);
            Assert.Equal(201, storage.Log.Read(new LogIndex(201), 1)[0].Index.Value);
        }

        storage.CleanUp();
        Assert.Empty(storage.Log.Read(new LogIndex(201), 1));
        Assert.Equal(901, storage.Log.Read(new LogIndex(901), 1)[0].Index.Value);
    }

    [Fact]
    public void Abandoned_snapshot_leaves_no_file_and_can_be_retried()
    {
        using var storage = Records.Open(_disk);
        storage.Snapshots.Create(Records.Cluster, Records.At(1, 5)).Dispose();
        Assert.DoesNotContain(_disk.Names, name => name.EndsWith(".tmp", StringComparison.Ordinal));
        storage.WriteSnapshot(Records.At(1, 5));
    }

    [Fact]
    public void Full_disk_fails_only_the_snapshot()
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Appends(1, 1, 5));
        _disk.CapacityBytes = 50 * 1024;
        var full = Assert.Throws<StorageFailureException>(() => storage.WriteSnapshot(Records.At(1, 5), 500_000));
        Assert.True(full.IsDiskFull);
        storage.WriteAll(Records.Append(1, 6));
        storage.WriteSnapshot(Records.At(1, 5), 1000);
        Assert.True(storage.Log.TryCheckpoint(Records.At(1, 5)));
    }

    [Fact]
    public void OpenSnapshot_retries_when_the_snapshot_is_replaced_concurrently()
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Appends(1, 1, 20));
        storage.WriteSnapshot(Records.At(1, 5));
        storage.WriteSnapshot(Records.At(1, 10));
        Assert.True(storage.Log.TryCheckpoint(Records.At(1, 5)));
        _disk.Inject = operation =>
        {
            _disk.Inject = null;
            Assert.Equal(FileCall.Open, operation.Call);
            Assert.True(storage.Log.TryCheckpoint(Records.At(1, 10)));
            storage.CleanUp();
            return default;
        };

        using var reader = storage.OpenSnapshot();

        Assert.Equal(Records.At(1, 10), reader!.Position);
    }

    [Fact]
    public void Snapshot_with_a_different_position_is_rejected()
    {
        using var storage = Records.Open(_disk);
        storage.WriteSnapshot(Records.At(1, 5));
        Assert.Throws<DamagedDataException>(() => storage.Snapshots.Open(Records.At(2, 5)));
        Assert.Throws<DamagedDataException>(() => storage.Snapshots.Open(Records.At(1, 6)));
    }
}
