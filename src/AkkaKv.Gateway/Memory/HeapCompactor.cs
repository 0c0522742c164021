using System.Runtime;

namespace AkkaKv.Gateway.Memory;

/// <summary>
/// Compacts the heap before garbage takes it to its limit, because the runtime's own last collection (.NET 10) can fail with a sixth of the
/// heap free. If the heap has no free region for small objects, that collection only sweeps (<c>special_sweep_p</c>). If it has many, it
/// keeps them, and a large array finds no room (<c>compute_basic_region_budgets</c>). The threads that allocate much do the compaction
/// themselves, because they could fill the rest of the heap before another thread gets a turn. Thread-safe.
/// </summary>
internal sealed class HeapCompactor
{
    /// <summary>The heap is compacted when less than its limit divided by this number is left. One command needs about that much.</summary>
    private const int HeadroomDivisor = 10;

    /// <summary>The heap is measured at most once while its limit divided by this number is allocated.</summary>
    private const int StepDivisor = 128;

    /// <summary>Free regions may take the limit divided by this number.</summary>
    private const int FreeRegionsDivisor = 16;

    private readonly Lock _lock = new();

    /// <summary>The least memory that the heap has had since it was last compacted.</summary>
    private long _leastBytes;

    /// <summary>The total of allocated bytes before which no compaction can be due.</summary>
    private long _measuresAt;

    /// <summary>
    /// The size that the heap should keep to. The runtime's limit may be higher, for the fragmentation that a compaction leaves.
    /// </summary>
    public long Limit { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } =
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    private bool MayBeDue => GC.GetTotalAllocatedBytes() >= Volatile.Read(ref _measuresAt);

    /// <summary>
    /// Returns the size at which a heap is compacted. If live objects leave less than a fifth of it, half of what they leave may be used
    /// before the next pause.
    /// </summary>
    /// <param name="leastBytes">The least memory that the heap has had since it was last compacted.</param>
    public static long ThresholdOf(long leastBytes, long limit) => limit - Math.Min(limit / HeadroomDivisor, (limit - leastBytes) / 2);

    /// <summary>Costs a few nanoseconds, unless much has been allocated since the heap was last measured.</summary>
    public void CompactIfDue()
    {
        if (!MayBeDue) return;
        lock (_lock)
        {
            if (!MayBeDue) return;
            GC.Collect(0); // The runtime reports its memory only as of the last collection.
            var heap = GC.GetGCMemoryInfo();
            var (bytes, limit) = (heap.TotalCommittedBytes, Limit);
            if (bytes > ThresholdOf(_leastBytes, limit)) _leastBytes = bytes = Compact(heap, limit);
            _leastBytes = Math.Min(_leastBytes, bytes);
            var room = Math.Max(limit / StepDivisor, ThresholdOf(_leastBytes, limit) - bytes);
            Volatile.Write(ref _measuresAt, GC.GetTotalAllocatedBytes() + room);
        }
    }

    /// <returns>The memory of the heap afterwards.</returns>
    private static long Compact(in GCMemoryInfo heap, long limit)
    {
        // Many small objects leave many free regions and take long to compact, so one aggressive collection replaces two pauses.
        var hasManySmallObjects = heap.GenerationInfo[GC.MaxGeneration].SizeAfterBytes > limit / 4;
        if (hasManySmallObjects || !TryCompactAndKeepFreeRegions(limit))
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return GC.GetGCMemoryInfo().TotalCommittedBytes;
    }

    /// <summary>Returns false if too many free regions remain. Only an aggressive collection releases them, and it releases all.</summary>
    private static bool TryCompactAndKeepFreeRegions(long limit)
    {
        GCSettings.LargeObjectHeapCompactionMode = GCLargeObjectHeapCompactionMode.CompactOnce;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: true);
        var heap = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        return heap.TotalCommittedBytes - heap.HeapSizeBytes <= limit / FreeRegionsDivisor;
    }
}
