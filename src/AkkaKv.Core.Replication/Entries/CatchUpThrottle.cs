namespace AkkaKv.Core.Replication;

/// <summary>
/// Throttles a replica that is catching up while clients write, so that it does not starve the threads that serve them. Entries go in
/// batches, and each batch is followed by a pause as long as the batch took.
/// </summary>
/// <remarks>
/// Batches start small, because a process that has just started is slow, and grow while they complete quickly. There is no pause when the
/// log is idle, or when it grows so fast that the gap would widen: the batch size then doubles until nothing is throttled.
/// </remarks>
internal sealed class CatchUpThrottle
{
    private const int MaxDivisor = 16;
    private const int MinThrottledDivisor = 4;

    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FastBatch = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan SlowBatch = TimeSpan.FromMilliseconds(20);

    private Instant _began;

    /// <summary>The replica's position and the end of the log when the last batch ended, or when the first one began.</summary>
    private (LogIndex UpTo, LogIndex End)? _last;

    /// <summary>The earliest start of the next batch; null if it may start at once.</summary>
    public Instant? PausedUntil { get; private set; }

    /// <summary>A batch is the message size divided by this number. At 1, messages are pipelined without waiting for replies.</summary>
    public int Divisor { get; private set; } = MaxDivisor;

    /// <summary>Whether a catch-up is in progress.</summary>
    public bool IsActive => _last is not null;

    public bool IsPaused(Instant now) => now < PausedUntil;

    /// <summary>Records the start of a batch.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="from">The last entry before the batch.</param>
    /// <param name="end">The end of the log that is being caught up with.</param>
    public void BeginBatch(Instant now, LogIndex from, LogIndex end)
    {
        _began = now;
        _last ??= (from, end);
    }

    /// <summary>Records the end of a batch, and chooses the pause and the size of the next one.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="upTo">The last entry of the batch.</param>
    /// <param name="end">The current end of the log.</param>
    public void EndBatch(Instant now, LogIndex upTo, LogIndex end)
    {
        Invariant.Holds(IsActive);
        var (from, before) = _last!.Value;
        var (caughtUp, grown) = (upTo - from, end - before);
        var took = now - _began;
        (_last, PausedUntil) = ((upTo, end), null);
        if (grown == 0 || 2 * grown > caughtUp)
        {
            Divisor = Math.Max(Divisor / 2, 1);
            return;
        }

        PausedUntil = now + (took < MaxPause ? took : MaxPause);
        if (Divisor < MinThrottledDivisor || took > SlowBatch) Divisor = Math.Min(Divisor * 2, MaxDivisor);
        else if (took < FastBatch) Divisor = Math.Max(Divisor / 2, MinThrottledDivisor);
    }

    /// <summary>Ends the catch-up.</summary>
    public void Reset()
    {
        (_last, PausedUntil) = (null, null);
        Divisor = MaxDivisor;
    }
}
