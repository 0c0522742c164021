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
    private readonly long _leastBytes;

    private HeapCompactor(long leastBytes) => _leastBytes = leastBytes;

    /// <summary>Runs after each collection, like the finalizer of <see cref="GcPauseLimiter"/>.</summary>
    ~HeapCompactor()
    {
        var heap = GC.GetGCMemoryInfo();
        var (limit, bytes) = (heap.TotalAvailableMemoryBytes, heap.TotalCommittedBytes);
        var leastBytes = Math.Min(_leastBytes, bytes);

        // If live objects leave less room, half of that may be used before the next pause.
        if (limit - bytes < Math.Min(limit / RoomDivisor, (limit - leastBytes) / 2))
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            leastBytes = GC.GetGCMemoryInfo().TotalCommittedBytes;
        }

        _ = new HeapCompactor(leastBytes);
    }

    /// <summary>Watches the heap until the process exits.</summary>
    public static void Start() => _ = new HeapCompactor(leastBytes: 0);
}
