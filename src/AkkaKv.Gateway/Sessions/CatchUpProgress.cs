using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Sessions;

/// <summary>How much a starting server knows of the store's feature level, users and settings. Thread-safe.</summary>
internal sealed class CatchUpProgress(IReplicaView view)
{
    private volatile bool _isComplete;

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
    /// True while the server reads its data directory, or waits for a leader to refill it. It has only its configured users then, which may
    /// admit anyone.
    /// </summary>
    public bool AwaitsUsers => !IsComplete && view.Status is { Stage: StoreStage.Loading } or { Mode: StoreMode.Blank, Leader: not null };

    /// <summary>True if the store may have users or passwords that this server does not know yet.</summary>
    public bool MayLackUsers => AwaitsUsers || (!IsComplete && view.Status.Stage == StoreStage.Initialized);

    /// <summary>Records that the replica has served a linearizable read.</summary>
    public void Complete() => _isComplete = true;
}
