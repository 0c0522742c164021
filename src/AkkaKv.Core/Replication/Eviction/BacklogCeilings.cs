namespace AkkaKv.Core.Replication;

/// <summary>How far eviction lags behind writes.</summary>
/// <param name="Max">The memory limit, plus <paramref name="Lag"/>.</param>
/// <param name="Lag">The bytes by which the data may exceed the limit before writes wait.</param>
/// <param name="Bytes">The applied data beyond <paramref name="Max"/>. A negative value is room.</param>
/// <param name="Freed">See <see cref="State.KeyValueState.FreedBytes"/>.</param>
/// <param name="IsPaced">True if eviction may be slow, because search indexes must follow it (rule R34).</param>
internal readonly record struct EvictionBacklog(long Max, long Lag, long Bytes, (long Evicted, long Expired) Freed, bool IsPaced)
{
    /// <summary>Returns what has been freed since an earlier backlog. The counters restart when the state is replaced.</summary>
    public (long Evicted, long Expired) FreedSince(EvictionBacklog last) =>
        (Math.Max(0, Freed.Evicted - last.Freed.Evicted), Math.Max(0, Freed.Expired - last.Freed.Expired));
}

/// <summary>The backlogs of eviction up to which requests are sent (rule R23).</summary>
internal sealed class BacklogCeilings(ProtocolRules rules)
{
    /// <summary>A further write is exempted only if its size times this number exceeds the exemptions so far.</summary>
    private const int ExemptionFactor = 4;

    /// <summary>No further write is exempted once the exemptions reach this size, or an eighth of the limit if that is more.</summary>
    private const long ExemptedBytesMax = 64 * 1024 * 1024;

    /// <summary>What exemptions have added to <see cref="Short"/> since half the lag was last unused.</summary>
    private long _exempted;

    /// <summary>
    /// The ceiling for long requests. It is 0, except after the limit has been lowered: it then rises by what that adds to the backlog, and
    /// falls by half of what is freed, or a quarter if that is paced. Writes thus continue, and do not wait for the end of eviction.
    /// </summary>
    public long Long { get; private set; }

    /// <summary>
    /// The ceiling for short requests. With paced eviction it also rises by what a large write exceeds it by, which <i>exempts</i> short
    /// requests from waiting for that write.
    /// </summary>
    public long Short { get; private set; }

    /// <summary>Allows the backlog with which eviction begins.</summary>
    public void Begin(EvictionBacklog backlog) => (Long, Short, _exempted) = (Math.Max(0, backlog.Bytes), Math.Max(0, backlog.Bytes), 0);

    /// <summary>Adjusts the ceilings to the change from one backlog to the next.</summary>
    public void Follow(EvictionBacklog last, EvictionBacklog next)
    {
        // The default limit changes all the time, so a change must allow no more than its own size.
        var (bytes, lowered) = (next.Bytes, last.Max - next.Max);
        var (evicted, expired) = next.FreedSince(last);
        var hadRoom = last.Bytes <= Long;

        // The short ceiling must be able to catch up, or short requests would keep the long ones out. The pace must not depend on the
        // exemptions, which differ between servers: writers at the server with the highest ceiling would keep the others out.
        Long = Lower(Long, divisor: next.IsPaced ? 4 : 2);

        // Unused room shows that no request waits at any server. Renewing the exemptions sooner would leave long requests few turns.
        if (Long - bytes >= next.Lag / 2 || !next.IsPaced) _exempted = 0;
        if (bytes <= Long || !next.IsPaced)
        {
            Short = Long;
            return;
        }

        Short = Math.Max(Long, Lower(Short, divisor: 2));
        var written = bytes - last.Bytes - lowered + evicted + expired;

        // The write that ends the room needs no limit: the next such write comes only after the long requests' next turn.
        var isDue = hadRoom || (written * ExemptionFactor > _exempted && _exempted < Math.Max(ExemptedBytesMax, next.Max / 8));
        var exemption = rules.ExemptsWrite(isDue) ? Math.Max(0, Math.Min(written, bytes - Short)) : 0;
        Short += exemption;
        _exempted += exemption;

        long Lower(long ceiling, int divisor)
        {
            // Expiry counts only below the ceiling. Above it, it may merely undo the write of a large temporary value.
            var gained = evicted + Math.Clamp(ceiling + lowered - bytes, 0, expired);
            return bytes <= 0 ? 0 : Math.Clamp(ceiling + lowered - ((gained + divisor - 1) / divisor), 0, Math.Max(ceiling, bytes));
        }
    }
}
