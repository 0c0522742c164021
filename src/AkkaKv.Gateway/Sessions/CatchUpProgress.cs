using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Sessions;

/// <summary>How much a starting server knows of the store's feature level, users and settings. Thread-safe.</summary>
/// <param name="timeout">How long a server with data of its own waits to catch up, before it relies on the users that it has.</param>
internal sealed class CatchUpProgress(IReplicaView view, TimeSpan timeout)
{
    private volatile bool _isComplete;
    private volatile bool _hasTimedOut;
    private long _deadline = Deadline.Never;

    /// <summary>
    /// True once the replica has applied what the store had committed when it started. Being ready is not enough, because it tolerates a
    /// backlog.
    /// </summary>
    public bool IsComplete
    {
        get
        {
            if (!_isComplete && view.Status.Ready && view.State.AppliedIndex >= view.State.ReplayedUpTo)
                _isComplete = true;
            return _isComplete;
        }
    }

    /// <summary>
    /// True if the server cannot catch up, for example without a majority. Like one that is cut off while it runs, it then follows the
    /// users that it knows, so that operators can reach it.
    /// </summary>
    public bool IsOverdue => _hasTimedOut && !IsComplete;

    /// <summary>True while the server's users may admit a client that the store's would not.</summary>
    public bool AwaitsUsers => !IsComplete && (!_hasTimedOut || view.State.AreUsersChanging);

    /// <summary>True if a login that fails now may succeed later. An empty server that knows of no store has its final users.</summary>
    public bool MayLackUsers =>
        AwaitsUsers && view.Status is { Stage: StoreStage.Loading or StoreStage.Initialized } or { Leader: not null };

    /// <summary>Records that the replica has served a linearizable read.</summary>
    public void Complete() => _isComplete = true;

    /// <summary>Checks the timeout, which begins when the server has data. The gateway actor calls this periodically.</summary>
    public void Sweep(long now)
    {
        if (_deadline == Deadline.Never && view.Status.Mode == StoreMode.Voter)
            _deadline = Deadline.After(now, timeout);
        _hasTimedOut = now >= _deadline;
    }
}
