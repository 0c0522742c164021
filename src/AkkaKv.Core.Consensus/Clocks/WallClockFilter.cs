namespace AkkaKv.Core.Replication;

/// <summary>
/// This server's wall clock as it votes on cluster time (rule R14), in Unix microseconds. Cluster time cannot go back, so a step forward
/// counts only once it has lasted. A step shows as a change against CLOCK_BOOTTIME, so each server decides alone, whoever leads.
/// </summary>
/// <param name="delay">How long a step forward is left out.</param>
internal sealed class WallClockFilter(IClock clock, TimeSpan delay)
{
    /// <summary>The steps that have neither lasted nor been undone, oldest first. All have the same direction.</summary>
    private readonly List<(Instant At, long Size)> _steps = [];

    private (Instant At, long Wall) _last = (clock.Now, clock.UnixMilliseconds * 1000);

    /// <summary>How far the wall clock was ahead of the last result of <see cref="Read"/>.</summary>
    public long IgnoredStep { get; private set; }

    public long Read()
    {
        var (now, wall) = (clock.Now, clock.UnixMilliseconds * 1000);
        var elapsed = (now - _last.At).Ticks / TimeSpan.TicksPerMicrosecond;
        var step = wall - _last.Wall - elapsed;
        _last = (now, wall);
        if (Math.Abs(step) > ClusterClock.Tolerance + (elapsed / ClusterClock.DriftDivisor)) Add(now, step);
        while (_steps is [var oldest, ..] && oldest.At + delay <= now) _steps.RemoveAt(0);
        IgnoredStep = _steps is [{ Size: > 0 }, ..] ? _steps.Sum(static recent => recent.Size) : 0;
        return wall - IgnoredStep;
    }

    /// <summary>A step first undoes the latest steps in the other direction.</summary>
    private void Add(Instant at, long size)
    {
        while (Math.Abs(size) > ClusterClock.Tolerance && _steps is [.., var last] && Math.Sign(last.Size) != Math.Sign(size))
        {
            _steps.RemoveAt(_steps.Count - 1);
            if (Math.Abs(last.Size) > Math.Abs(size)) at = last.At;
            size += last.Size;
        }

        if (Math.Abs(size) > ClusterClock.Tolerance) _steps.Add((at, size));
    }
}
