namespace AkkaKv.Core;

/// <summary>
/// A reading of this machine's CLOCK_BOOTTIME, in nanoseconds. Only the difference between two instants of one machine has a meaning, so
/// instants are never sent to other machines.
/// </summary>
internal readonly record struct Instant(long Nanoseconds) : IComparable<Instant>
{
    /// <summary>A value later than every instant, for timers that are not set.</summary>
    public static Instant Never => new(long.MaxValue);

    /// <summary>A time before any that a clock reports, and far enough from the minimum for arithmetic.</summary>
    public static Instant LongAgo => new(long.MinValue / 2);

    public int CompareTo(Instant other) => Nanoseconds.CompareTo(other.Nanoseconds);

    public static Instant Max(Instant left, Instant right) => left < right ? right : left;

    public static Instant Min(Instant left, Instant right) => left < right ? left : right;

    public static Instant operator +(Instant instant, TimeSpan distance) => new(instant.Nanoseconds + (distance.Ticks * 100));

    public static Instant operator -(Instant instant, TimeSpan distance) => new(instant.Nanoseconds - (distance.Ticks * 100));

    /// <summary>Returns the time between two instants, truncated to the 100 ns resolution of a <c>TimeSpan</c>.</summary>
    public static TimeSpan operator -(Instant left, Instant right) => new((left.Nanoseconds - right.Nanoseconds) / 100);

    public static bool operator <(Instant left, Instant right) => left.Nanoseconds < right.Nanoseconds;

    public static bool operator >(Instant left, Instant right) => left.Nanoseconds > right.Nanoseconds;

    public static bool operator <=(Instant left, Instant right) => left.Nanoseconds <= right.Nanoseconds;

    public static bool operator >=(Instant left, Instant right) => left.Nanoseconds >= right.Nanoseconds;
}
