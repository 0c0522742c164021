using AkkaKv.Core;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tracking;

/// <summary>
/// Orders one client's replies after earlier invalidations. As in Redis, a tracking client receives the invalidation for a write before the
/// reply to any request sent after that write was acknowledged. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class InvalidationBarrier(TrackedKeys trackedKeys, IClientConnection connection, WaitTimer timer)
{
    /// <summary>The maximum time that a command waits at the barrier. Other clients may keep the publisher busy.</summary>
    public const int WaitMillisecondsMax = 100;

    /// <summary>The <see cref="ChangeRelay.Mark"/> whose invalidations must precede the next reply; null once they do.</summary>
    private long? _mark;

    public bool IsRaised => _mark is not null;

    /// <summary>Raises the barrier after input or write results arrive: the next request may depend on any change so far.</summary>
    public void Raise() => _mark = trackedKeys.Mark;

    /// <summary>
    /// Lowers the barrier and returns null if the invalidations are in the client's queue, or the wait has timed out. Otherwise returns the
    /// latest time to check again; the client is woken if they are queued earlier.
    /// </summary>
    public long? Check(long now)
    {
        Invariant.Holds(_mark is not null);
        var until = timer.NextCheck(CommandWait.UntilWoken(WaitReason.Invalidations, WaitMillisecondsMax), now);
        if (until is not null && !trackedKeys.HasPublished(_mark.Value, connection))
            return until;
        _mark = null;
        timer.Stop(WaitReason.Invalidations);
        return null;
    }
}
