namespace AkkaKv.Core.Replication;

/// <summary>
/// Decides when a dormant leader takes over (R29): once its own replica and a majority report that they are not led. The questions change
/// no replica's state, so a server that is merely cut off disturbs nobody.
/// </summary>
internal sealed class PreVote(ConsensusSettings settings)
{
    /// <summary>For each replica, the time until which its last reply counts as a vote.</summary>
    private readonly Instant[] _votesUntil = [.. Enumerable.Repeat(Instant.LongAgo, Limits.ReplicasMax)];

    /// <summary>The time between two rounds of questions.</summary>
    public TimeSpan Interval => settings.HeartbeatInterval * 2;

    /// <summary>The time from which the other replicas are asked; null while the own replica is led.</summary>
    public Instant? StartsAt { get; private set; }

    /// <summary>
    /// Records that the own replica is not led. Candidates start in the order of their ranks, so that they rarely compete. Even the first
    /// waits a moment, because the leader's heartbeats may be queued behind a pause of this process.
    /// </summary>
    public void Begin(int rank, Eligibility eligibility, Instant now)
    {
        var handicap = eligibility == Eligibility.Impaired ? settings.Lease : TimeSpan.Zero;
        StartsAt ??= now + (settings.HeartbeatInterval / 2 * (1 + rank)) + handicap;
    }

    public void Cancel()
    {
        StartsAt = null;
        Array.Fill(_votesUntil, Instant.LongAgo);
    }

    /// <summary>
    /// Records another replica's reply. An uninitialized replica abstains, because it could not promise. One that was nominated during the
    /// bootstrap votes, because the takeover promotes it.
    /// </summary>
    public void OnReply(ReplicaId from, Message.Inspected reply, Instant now)
    {
        var isVote = StartsAt is not null && !reply.HasActiveLeader && reply.Cluster != ClusterId.None;
        _votesUntil[from.Ordinal] = isVote ? now + Interval + settings.HeartbeatInterval : Instant.LongAgo;
    }

    /// <summary>Returns true if this server is a voter (M7), and the other replicas' votes and its own make a majority.</summary>
    public bool IsWon(Quorum quorum, Instant now)
    {
        if (!(StartsAt <= now) || !quorum.Voters.Contains(settings.Self)) return false;
        var votes = ReplicaSet.Empty.With(settings.Self);
        foreach (var voter in quorum.Voters)
        {
            if (now < _votesUntil[voter.Ordinal]) votes = votes.With(voter);
        }

        return quorum.IsMetBy(votes);
    }
}
