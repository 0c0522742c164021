namespace AkkaKv.Core.Replication;

/// <summary>The leader's side of rule R14: collects the voters' wall clocks, and steers cluster time towards their median.</summary>
internal sealed class ClockVotes(ClusterClock time, ProgressTracker replicas)
{
    /// <summary>For each ordinal, how far the server's wall clock was last ahead of cluster time, in microseconds.</summary>
    private readonly long[] _skews = new long[replicas.OrdinalCount];

    /// <summary>Records the wall clock that a replica reported, in Unix microseconds.</summary>
    public void OnVote(ReplicaId from, long wall) => _skews[from.Ordinal] = wall - time.Now;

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
