using AkkaKv.Core;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios in which applying must wait for a share of the <see cref="HeapTable"/>.</summary>
internal static class HeapScenarios
{
    /// <summary>These keys fill most of the data's share.</summary>
    private const int Keys = 80, ValueBytes = 10_000;

    public static Plan Plan { get; } = Plan.ForScenario(3) with
    {
        IsCurrentLevel = true,
        SmallHeapBytes = 3_000_000,
        SegmentBytes = 1024 * 1024,
        EntriesPerSnapshot = Keys,
        SnapshotMilliseconds = 1_000,
    };

    /// <summary>All keys are overwritten in less time than a snapshot takes.</summary>
    public static void WritesOutpaceASnapshot(ScenarioDriver driver)
    {
        driver.Begin(0);
        var heap = driver.Servers[0].Heap;
        for (var write = 0; write < 4 * Keys; write++)
        {
            Write(driver, write);
            RequireExcessAtMost(heap, HeapShare.OldVersions, heap.BorrowableClientBytes + (2 * ValueBytes));
        }

        if (driver.Servers[0].Replica!.Status.Snapshot.Value < Keys) throw new ScenarioFailedException("no snapshot was completed");
        driver.Finish();
    }

    /// <summary>The clients of an empty store use all of their share, and the data fills the store faster than they are evicted.</summary>
    public static void DataOutpacesTheEvictionOfClients(ScenarioDriver driver)
    {
        driver.Begin(0);
        var heap = driver.Servers[0].Heap;
        heap.Report(HeapShare.Clients, heap.LimitOf(HeapShare.Clients));
        heap.EvictClients = () =>
        {
            driver.Cluster.Timeline.After(Timeline.Milliseconds(500), () => heap.Report(HeapShare.Clients, 0));
            return true;
        };

        for (var write = 0; write < Keys; write++)
        {
            Write(driver, write);
            RequireExcessAtMost(heap, HeapShare.Clients, (heap.Limit.CommandBytes / 4) + ValueBytes);
        }

        driver.Finish();
    }

    private static void Write(ScenarioDriver driver, int number)
    {
        var status = driver.Execute(0, "SET", $"page{number % Keys}", $"{number}".PadLeft(ValueBytes));
        if (status != ReplyStatus.Committed) throw new ScenarioFailedException($"write {number} fails with the status {status}");
    }

    private static void RequireExcessAtMost(HeapTable heap, HeapShare share, long bytes)
    {
        if (-heap.LeftOf(share) > bytes)
            throw new SafetyViolationException($"R23: the share {share} has {heap.UsedOf(share)} bytes of {heap.LimitOf(share)}");
    }
}
