using AkkaKv.Server.Hosting;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands;

/// <summary>The rules of docs/sizing.md. That for memory is the default of <c>max-memory</c> in <see cref="ProcessLimits"/>.</summary>
internal static class SizingRules
{
    /// <summary>The end of advice that follows from a rule.</summary>
    public const string Reference = "See docs/sizing.md.";

    /// <summary>With less, the server's own needs leave too little for the data and for long commands.</summary>
    public const long MemoryBytesMin = 512L << 20;

    /// <summary>With one core, replication competes with clients and checkpoints, and leases can expire.</summary>
    public const int CoresMin = 2;

    /// <summary>The space for the log and the reserve of an empty store.</summary>
    public const long DiskBytesMin = 400_000_000;

    /// <summary>The part of the heap that the default limit takes in the smallest container. In any other, it takes less.</summary>
    private const double DataShareMax = 0.71;

    /// <summary>Every write waits for one fsync, so a slower disk bounds one connection to less than 100 writes per second.</summary>
    public static readonly TimeSpan SyncMax = TimeSpan.FromMilliseconds(10);

    /// <summary>Every write takes one or two round trips between the voters.</summary>
    public static readonly TimeSpan RoundTripMax = TimeSpan.FromMilliseconds(10);

    /// <summary>The space for the data files with their dead bytes, the reserve, the log, and a snapshot from another server.</summary>
    public static long DiskBytesFor(long dataBytes) => (4 * dataBytes) + DiskBytesMin;

    /// <param name="owner">The subject of the message.</param>
    /// <param name="heapBytes">The memory that the runtime may use: that of the machine, or what a container leaves of its limit.</param>
    /// <param name="dataLimit">The limit of the data in memory, in bytes; 0 if there is none.</param>
    public static Finding JudgeMemory(string owner, long heapBytes, long dataLimit)
    {
        var text = $"{owner} can use {TextFormat.Bytes(heapBytes)} of memory, and has "
            + $"{(dataLimit == 0 ? "no limit" : TextFormat.Bytes(dataLimit))} for the data";
        var advice = heapBytes < ProcessLimits.HeapBytesIn(MemoryBytesMin) ? $"Give a server at least {TextFormat.Bytes(MemoryBytesMin)}."
            : dataLimit == 0 || dataLimit > heapBytes * DataShareMax
                ? $"Set max-memory to at most {(heapBytes * 3 / 5) >> 20}MiB, or to half of that for large collections."
                : null;
        return advice is null ? new(Severity.Good, text) : new(Severity.Warning, text, $"{advice} {Reference}");
    }

    public static string Format(TimeSpan time) => FormattableString.Invariant($"{time.TotalMilliseconds:0.0#} ms");
}
