namespace AkkaKv.Server.Hosting;

/// <summary>
/// Compacts a heap that is about to reach its limit, and releases all of its free memory. The runtime's own last collection before it fails
/// an allocation keeps the regions that it has freed for future small objects. A large array then finds no room, although a sixth of the
/// heap is free (.NET 10, <c>compute_basic_region_budgets</c>). Only an aggressive collection releases those regions.
/// </summary>
internal sealed class HeapCompactor
{
    /// <summary>The heap is compacted when less than its limit divided by this number is left. One command needs about that much.</summary>
    private const int RoomDivisor = 10;

    /// <summary>The least memory that the heap has had since it was last compacted.</summary>
    private long _leastBytes;

    /// <summary>Watches the heap until the process exits.</summary>
    public static void Start() => CollectionCallback.Register(new HeapCompactor().OnCollected);

    /// <summary>If live objects leave less than a tenth of the heap, half of what they leave may be used before the next pause.</summary>
    /// <param name="leastBytes">The least memory that the heap has had since it was last compacted.</param>
    public static bool IsDue(long bytes, long leastBytes, long limit) =>
        limit - bytes < Math.Min(limit / RoomDivisor, (limit - leastBytes) / 2);

    private void OnCollected()
    {
        var heap = GC.GetGCMemoryInfo();
        _leastBytes = Math.Min(_leastBytes, heap.TotalCommittedBytes);
        if (!IsDue(heap.TotalCommittedBytes, _leastBytes, heap.TotalAvailableMemoryBytes)) return;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        _leastBytes = GC.GetGCMemoryInfo().TotalCommittedBytes;
    }
}
