namespace AkkaKv.Core.Replication;

/// <summary>
/// This server's wall clock as it votes on cluster time (rule R14), in Unix microseconds. Cluster time cannot go back, so a step forward
/// counts only once it has lasted. A step shows as a change against CLOCK_BOOTTIME, so each server decides alone, whoever leads.
/// </summary>
/// <param name="delay">How long a step forward is left out.</param>
internal sealed class WallClockFilter(IClock clock, TimeSpan delay)
{
    private (Instant At, long Wall) _last = (clock.Now, clock.UnixMilliseconds * 1000);

    /// <summary>The sum of the steps since <see cref="_steppedAt"/>; 0 if they have lasted, or have undone each other.</summary>
    private long _recentSteps;
    private Instant _steppedAt;

    /// <summary>How far the wall clock was ahead of the last result of <see cref="Read"/>.</summary>
    public long IgnoredStep => Math.Max(0, _recentSteps);

    public long Read()
    {
        var (now, wall) = (clock.Now, clock.UnixMilliseconds * 1000);
        var elapsed = (now - _last.At).Ticks / TimeSpan.TicksPerMicrosecond;
        var step = wall - _last.Wall - elapsed;
        _last = (now, wall);
        if (Math.Abs(step) > ClusterClock.Tolerance + (elapsed / ClusterClock.DriftDivisor))
        {
            if (_recentSteps == 0) _steppedAt = now;
            _recentSteps += step;
        }

        if (Math.Abs(_recentSteps) <= ClusterClock.Tolerance || _steppedAt + delay <= now) _recentSteps = 0;
        return wall - IgnoredStep;
    }
}
