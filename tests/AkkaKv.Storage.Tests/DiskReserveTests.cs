using AkkaKv.Core;

namespace AkkaKv.Storage.Tests;

/// <summary>The disk reserve lets storage free space on a full disk. Segments are 16 KiB in these tests.</summary>
public sealed class DiskReserveTests
{
    private readonly SimulatedFileSystem _disk = new();

    [Fact]
    public void Snapshot_is_written_and_frees_the_log_on_a_full_disk()
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Appends(1, 1, 360));
        Assert.Equal(DiskRoom.Enough, storage.CleanUp());
        _disk.CapacityBytes = _disk.UsedBytes;

        // These entries stand for deletions, which need another segment.
        var segments = storage.Log.Summary.Segments;
        storage.WriteAll(Records.Appends(1, 361, 420));
        Assert.Equal(segments + 1, storage.Log.Summary.Segments);
        Assert.Equal(DiskRoom.Short, storage.CleanUp());
        storage.WriteSnapshot(Records.At(1, 420), 20_000);
        Assert.True(storage.Log.TryCheckpoint(Records.At(1, 420)));

        Assert.Equal(DiskRoom.Enough, storage.CleanUp());
    }

    [Fact]
    public void Log_does_not_use_the_space_reserved_for_the_snapshot()
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Appends(1, 1, 100));
        Assert.Equal(DiskRoom.Enough, storage.CleanUp());
        _disk.CapacityBytes = _disk.UsedBytes;

        long index = 101;
        while (storage.Log.Write([Records.Append(1, index)]) == 1) index++;

        Assert.True(index > 120, "The log must be able to use its share of the reserve.");
        storage.WriteSnapshot(Records.At(1, index - 1), 10_000);
    }

    /// <summary>
    /// The data grows until that is refused, and by a few writes in flight. Then the log always outruns the snapshots: it takes all the
    /// space that it gets before a snapshot that frees almost nothing is written, and then one that covers the whole log.
    /// </summary>
    [Theory]
    [InlineData(10, false)]
    [InlineData(1_000, false)]
    [InlineData(10, true)]
    [InlineData(1_000, true)]
    public void Log_and_snapshots_cycle_for_ever_after_growth_is_refused(int entriesPerSnapshot, bool isStateKnown)
    {
        const int EntryBytes = 900;
        for (var capacity = 80 * 1024; capacity < 240 * 1024; capacity += LongRun.Count(21, 7) * 1024)
        {
            using var storage = Records.Open(new SimulatedFileSystem { CapacityBytes = capacity });
            var (last, keysMax) = (0, int.MaxValue);
            bool TryAppend()
            {
                if (storage.Log.Write([Records.Append(1, last + 1, EntryBytes)]) == 0) return false;
                last++;
                if (isStateKnown) storage.SetState(Math.Min(last, keysMax) * EntryBytes, last);
                return true;
            }

            DiskRoom Snapshot(int index, int keys)
            {
                storage.WriteSnapshot(Records.At(1, index), keys * EntryBytes);
                Assert.True(storage.Log.TryCheckpoint(Records.At(1, index)));
                return storage.CleanUp();
            }

            while (storage.CleanUp() != DiskRoom.Short || (last > storage.Log.Base.Index.Value && Snapshot(last, last) != DiskRoom.Short))
            {
                if (TryAppend() && last % entriesPerSnapshot == 0) Snapshot(last, last);
            }

            var keys = keysMax = last + 3;
            for (var cycle = 0; cycle < 6; cycle++)
            {
                var before = last;
                while (TryAppend()) storage.CleanUp();
                Assert.True(last > before, $"The log is blocked after snapshot {cycle} on a disk of {capacity} bytes.");
                Snapshot(before + 1, keys);
                if (last > before + 1) Snapshot(last, keys);
            }

            keysMax = 0;
            Assert.True(TryAppend());
            Assert.True(Snapshot(last, keys: 0) >= DiskRoom.Low, $"A flush does not free a disk of {capacity} bytes.");
        }
    }

    [Fact]
    public void Storage_without_space_for_a_second_snapshot_can_still_log_deletions_and_recover()
    {
        using (var storage = Records.Open(_disk))
        {
            storage.WriteAll(Records.Appends(1, 1, 10));
            storage.WriteSnapshot(Records.At(1, 10), 100_000);
            Assert.True(storage.Log.TryCheckpoint(Records.At(1, 10)));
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
    public void Only_entries_that_are_not_applied_count_as_growth()
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Appends(1, 1, 400, 1_000));
        long Reserved(int applied)
        {
            storage.SetState(50_000, applied);
            Assert.Equal(DiskRoom.Enough, storage.CleanUp());
            return _disk.UsedBytes - storage.Log.Summary.Bytes;
        }

        Assert.InRange(Reserved(applied: 0), 400_000, 650_000);
        Assert.InRange(Reserved(applied: 300), 150_000, 230_000);
        Assert.InRange(Reserved(applied: 400), 50_000, 90_000);
    }

    [Fact]
    public void Data_that_grows_without_log_is_reserved_for()
    {
        _disk.CapacityBytes = 400_000;
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Appends(1, 1, 10));
        var room = storage.CleanUp();
        while (room != DiskRoom.Short)
        {
            storage.SetState(storage.Budget.State.Size.Bytes + 1_000);
            if (storage.Budget.IsUpdateDue) room = storage.CleanUp();
        }

        Assert.InRange(storage.Budget.State.Size.Bytes, 150_000, 190_000);
        foreach (var index in (int[])[5, 10])
        {
            storage.WriteSnapshot(Records.At(1, index), (int)storage.Budget.State.Size.Bytes);
            Assert.True(storage.Log.TryCheckpoint(Records.At(1, index)));
            storage.CleanUp();
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(150_000)]
    public void Log_takes_the_reserve_for_deletions_when_the_data_has_outgrown_the_disk(long lateGrowthBytes)
    {
        _disk.CapacityBytes = 400_000;
        using var storage = ReplicaStorage.Open(_disk, Records.Options with { LateGrowthBytesMin = lateGrowthBytes });
        storage.WriteAll(Records.Appends(1, 1, 10));
        storage.SetState(1_000_000);
        Assert.Equal(DiskRoom.Short, storage.CleanUp());

        var last = 10;
        while (storage.Log.Write([Records.Append(1, last + 1, 900)]) == 1) last++;
        Assert.InRange(storage.Log.Summary.Bytes, 360_000, 400_000);

        storage.SetState(0);
        storage.TakeSnapshot(last);
        Assert.Equal(DiskRoom.Enough, storage.CleanUp());
    }

    [Fact]
    public void Leaving_the_Short_state_requires_extra_space()
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Appends(1, 1, 10));
        storage.CleanUp();
        _disk.CapacityBytes = _disk.UsedBytes;
        storage.WriteAll(Records.Appends(1, 11, 20));
        Assert.Equal(DiskRoom.Low, storage.CleanUp());
        storage.WriteAll(Records.Appends(1, 21, 100));
        Assert.Equal(DiskRoom.Short, storage.CleanUp());

        _disk.CapacityBytes = _disk.UsedBytes + (16 * 1024);
        Assert.Equal(DiskRoom.Short, storage.CleanUp());
        _disk.CapacityBytes = _disk.UsedBytes + (80 * 1024);
        Assert.Equal(DiskRoom.Enough, storage.CleanUp());
    }

    [Fact]
    public void Reserve_survives_a_restart_on_a_full_disk()
    {
        using (var storage = Records.Open(_disk))
        {
            storage.WriteAll(Records.Appends(1, 1, 100));
            storage.CleanUp();
        }

        _disk.CapacityBytes = _disk.UsedBytes;
        _disk.Kill();
        using var again = Records.Open(_disk);
        again.WriteSnapshot(Records.At(1, 100), 10_000);
    }
}
