using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tracking;

/// <summary>
/// Orders one client's replies after earlier invalidations. As in Redis, a tracking client receives the invalidation for a write before the
/// reply to any request sent after that write was acknowledged. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class InvalidationBarrier(TrackedKeys trackedKeys, IClientConnection connection)
{
    /// <summary>The maximum time that a command waits at the barrier. Other clients may keep the publisher busy.</summary>
    public const int WaitMillisecondsMax = 100;

    /// <summary>The <see cref="ChangeRelay.Mark"/> whose invalidations must precede the next reply; null once they do.</summary>
    private long? _mark;

    public bool IsRaised => _mark is not null;

    /// <summary>When the client stops waiting; <see cref="Deadline.Never"/> while it does not wait.</summary>
    public long WaitsUntil { get; private set; } = Deadline.Never;

    /// <summary>Raises the barrier after input or write results arrive: the next request may depend on any change so far.</summary>
    public void Raise() => _mark = trackedKeys.Mark;

    /// <summary>Lowers the barrier if the invalidations are in the client's queue. On false, the client is woken when to retry.</summary>
    public bool TryLower(long now)
    {
        WaitsUntil = Math.Min(WaitsUntil, now + WaitMillisecondsMax);
        if (now < WaitsUntil && !trackedKeys.HasPublished(_mark!.Value, connection))
            return false;
        (_mark, WaitsUntil) = (null, Deadline.Never);
        return true;
    }
}
