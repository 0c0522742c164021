using AkkaKv.Core;
using AkkaKv.SimulatedStorage;

namespace AkkaKv.Storage.Tests;

/// <summary>Room is kept for what makes room. Segments have 16 KiB here.</summary>
public sealed class ReserveTests
{
    private readonly SimulatedFileSystem _disk = new();

    [Fact]
    public void On_a_disk_that_others_filled_a_snapshot_is_written_and_the_log_before_it_goes()
    {
        using var store = Records.Open(_disk);
        store.WriteAll(Records.Appends(1, 1, 300));
        Assert.Equal(DiskRoom.Enough, store.CleanUp());
        _disk.CapacityBytes = _disk.UsedBytes;

        // Something is deleted, and the log needs another segment for that.
        store.WriteAll(Records.Appends(1, 301, 420));
        Assert.Equal(DiskRoom.Short, store.CleanUp());
        store.WriteSnapshot(Records.At(1, 420), 20_000);
        Assert.True(store.Log.TryCheckpoint(Records.At(1, 420)));

        Assert.Equal(DiskRoom.Enough, store.CleanUp());
    }

    [Fact]
    public void The_log_leaves_the_room_for_the_snapshot_alone()
    {
        using var store = Records.Open(_disk);
        store.WriteAll(Records.Appends(1, 1, 100));
        Assert.Equal(DiskRoom.Enough, store.CleanUp());
        _disk.CapacityBytes = _disk.UsedBytes;

        long index = 101;
        while (store.Log.Write([Records.Append(1, index)]) == 1) index++;

        Assert.True(index > 120, "The log had its part.");
        store.WriteSnapshot(Records.At(1, index - 1), 10_000);
    }

    [Fact]
    public void Once_there_was_too_little_room_it_must_be_more_than_just_enough()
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
    public void It_outlives_a_start_on_a_full_disk()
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
