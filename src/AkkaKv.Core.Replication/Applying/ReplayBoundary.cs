using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Determines <see cref="KeyValueState.ReplayedUpTo"/> after a start (rule R24). The replica's log does not show how far an earlier
/// incarnation got, because it may have lost entries that were applied. An announced commit index does not either: its message may be old,
/// or come from a deposed leader. A read index (R8) does, so the replica requests one, and until then applies only what is known to be old.
/// </summary>
/// <param name="requestId">An id that neither a read nor an earlier incarnation uses. Any reply to it is newer than this start.</param>
internal sealed class ReplayBoundary(ReplicationSettings settings, StoreRules rules, LogApplier applier, Ready ready, long requestId)
{
    private LogIndex _firstCommit;
    private (Epoch Epoch, Instant At) _requested = (Epoch.None, Instant.LongAgo);

    /// <summary>Whether <see cref="KeyValueState.ReplayedUpTo"/> is final.</summary>
    public bool IsKnown { get; private set; }

    /// <summary>The last entry that may be applied without delivering an old message or dropping a new one.</summary>
    public LogIndex ApplyLimit => IsKnown ? LogIndex.End : _firstCommit;

    /// <summary>Records an announced commit index. The first one that is not zero lets the replay begin.</summary>
    public void OnCommit(LogIndex commit)
    {
        if (IsKnown || _firstCommit != LogIndex.Zero || commit == LogIndex.Zero) return;
        _firstCommit = commit;
        applier.State.ReplayedUpTo = LogIndex.Max(applier.State.ReplayedUpTo, commit);
        IsKnown = !rules.ConfirmsEndOfReplay;
    }

    /// <summary>Sends the request to an active leader, if it is due.</summary>
    public void Request(Epoch epoch, Instant now)
    {
        if (IsKnown || (_requested.Epoch == epoch && now < _requested.At + settings.RetryInterval)) return;
        _requested = (epoch, now);
        ready.ToLeader(epoch.Leader, new Message.ReadIndex(epoch, requestId));
    }

    /// <summary>Takes the boundary from the first reply to the request, and returns false for any other reply.</summary>
    public bool TryConfirm(Message.ReadIndexed indexed)
    {
        if (IsKnown || indexed.Id != requestId) return false;

        // This may lower the boundary: new entries can replace the uncommitted end of the recovered log.
        applier.State.ReplayedUpTo = indexed.Index;
        IsKnown = true;
        return true;
    }
}
