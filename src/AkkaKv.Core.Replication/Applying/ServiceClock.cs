namespace AkkaKv.Core.Replication;

/// <summary>
/// The time against which client requests expire and are retransmitted. It stands still while a large command runs, so that no request
/// times out because of one (rule R27).
/// </summary>
internal sealed class ServiceClock
{
    private Instant? _pausedAt;
    private TimeSpan _paused;

    public bool IsPaused => _pausedAt is not null;

    /// <summary>Converts a reading of the machine's clock to service time.</summary>
    public Instant At(Instant now) => (_pausedAt ?? now) - _paused;

    /// <summary>Returns when the machine's clock will reach a service time; never while this clock is paused.</summary>
    public Instant RealTimeOf(Instant time) => _pausedAt is null && time != Instant.Never ? time + _paused : Instant.Never;

    public void Pause(Instant now) => _pausedAt = now;

    /// <returns>The length of the pause.</returns>
    public TimeSpan Resume(Instant now)
    {
        var pause = now - _pausedAt!.Value;
        (_pausedAt, _paused) = (null, _paused + pause);
        return pause;
    }
}
