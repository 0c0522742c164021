using System.Runtime;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Compacts a heap that is about to reach its limit, because the runtime's own last collection (.NET 10) can fail with a sixth of the heap
/// free. If the heap has no free region for small objects, that collection only sweeps (<c>special_sweep_p</c>). If it has many, it keeps
/// them, and a large array finds no room (<c>compute_basic_region_budgets</c>). This class therefore releases them only if there
/// are many. It runs on the finalizer thread, so it makes such a failure rare and cannot rule it out.
/// </summary>
internal sealed class HeapCompactor
{
    /// <summary>The heap is compacted when less than its limit divided by this number is left. One command needs about that much.</summary>
    private const int RoomDivisor = 10;

    /// <summary>Free regions may take the limit divided by this number.</summary>
    private const int FreeRegionsDivisor = 16;

    /// <summary>The least memory that the heap has had since it was last compacted.</summary>
    private long _leastBytes;

    /// <summary>Watches the heap until the process exits.</summary>
    public static void Start() => CollectionCallback.Register(new HeapCompactor().OnCollected);

    /// <summary>If live objects leave less than a tenth of the heap, half of what they leave may be used before the next pause.</summary>
    /// <param name="leastBytes">The least memory that the heap has had since it was last compacted.</param>
    public static bool IsDue(long bytes, long leastBytes, long limit) =>
        limit - bytes < Math.Min(limit / RoomDivisor, (limit - leastBytes) / 2);

    /// <summary>Returns false if too many free regions remain. Only an aggressive collection releases them, and it releases all.</summary>
    private static bool TryCompactAndKeepFreeRegions()
    {
        GCSettings.LargeObjectHeapCompactionMode = GCLargeObjectHeapCompactionMode.CompactOnce;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: true);
        var heap = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        return heap.TotalCommittedBytes - heap.HeapSizeBytes <= heap.TotalAvailableMemoryBytes / FreeRegionsDivisor;
    }

    private void OnCollected()
    {
        var heap = GC.GetGCMemoryInfo();
        _leastBytes = Math.Min(_leastBytes, heap.TotalCommittedBytes);
        if (!IsDue(heap.TotalCommittedBytes, _leastBytes, heap.TotalAvailableMemoryBytes)) return;

        // Many small objects leave many free regions and take long to compact, so one aggressive collection replaces two pauses.
        var hasManySmallObjects = heap.GenerationInfo[GC.MaxGeneration].SizeAfterBytes > heap.TotalAvailableMemoryBytes / 4;
        if (hasManySmallObjects || !TryCompactAndKeepFreeRegions())
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        _leastBytes = GC.GetGCMemoryInfo().TotalCommittedBytes;
    }
}
