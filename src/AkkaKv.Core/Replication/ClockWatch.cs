namespace AkkaKv.Core.Replication;

/// <summary>
/// Raises one notice when this server's wall clock deviates from cluster time, and one when it recovers (rule R14). The protocol tolerates
/// the deviation, but other programs on the machine may not.
/// </summary>
internal sealed class ClockWatch
{
    private static readonly TimeSpan Off = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Right = TimeSpan.FromSeconds(0.5);

    /// <summary>
    /// How long a change must last before it is reported. Cluster time needs a while to follow when most clocks are corrected.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private Instant? _changedAt;
    private bool _isOff;

    /// <summary>Compares the clocks after a heartbeat has updated cluster time.</summary>
    public void Look(ClusterClock time, Instant now, List<Notice> notices)
    {
        var ahead = TimeSpan.FromMicroseconds(time.Wall - time.Now);
        if (ahead.Duration() > (_isOff ? Right : Off) == _isOff)
        {
            _changedAt = null;
            return;
        }

        _changedAt ??= now;
        if (now < _changedAt + Patience) return;
        _isOff = !_isOff;
        notices.Add(_isOff ? new Notice.ClockOff(ahead) : new Notice.ClockRight());
    }
}
