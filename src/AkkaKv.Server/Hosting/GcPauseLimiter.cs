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

    private long _survivorBytes;

    /// <summary>The number of the last background collection at the time when this class started another.</summary>
    private long _startedAfter = -1;

    /// <summary>Applies the tuning to the whole process, until it exits.</summary>
    public static void Start()
    {
        // Compact gen2 only under memory pressure, and not whenever it is fragmented.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        CollectionCallback.Register(new GcPauseLimiter().OnCollected);
    }

    private void OnCollected()
    {
        var last = GC.GetGCMemoryInfo(GCKind.Ephemeral);
        _survivorBytes = last.Generation == 0 ? _survivorBytes + last.PromotedBytes : 0;
        if (_survivorBytes > SurvivorBytesMax)
        {
            GC.Collect(1);
            _survivorBytes = 0;
        }

        var full = GC.GetGCMemoryInfo(GCKind.Background);
        var smallObjectBytes = full.GenerationInfo[Oldest].SizeAfterBytes - full.GenerationInfo[Oldest].FragmentationAfterBytes;
        var limit = full.HeapSizeBytes - full.FragmentedBytes + GrowthBytesMax + (smallObjectBytes / 4);
        if (full.Index == _startedAfter || GC.GetTotalMemory(forceFullCollection: false) <= limit) return;
        GC.Collect(Oldest, GCCollectionMode.Forced, blocking: false);
        _startedAfter = full.Index;
    }
}
