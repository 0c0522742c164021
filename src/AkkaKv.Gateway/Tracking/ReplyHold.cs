using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tracking;

/// <summary>
/// Holds back the replies to a tracking client's writes until their invalidations are queued, so that both leave in one send. The
/// invalidations follow the replies, as in Redis: a script or transaction may return a value that it then changes, and a client would cache
/// that value for good if the invalidation came first. With REDIRECT, the replies wait until the target has sent the invalidations. Used on
/// the loop's thread.
/// </summary>
internal sealed class ReplyHold(ClientRegistry clients, TrackedKeys trackedKeys, ClientState client)
{
    /// <summary>After this time the client's whole cache is invalidated instead, which is correct whatever is still missing.</summary>
    private const int HoldMillisecondsMax = 1000;

    /// <summary>The limit of the wait for a REDIRECT target. Its client may read that connection only after it has the reply.</summary>
    private const int RedirectMillisecondsMax = 1000;

    /// <summary>The <see cref="PubSub.MessageQueue.InvalidationMark"/> of the REDIRECT target; null until the writes are in it.</summary>
    private long? _targetMark;

    /// <summary>When the hold ends at the latest; <see cref="Deadline.Never"/> while nothing is held.</summary>
    public long Until { get; private set; } = Deadline.Never;

    /// <summary>Returns true if the replies may be sent. On false, the client is woken when to retry.</summary>
    /// <param name="mark">The <see cref="PubSub.ChangeRelay.Mark"/> that covers the writes.</param>
    public bool TryRelease(Tracker tracker, long mark, long now)
    {
        var target = tracker.Redirect == 0 || tracker.Redirect == client.Id ? null : clients.Find(tracker.Redirect);
        Until = Math.Min(Until, now + HoldMillisecondsMax);
        if (_targetMark is null)
        {
            if (!trackedKeys.HasPublished(mark, client.Connection))
            {
                if (now < Until)
                    return false;
                trackedKeys.InvalidateAll(tracker);
            }

            (_targetMark, Until) = (target?.Messages?.InvalidationMark ?? 0, now + RedirectMillisecondsMax);
        }

        if (now < Until && target?.IsStalled(now) == false && target.Messages?.HasSent(_targetMark.Value, client.Connection) == false)
            return false;
        (_targetMark, Until) = (null, Deadline.Never);
        return true;
    }
}
