namespace AkkaKv.Core.Replication;

/// <summary>
/// Divides <see cref="HeapShare.Log"/> among the places that keep entries in memory. An entry is in several of them at once, and takes
/// memory once, so the fractions add up to more than the share. Each place admits one message beyond its limit, so that an entry of any
/// size gets through.
/// </summary>
/// <param name="shareBytes">The current limit of the share.</param>
/// <param name="tailBytes">The setting <see cref="ConsensusSettings.LogTailBytes"/>.</param>
internal readonly struct LogLimits(long shareBytes, int tailBytes)
{
    /// <summary>The bytes of unanswered requests from one server. The windows of all servers fill the leader's queue.</summary>
    public int ForwardedBytes => Part(16, Limits.ForwardedBytesInFlightMax);

    /// <summary>The bytes of requests that are not in an entry yet. The leader drops further ones, and their origins retransmit.</summary>
    public int LeaderQueueBytes => Part(2, Limits.LeaderQueueBytesMax);

    /// <summary>The bytes of the leader's newest entries. Older ones are fetched from a replica.</summary>
    public int LeaderTailBytes => Part(4, tailBytes);

    /// <summary>The bytes of unacknowledged entries for one replica. That is also what a frozen peer makes the leader keep.</summary>
    public int InFlightBytes => Part(8, Limits.EntryBytesInFlightMax);

    /// <summary>The bytes of entries that wait for the disk. It exceeds <see cref="InFlightBytes"/>, so few are ignored.</summary>
    public int UnwrittenBytes => Part(4, tailBytes);

    /// <summary>The bytes of entries that wait in a replica's memory to be applied. Beyond it they are read from disk (R11).</summary>
    public int BacklogBytes => Part(4, tailBytes / 2);

    /// <summary>
    /// The bytes of applied entries that a replica retains, and of recovered entries that it loads. It is asked for entries only when the
    /// leader's tail is too short, mainly after a failover, when followers lack what was in flight.
    /// </summary>
    public int ReplicaTailBytes => Part(16, tailBytes / 8);

    /// <summary>The bytes of the unused arrays in the <see cref="BufferPool"/>.</summary>
    public int PooledBytes => Part(4, BufferPool.BytesMax);

    private int Part(int divisor, int bytesMax) => (int)Math.Clamp(shareBytes / divisor, 1, Math.Max(1, bytesMax));
}
