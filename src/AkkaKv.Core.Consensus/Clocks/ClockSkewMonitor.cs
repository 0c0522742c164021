namespace AkkaKv.Core.Replication;

/// <summary>
/// Raises one notice when this server's wall clock deviates from those of the majority, and one when it recovers (rule R14). The protocol
/// tolerates the deviation, but other programs on the machine may not.
/// </summary>
internal sealed class ClockSkewMonitor
{
    private static readonly TimeSpan SkewedAbove = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecoveredBelow = TimeSpan.FromSeconds(0.5);

    /// <summary>
    /// How long a change must last before it is reported. Cluster time needs a while to follow when most clocks are corrected.
    /// </summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(2);

    private Instant? _changedAt;
    private bool _isSkewed;

    /// <summary>Compares the clocks after a heartbeat has updated cluster time.</summary>
    /// <param name="voteAhead">How far this server's vote is ahead of the majority's.</param>
    /// <param name="ignoredStep">See <see cref="WallClockFilter.IgnoredStep"/>.</param>
    public void Check(TimeSpan voteAhead, long ignoredStep, Instant now, List<Notice> notices)
    {
        var ahead = voteAhead + TimeSpan.FromMicroseconds(ignoredStep);
        if (ahead.Duration() > (_isSkewed ? RecoveredBelow : SkewedAbove) == _isSkewed)
        {
            _changedAt = null;
            return;
        }

        _changedAt ??= now;
        if (now < _changedAt + GracePeriod) return;
        _isSkewed = !_isSkewed;
        notices.Add(_isSkewed ? new Notice.ClockSkewed(ahead, IsRecentStep: ignoredStep > 0) : new Notice.ClockRecovered());
    }
}
