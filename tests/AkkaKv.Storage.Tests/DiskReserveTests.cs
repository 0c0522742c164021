using AkkaKv.Core;

namespace AkkaKv.Storage.Tests;

/// <summary>The disk reserve lets a store free space on a full disk. Segments are 16 KiB in these tests.</summary>
public sealed class DiskReserveTests
{
    private readonly SimulatedFileSystem _disk = new();

    [Fact]
    public void Snapshot_is_written_and_frees_the_log_on_a_full_disk()
    {
        using var store = Records.Open(_disk);
        store.WriteAll(Records.Appends(1, 1, 360));
        Assert.Equal(DiskRoom.Enough, store.CleanUp());
        _disk.CapacityBytes = _disk.UsedBytes;

        // These entries stand for deletions, which need another segment.
        var segments = store.Log.Summary.Segments;
        store.WriteAll(Records.Appends(1, 361, 420));
        Assert.Equal(segments + 1, store.Log.Summary.Segments);
        Assert.Equal(DiskRoom.Short, store.CleanUp());
        store.WriteSnapshot(Records.At(1, 420), 20_000);
        Assert.True(store.Log.TryCheckpoint(Records.At(1, 420)));

        Assert.Equal(DiskRoom.Enough, store.CleanUp());
    }

    [Fact]
    public void Log_does_not_use_the_space_reserved_for_the_snapshot()
    {
        using var store = Records.Open(_disk);
        store.WriteAll(Records.Appends(1, 1, 100));
        Assert.Equal(DiskRoom.Enough, store.CleanUp());
        _disk.CapacityBytes = _disk.UsedBytes;

        long index = 101;
        while (store.Log.Write([Records.Append(1, index)]) == 1) index++;

        Assert.True(index > 120, "The log must be able to use its share of the reserve.");
        store.WriteSnapshot(Records.At(1, index - 1), 10_000);
    }

    /// <summary>
    /// The data grows until that is refused, and by a few writes in flight. Then the log always outruns the snapshots: it takes all the
    /// space that it gets before a snapshot that frees almost nothing is written, and then one that covers the whole log.
    /// </summary>
    [Theory]
    [InlineData(10)]
    [InlineData(1_000)]
    public void Log_and_snapshots_cycle_for_ever_after_growth_is_refused(int entriesPerSnapshot)
    {
        const int EntryBytes = 900;
        for (var capacity = 80 * 1024; capacity < 240 * 1024; capacity += 7 * 1024)
        {
            using var store = Records.Open(new SimulatedFileSystem { CapacityBytes = capacity });
            var last = 0;
            bool TryAppend() => store.Log.Write([Records.Append(1, last + 1, EntryBytes)]) == 1 && ++last > 0;
            DiskRoom Snapshot(int index, int keys)
            {
                store.WriteSnapshot(Records.At(1, index), keys * EntryBytes);
                Assert.True(store.Log.TryCheckpoint(Records.At(1, index)));
                return store.CleanUp();
            }

            while (store.CleanUp() != DiskRoom.Short || (last > store.Log.Base.Index.Value && Snapshot(last, last) != DiskRoom.Short))
            {
                if (TryAppend() && last % entriesPerSnapshot == 0) Snapshot(last, last);
            }

            var keys = last + 3;
            for (var cycle = 0; cycle < 6; cycle++)
            {
                var before = last;
                while (TryAppend()) store.CleanUp();
                Assert.True(last > before, $"The log is blocked after snapshot {cycle} on a disk of {capacity} bytes.");
                Snapshot(before + 1, keys);
                if (last > before + 1) Snapshot(last, keys);
            }

            Assert.True(TryAppend());
            Assert.True(Snapshot(last, keys: 0) >= DiskRoom.Low, $"A flush does not free a disk of {capacity} bytes.");
        }
    }

    [Fact]
    public void Store_without_space_for_a_second_snapshot_can_still_log_deletions_and_recover()
    {
        using (var store = Records.Open(_disk))
        {
            store.WriteAll(Records.Appends(1, 1, 10));
            store.WriteSnapshot(Records.At(1, 10), 100_000);
            Assert.True(store.Log.TryCheckpoint(Records.At(1, 10)));
        }

        _disk.CapacityBytes = _disk.UsedBytes + (20 * 1024);
        using var again = Records.Open(_disk);
        Assert.Equal(DiskRoom.Short, again.CleanUp());
        again.WriteAll(Records.Appends(1, 11, 120));
        Assert.Equal(2, again.Log.Summary.Segments);

        again.TakeSnapshot(120);
        Assert.Equal(DiskRoom.Enough, again.CleanUp());
    }

    [Fact]
    public void Data_that_grows_without_log_is_reserved_for()
    {
        _disk.CapacityBytes = 400_000;
        using var store = Records.Open(_disk);
        store.WriteAll(Records.Appends(1, 1, 10));
        var room = store.CleanUp();
        while (room != DiskRoom.Short)
        {
            store.StateSnapshotBytes += 1_000;
            if (store.IsCleanupDue) room = store.CleanUp();
        }

        Assert.InRange(store.StateSnapshotBytes, 150_000, 190_000);
        foreach (var index in (int[])[5, 10])
        {
            store.WriteSnapshot(Records.At(1, index), (int)store.StateSnapshotBytes);
            Assert.True(store.Log.TryCheckpoint(Records.At(1, index)));
            store.CleanUp();
        }
    }

    [Fact]
    public void Log_takes_the_reserve_for_deletions_when_the_data_has_outgrown_the_disk()
    {
        _disk.CapacityBytes = 400_000;
        using var store = Records.Open(_disk);
        store.WriteAll(Records.Appends(1, 1, 10));
        store.StateSnapshotBytes = 1_000_000;
        Assert.Equal(DiskRoom.Short, store.CleanUp());

        var last = 10;
        while (store.Log.Write([Records.Append(1, last + 1, 900)]) == 1) last++;
        Assert.InRange(store.Log.Summary.Bytes, 360_000, 400_000);

        store.StateSnapshotBytes = 0;
        store.TakeSnapshot(last);
        Assert.Equal(DiskRoom.Enough, store.CleanUp());
    }

    [Fact]
    public void Leaving_the_Short_state_requires_extra_space()
    {
        using var store = Records.Open(_disk);
        store.WriteAll(Records.Appends(1, 1, 10));
        store.CleanUp();
        _disk.CapacityBytes = _disk.UsedBytes;
        store.WriteAll(Records.Appends(1, 11, 20));
        Assert.Equal(DiskRoom.Low, store.CleanUp());
        store.WriteAll(Records.Appends(1, 21, 100));
        Assert.Equal(DiskRoom.Short, store.CleanUp());

        _disk.CapacityBytes = _disk.UsedBytes + (16 * 1024);
        Assert.Equal(DiskRoom.Short, store.CleanUp());
        _disk.CapacityBytes = _disk.UsedBytes + (80 * 1024);
        Assert.Equal(DiskRoom.Enough, store.CleanUp());
    }

    [Fact]
    public void Reserve_survives_a_restart_on_a_full_disk()
    {
        using (var store = Records.Open(_disk))
        {
            store.WriteAll(Records.Appends(1, 1, 100));
            store.CleanUp();
        }

        _disk.CapacityBytes = _disk.UsedBytes;
        _disk.Kill();
        using var again = Records.Open(_disk);
        again.WriteSnapshot(Records.At(1, 100), 10_000);
    }
}
