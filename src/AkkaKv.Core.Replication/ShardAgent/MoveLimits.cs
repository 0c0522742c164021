namespace AkkaKv.Core.Sharding;

/// <summary>The sizes and times that shape a move. They affect only its speed and its pause; tests use smaller ones.</summary>
internal sealed record MoveLimits
{
    /// <summary>Chunks are sent together only as far as the rate allows that this many times per second.</summary>
    private const int WindowsPerSecond = 50;

    public static MoveLimits Default { get; } = new();

    /// <summary>
    /// The keys of one move, unless a single slot has more. The target inserts them during the pause, so more keys lengthen
    /// it. Fewer need more moves, each of which invalidates the caches of tracking clients.
    /// </summary>
    public long Keys { get; init; } = 10_000;

    /// <summary>The approximate bytes of one move, by the average size of the shard's keys. Inserting them copies most values.</summary>
    public long Bytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// The approximate memory of derived state for the keys that are moved or deleted at a time. Indexing this much takes some tens of
    /// milliseconds, for which writes and queries wait. The target admits the keys without this memory.
    /// </summary>
    public long IndexBytes { get; init; } = 128 * 1024;

    /// <summary>The pause after <see cref="IndexBytes"/>, in which the indexes become current and answer queries.</summary>
    public TimeSpan IndexPause { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>One scan indexes the shard's keys divided by this number. A larger index needs more memory, and saves scans.</summary>
    public int IndexDivisor { get; init; } = 8;

    /// <summary>
    /// In a small shard, one scan still indexes the keys of this many moves, unless their data exceeds <see cref="Bytes"/>. Their names
    /// take about ten megabytes, and up to that limit if they are long.
    /// </summary>
    public int IndexedMovesMin { get; init; } = 16;

    /// <summary>The copies of a larger chunk would be on the large object heap, whose growth causes full collections.</summary>
    public int ChunkBytes { get; init; } = 76 * 1024;

    /// <summary>
    /// The most chunks that are sent together, so that they share a round trip and an fsync. The target's clients wait while it applies
    /// them.
    /// </summary>
    public int ChunksInFlight { get; init; } = 8;

    /// <summary>
    /// Chunks that are sent together take at most the shard's data divided by this number. A nearly full target admits them all, and one
    /// of a similar size then keeps half of the memory that it reserves for its own clients.
    /// </summary>
    public int InFlightDivisor { get; init; } = 32;

    /// <summary>
    /// A key with a value of at least this many bytes is sent as a patch when it changes. The source keeps the version that it has sent.
    /// </summary>
    public long PatchedBytesMin { get; init; } = 4096;

    /// <summary>The slots are frozen once a round of changed keys takes no longer than this.</summary>
    public TimeSpan ShortRound { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>After this many rounds, further ones follow only while they get shorter.</summary>
    public int Rounds { get; init; } = 5;

    /// <summary>The longest time for which slots stay frozen before the move is aborted. Waiting clients must not time out.</summary>
    public TimeSpan Freeze { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The most that two shards' clocks may differ. Moved keys expire that much earlier, or clients wait longer.</summary>
    public TimeSpan ClockSkew { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Returns the bytes to send together, in whole chunks, at a rate and from a shard of a size.</summary>
    public int WindowBytes(long bytesPerSecond, long dataBytes)
    {
        var bytes = Math.Min(bytesPerSecond / WindowsPerSecond, dataBytes / InFlightDivisor);
        return ChunkBytes * (int)Math.Clamp(bytes / ChunkBytes, 1, ChunksInFlight);
    }
}
