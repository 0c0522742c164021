namespace AkkaKv.Core.Replication;

/// <summary>The leader's side of rule R14: collects the voters' wall clocks, and steers cluster time towards their median.</summary>
internal sealed class ClockVotes(ClusterClock time, ProgressTracker replicas, Takeover takeover)
{
    /// <summary>For each ordinal, how far the server's wall clock was last ahead of cluster time, in microseconds.</summary>
    private readonly long[] _skews = new long[replicas.OrdinalCount];

    /// <summary>
    /// For each ordinal, the last <see cref="Message.HeartbeatAcknowledged.ClockLead"/>. In <see cref="_skews"/>, a delayed message looks
    /// like a clock that is behind.
    /// </summary>
    private readonly long[] _leads = [.. takeover.ClockLeads];

    /// <summary>See <see cref="Message.Heartbeat.ClockLead"/>.</summary>
    public long Lead
    {
        get
        {
            Span<long> leads = stackalloc long[replicas.Roster.Voters.Count];
            var count = 0;
            foreach (var voter in replicas.Roster.Voters) leads[count++] = _leads[voter.Ordinal];
            return Math.Max(0, ClusterClock.Median(leads));
        }
    }

    public void OnVote(ReplicaId from, Message.HeartbeatAcknowledged vote)
    {
        _skews[from.Ordinal] = vote.Clock - time.Now;
        _leads[from.Ordinal] = vote.ClockLead;
    }

    /// <summary>Adjusts cluster time. A voter that is not responding votes for no change.</summary>
    public void Steer(Instant now)
    {
        Span<long> votes = stackalloc long[replicas.Roster.Voters.Count];
        var count = 0;
        foreach (var voter in replicas.Roster.Voters) votes[count++] = replicas.IsAlive(replicas[voter], now) ? _skews[voter.Ordinal] : 0;
        var change = time.Steer(votes);
        for (var ordinal = 0; ordinal < _skews.Length; ordinal++) _skews[ordinal] -= change;
    }
}
