namespace AkkaKv.Core.Replication;

/// <summary>
/// A replica's failure detector (R29). The replica counts as led for <see cref="ConsensusSettings.LeaderTimeout"/> after a promise, and
/// after each heartbeat of a leader that can commit.
/// </summary>
internal sealed class LeaderWatch(ConsensusSettings settings, ProtocolRules rules, IClock clock)
{
    private const int DoublingsMax = 4;

    private Instant _ledUntil = Instant.LongAgo;

    /// <summary>The number of timeouts that have ended in a promise since the last heartbeat.</summary>
    private int _timeouts;

    private Instant _largeWorkSince;

    /// <summary>Until this time a silent leader is more likely collecting the garbage of a large command than dead.</summary>
    private Instant _patientUntil = Instant.LongAgo;

    /// <summary>The time until the replica considers its leader lost, unless it hears from it; zero if it has none.</summary>
    public TimeSpan TimeoutLeft
    {
        get
        {
            var until = Instant.Max(_ledUntil, Instant.Min(_patientUntil, _ledUntil + settings.LeaderSilence));
            var now = clock.Now;
            return now < until ? until - now : TimeSpan.Zero;
        }
    }

    /// <summary>
    /// Gives the leader of a newly durable promise time to send its first heartbeat. The time doubles after each leader that has not
    /// managed that, or candidates that all need longer would depose each other forever.
    /// </summary>
    public void OnPromised()
    {
        if (!rules.PromiseCountsAsLeader) return;
        var now = clock.Now;
        if (_ledUntil <= now) _timeouts++;
        _ledUntil = now + (settings.LeaderTimeout * (1 << Math.Clamp(_timeouts - 1, 0, DoublingsMax)));
    }

    /// <summary>Records a heartbeat. A leader that only waits for old leases to expire is not stalled, so it is not replaced.</summary>
    public void OnHeartbeat(Message.Heartbeat heartbeat)
    {
        if (!heartbeat.IsStalled) (_ledUntil, _timeouts) = (clock.Now + settings.LeaderTimeout, 0);
    }

    public void OnStandDown() => _ledUntil = Instant.LongAgo;

    public void OnLargeWorkStarted() => (_largeWorkSince, _patientUntil) = (clock.Now, Instant.Never);

    /// <summary>Stays patient for as long again as the work took, because the leader's server may be slower.</summary>
    public void OnLargeWorkEnded() => _patientUntil = clock.Now + (clock.Now - _largeWorkSince);
}
