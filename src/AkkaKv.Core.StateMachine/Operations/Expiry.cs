using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>How a write sets the expiry of its key.</summary>
internal enum ExpiryKind : byte
{
    /// <summary>The key does not expire, and an earlier expiry is removed.</summary>
    None = 0,

    /// <summary>The key keeps its expiry (KEEPTTL).</summary>
    Keep = 1,

    /// <summary>Milliseconds after the entry's timestamp (EX, PX).</summary>
    Relative = 2,

    /// <summary>Unix milliseconds by the servers' wall clocks (EXAT, PXAT).</summary>
    Absolute = 3,
}

/// <summary>The expiry that a command gives a key. A time that has passed when the command is applied removes the key.</summary>
/// <param name="Kind">How <see cref="Milliseconds"/> is interpreted.</param>
/// <param name="Milliseconds">May be negative, as EXPIRE allows. Sums saturate instead of overflowing.</param>
internal readonly record struct Expiry(ExpiryKind Kind, long Milliseconds)
{
    /// <summary>An upper bound of the current time (the year 2109), so that validation can rule out an overflow without a clock.</summary>
    private const long LatestPresent = 1L << 42;

    /// <summary>The latest expiry of a hash field. Redis's dump format cannot hold a later one.</summary>
    public const long LatestOfField = (1L << 46) - 1;

    /// <summary>The key does not expire.</summary>
    public static Expiry None => default;

    /// <summary>The key keeps its expiry.</summary>
    public static Expiry Keep => new(ExpiryKind.Keep, 0);

    /// <summary>An expiry relative to the entry's timestamp, so that every replica computes the same time.</summary>
    public static Expiry After(long milliseconds) => new(ExpiryKind.Relative, milliseconds);

    /// <summary>An expiry in Unix milliseconds.</summary>
    public static Expiry At(long unixMilliseconds) => new(ExpiryKind.Absolute, unixMilliseconds);

    /// <summary>Returns the error for a time that is out of range; otherwise null. A time in the past is valid.</summary>
    /// <param name="command">The command's name in lower case.</param>
    /// <param name="latest">The latest valid time in Unix milliseconds.</param>
    public static string? Check(long time, bool isSeconds, bool isAbsolute, string command, long latest = long.MaxValue)
    {
        var unit = isSeconds ? 1000 : 1;
        return time > (latest - (isAbsolute ? 0 : LatestPresent)) / unit || time < long.MinValue / unit
            ? Errors.InvalidExpiry(command)
            : null;
    }

    /// <summary>Returns the expiry that a command gives a key which currently holds <paramref name="item"/>.</summary>
    public long For(Item? item, scoped in Execution x) => Kind switch
    {
        ExpiryKind.None => Item.NoExpiry,
        ExpiryKind.Keep => item?.ExpireAt ?? Item.NoExpiry,
        _ => Resolve(x),
    };

    /// <summary>Converts the expiry to Unix milliseconds of cluster time. The result is never <see cref="Item.NoExpiry"/>.</summary>
    public long Resolve(scoped in Execution x)
    {
        var origin = Kind != ExpiryKind.Absolute ? x.Now : x.IsInLog ? x.Log.ClockLead : 0;
        return Milliseconds > long.MaxValue - 1 - origin ? long.MaxValue - 1 : origin + Milliseconds;
    }

    /// <summary>Like <see cref="Resolve"/>, for a hash field. The lead of cluster time must not take it beyond its limit.</summary>
    public long ResolveForField(scoped in Execution x) =>
        x.IsInLog && x.Log.ClockLead > 0 ? Math.Min(Resolve(x), LatestOfField) : Resolve(x);
}
