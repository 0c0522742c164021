using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tracking;

/// <summary>
/// Holds back the replies to a tracking client's writes until their invalidations are queued, so that both leave in one send. The
/// invalidations follow the replies, as in Redis: a script or transaction may return a value that it then changes, and a client would cache
/// that value for good if the invalidation came first. Used on the loop's thread.
/// </summary>
internal sealed class ReplyHold(GatewayContext gateway, ClientState client)
{
    /// <summary>After this time the client's whole cache is invalidated instead, which is correct whatever is still missing.</summary>
    private const int HoldMillisecondsMax = 1000;

    /// <summary>The time that a REDIRECT target gets to send its messages first. It may be busy with a command of its own.</summary>
    private const int RedirectMillisecondsMax = 10;

    private bool _isAwaitingRedirect;

    /// <summary>When the hold ends at the latest; <see cref="Deadline.Never"/> while nothing is held.</summary>
    public long Until { get; private set; } = Deadline.Never;

    /// <summary>Returns true if the replies may be sent. On false, the client is woken when to retry.</summary>
    /// <param name="mark">The <see cref="PubSub.ChangeRelay.Mark"/> that covers the writes.</param>
    public bool TryRelease(Tracker tracker, long mark, long now)
    {
        Until = Math.Min(Until, now + HoldMillisecondsMax);
        if (!_isAwaitingRedirect)
        {
            if (!gateway.TrackedKeys!.HasPublished(mark, client.Connection))
            {
                if (now < Until)
                    return false;
                gateway.TrackedKeys.InvalidateAll(tracker);
            }

            (_isAwaitingRedirect, Until) = (true, now + RedirectMillisecondsMax);
        }

        if (now < Until && tracker.Redirect != 0 && gateway.Find(tracker.Redirect) is { } target && target != client
            && target.Connection.Status.UnsentBytes == 0 && target.Messages?.IsEmptyOrWake(client.Connection) == false)
        {
            return false;
        }

        (_isAwaitingRedirect, Until) = (false, Deadline.Never);
        return true;
    }
}
