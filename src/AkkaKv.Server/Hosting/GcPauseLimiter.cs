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

    private readonly long _survivorBytes;

    private GcPauseLimiter(long survivorBytes) => _survivorBytes = survivorBytes;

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

        _ = new GcPauseLimiter(bytes);
    }

    /// <summary>Applies the tuning to the whole process, until it exits.</summary>
    public static void Start()
    {
        // Compact gen2 only under memory pressure, and not whenever it is fragmented.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        _ = new GcPauseLimiter(0);
    }
}
