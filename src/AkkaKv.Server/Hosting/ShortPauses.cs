using System.Runtime;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Keeps the pauses of the garbage collector independent of how much a server holds. A pause takes a millisecond or two for each megabyte
/// that is moved in it, and one that outlasts a lease stalls all servers. This is the part of it for which the project file has no setting.
/// </summary>
internal sealed class ShortPauses
{
    /// <summary>Of objects that have survived once, and are moved together the next time. The runtime lets 80 MB gather.</summary>
    private const long SurvivorBytesMax = 2L << 20;

    private readonly long _survivorBytes;

    private ShortPauses(long survivorBytes) => _survivorBytes = survivorBytes;

    /// <summary>Nobody refers to an instance, so this runs after the next collection, and leaves another one for that after it.</summary>
    ~ShortPauses()
    {
        var last = GC.GetGCMemoryInfo(GCKind.Ephemeral);
        var bytes = last.Generation == 0 ? _survivorBytes + last.PromotedBytes : 0;
        if (bytes > SurvivorBytesMax)
        {
            GC.Collect(1);
            bytes = 0;
        }

        _ = new ShortPauses(bytes);
    }

    /// <summary>Holds for the whole process, until it ends.</summary>
    public static void Begin()
    {
        // Old objects are pushed together only when the machine is short of memory, not whenever they lie scattered.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        _ = new ShortPauses(0);
    }
}
