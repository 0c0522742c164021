using System.Runtime;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Keeps GC pauses independent of the amount of data. A pause takes one or two milliseconds per megabyte moved, and a pause longer than a
/// lease stalls all servers. This class does the tuning for which the project file has no setting.
/// </summary>
internal sealed class GcPauseLimiter
{
    /// <summary>
    /// The bytes promoted to gen1 after which gen1 is collected. The runtime would let 80 MB accumulate, and move them in one pause.
    /// </summary>
    private const long SurvivorBytesMax = 2L << 20;

    /// <summary>
    /// The growth of the heap that starts a background collection. The runtime would wait until the heap has almost doubled, although slabs
    /// cost a collection nothing. A quarter of the small objects is added, because their number determines its cost.
    /// </summary>
    private const long GrowthBytesMax = 4L << 20;

    private const int Oldest = 2;

    private readonly long _survivorBytes;

    /// <summary>The number of the last background collection at the time when this class started another.</summary>
    private readonly long _startedAfter;

    private GcPauseLimiter(long survivorBytes, long startedAfter) => (_survivorBytes, _startedAfter) = (survivorBytes, startedAfter);

    /// <summary>Runs after each collection, because no instance is referenced and each finalizer allocates the next instance.</summary>
    ~GcPauseLimiter()
    {
        var last = GC.GetGCMemoryInfo(GCKind.Ephemeral);
        var bytes = last.Generation == 0 ? _survivorBytes + last.PromotedBytes : 0;
        if (bytes > SurvivorBytesMax)
        {
            GC.Collect(1);
            bytes = 0;
        }

        var full = GC.GetGCMemoryInfo(GCKind.Background);
        var smallObjectBytes = full.GenerationInfo[Oldest].SizeAfterBytes - full.GenerationInfo[Oldest].FragmentationAfterBytes;
        var limit = full.HeapSizeBytes - full.FragmentedBytes + GrowthBytesMax + (smallObjectBytes / 4);
        var isDue = full.Index != _startedAfter && GC.GetTotalMemory(forceFullCollection: false) > limit;
        if (isDue) GC.Collect(Oldest, GCCollectionMode.Forced, blocking: false);
        _ = new GcPauseLimiter(bytes, isDue ? full.Index : _startedAfter);
    }

    /// <summary>Applies the tuning to the whole process, until it exits.</summary>
    public static void Start()
    {
        // Compact gen2 only under memory pressure, and not whenever it is fragmented.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        _ = new GcPauseLimiter(survivorBytes: 0, startedAfter: -1);
    }
}
