using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tracking;

/// <summary>
/// Holds back the replies to a tracking client's writes until their invalidations are queued, so that both leave in one send. The
/// invalidations follow the replies, as in Redis: a script or transaction may return a value that it then changes, and a client would cache
/// that value for good if the invalidation came first. With REDIRECT, the replies wait until the target has sent the invalidations. Used on
/// the loop's thread.
/// </summary>
internal sealed class ReplyHold(ClientRegistry clients, TrackedKeys trackedKeys, ClientState client, WaitTimer timer)
{
    /// <summary>After this time the client's whole cache is invalidated instead, which is correct whatever is still missing.</summary>
    private const int HoldMillisecondsMax = 1000;

    /// <summary>The limit of the wait for a REDIRECT target. Its client may read that connection only after it has the reply.</summary>
    private const int RedirectMillisecondsMax = 1000;

    /// <summary>The <see cref="PubSub.MessageQueue.InvalidationMark"/> of the REDIRECT target; null until the writes are in it.</summary>
    private long? _targetMark;

    /// <summary>
    /// Returns null if the replies may be sent; otherwise the latest time to check again. The client may be woken earlier.
    /// </summary>
    /// <param name="mark">The <see cref="PubSub.ChangeRelay.Mark"/> that covers the writes.</param>
    public long? Check(Tracker tracker, long mark, long now)
    {
        var target = tracker.Redirect == 0 || tracker.Redirect == client.Id ? null : clients.Find(tracker.Redirect);
        if (_targetMark is null)
        {
            if (!trackedKeys.HasPublished(mark, client.Connection))
            {
                if (timer.NextCheck(CommandWait.UntilWoken(WaitReason.Invalidations, HoldMillisecondsMax), now) is { } heldUntil)
                    return heldUntil;
                trackedKeys.InvalidateAll(tracker);
            }

            _targetMark = target?.Messages?.InvalidationMark ?? 0;
            timer.Restart(WaitReason.Invalidations, now);
        }

        var until = timer.NextCheck(CommandWait.UntilWoken(WaitReason.Invalidations, RedirectMillisecondsMax), now);
        if (until is not null && target?.IsStalled(now) == false && target.Messages?.HasSent(_targetMark.Value, client.Connection) == false)
            return until;
        _targetMark = null;
        timer.Stop(WaitReason.Invalidations);
        return null;
    }
}
