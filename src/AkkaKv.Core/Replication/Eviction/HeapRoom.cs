namespace AkkaKv.Core.Replication;

/// <summary>
/// Lowers the memory of a large command as the data fills the heap. A command that exhausted the heap would do so on every server, and
/// again when the log is replayed.
/// </summary>
/// <param name="HeapBytes">The limit of the process's heap; 0 to lower nothing.</param>
internal readonly record struct HeapRoom(long HeapBytes)
{
    /// <summary>The lowest value of <c>max-command-memory</c>.</summary>
    public const long BytesMin = 16 * 1024 * 1024;

    /// <summary>A long value exists this many times at its origin: as received, as encoded, as uploaded and as stored.</summary>
    private const int Copies = 4;

    /// <summary>The heap divided by this number is left to everything else.</summary>
    private const int ReserveDivisor = 16;

    /// <summary>True if the operator has set the limits of a command, so that <see cref="Limit"/> does not lower them.</summary>
    public bool KeepsLimits { get; init; }

    /// <summary>The most data for which the heap has room, beside twice the reserve.</summary>
    public long DataBytesMax => HeapBytes == 0 ? long.MaxValue : HeapBytes - (2 * HeapBytes / ReserveDivisor);

    public bool Fits(long bytes) => bytes <= DataBytesMax;

    /// <summary>Returns a limit for one command, or less if the heap has no room for that beside the data.</summary>
    public long Limit(long bytesMax, long dataBytes) => HeapBytes == 0 || KeepsLimits
        ? bytesMax
        : Math.Min(bytesMax, Math.Max(BytesMin, (HeapBytes - (HeapBytes / ReserveDivisor) - dataBytes) / Copies));
}
