using AkkaKv.Core;
using AkkaKv.SimulatedStorage;

namespace AkkaKv.Storage.Tests;

/// <summary>The disk reserve lets a store free space on a full disk. Segments are 16 KiB in these tests.</summary>
public sealed class DiskReserveTests
{
    private readonly SimulatedFileSystem _disk = new();

    [Fact]
    public void Snapshot_is_written_and_frees_the_log_on_a_full_disk()
    {
        using var store = Records.Open(_disk);
        store.WriteAll(Records.Appends(1, 1, 300));
        Assert.Equal(DiskRoom.Enough, store.CleanUp());
        _disk.CapacityBytes = _disk.UsedBytes;

        // These entries stand for deletions, which need another segment.
        store.WriteAll(Records.Appends(1, 301, 420));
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
        _disk.CapacityBytes = _disk.UsedBytes + (64 * 1024);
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
