namespace AkkaKv.Core.Replication;

/// <summary>
/// The progress of a replica's clean shutdown (rule R16). If the leader is on this server, the replica stays until it has promised the next
/// epoch, because the next leader skips the lease wait only if all replicas promise (rule R3). It stays at most until W after the last
/// heartbeat, when that wait ends anyway.
/// </summary>
internal sealed class CleanShutdown(ConsensusSettings settings, Ready ready, Acceptor acceptor, LeaderView leader, long incarnation)
{
    /// <summary>The latest time at which the replica stops; never unless the shutdown has begun.</summary>
    public Instant Deadline { get; private set; } = Instant.Never;

    public bool HasBegun => Deadline != Instant.Never;

    public bool IsComplete { get; private set; }

    public void Begin(ReplicaSet voters, Instant now)
    {
        var isPromiseNeeded = acceptor.MayVote && voters.Count > 1 && voters.Contains(settings.Self);
        Deadline = isPromiseNeeded ? leader.LastAck + settings.LeaseWait : now;
    }

    /// <summary>Completes a shutdown that need not wait any longer, and notifies the leader. Returns true if it did.</summary>
    public bool TryComplete(Instant now)
    {
        if (!HasBegun) return false;
        var hasRemoteLeader = leader.IsActive && acceptor.Promised.Leader != settings.Self && acceptor.MayVote;
        if (!hasRemoteLeader && now < Deadline) return false;
        if (hasRemoteLeader) ready.ToLeader(acceptor.Promised.Leader, new Message.Leave(acceptor.Promised, incarnation));
        IsComplete = true;
        return true;
    }
}
