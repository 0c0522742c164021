namespace AkkaKv.Core.Replication;

/// <summary>
/// Measures the network's round trip to one replica. It times heartbeats, whose replies wait for no disk, and reports the shortest recent
/// one, so that a busy thread does not pass for distance.
/// </summary>
internal sealed class RoundTripMeter
{
    /// <summary>A sample counts for between one and two windows.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(500);

    /// <summary>The heartbeat that is being timed; null if there is none.</summary>
    private (ulong Sequence, Instant SentAt)? _timed;

    private Instant _windowEnd = Instant.LongAgo;
    private TimeSpan _shortestInWindow = TimeSpan.MaxValue;

    /// <summary>The shortest recent round trip; <see cref="TimeSpan.MaxValue"/> before the first reply.</summary>
    public TimeSpan Shortest { get; private set; } = TimeSpan.MaxValue;

    public void OnSent(ulong sequence, Instant now) => _timed ??= (sequence, now);

    public void OnAcknowledged(ulong sequence, Instant now)
    {
        if (_timed is not { } timed || sequence < timed.Sequence) return;
        _timed = null;
        if (timed.Sequence < sequence) return; // The timed heartbeat or its reply was lost.
        if (_windowEnd <= now)
        {
            Shortest = _shortestInWindow;
            _shortestInWindow = TimeSpan.MaxValue;
            _windowEnd = now + Window;
        }

        var sample = now - timed.SentAt;
        if (sample < _shortestInWindow) _shortestInWindow = sample;
        if (sample < Shortest) Shortest = sample;
    }
}
