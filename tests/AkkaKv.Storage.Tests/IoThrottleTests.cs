using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Storage.Tests;

public sealed class IoThrottleTests
{
    [Fact]
    public void Pause_is_three_times_as_long_as_the_chunk_took()
    {
        var (pauses, clock) = (new List<TimeSpan>(), new TestClock());
        var throttle = new IoThrottle(pauses.Add, clock);
        clock.Advance(TimeSpan.FromMilliseconds(5));
        throttle.Pause();
        Assert.Equal([TimeSpan.FromMilliseconds(15)], pauses);
    }

    [Fact]
    public void Pause_is_capped_after_a_stall()
    {
        var (pauses, clock) = (new List<TimeSpan>(), new TestClock());
        var throttle = new IoThrottle(pauses.Add, clock);
        clock.Advance(TimeSpan.FromMilliseconds(100));
        throttle.Pause();
        Assert.Equal([TimeSpan.FromMilliseconds(250)], pauses);
    }

    [Fact]
    public void Local_snapshot_is_throttled_and_received_snapshot_is_not()
    {
        var pauses = 0;
        var disk = new SimulatedFileSystem();
        var storage = new SnapshotDirectory(disk, () => new IoThrottle(_ => pauses++), new DiskReserve(disk));
        Write(storage.Receive(Records.Cluster, Records.At(1, 5)));
        Assert.Equal(0, pauses);

        // Two pauses while writing, and two while verifying.
        Write(storage.Create(Records.Cluster, Records.At(1, 6)));
        Assert.Equal(4, pauses);
    }

    private static void Write(SnapshotFileWriter writer)
    {
        using (writer)
        {
            writer.Append(new byte[(2 * IoThrottle.ChunkBytes) + 1]);
            writer.Complete();
        }
    }
}
