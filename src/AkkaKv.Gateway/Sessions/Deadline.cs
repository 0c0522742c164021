namespace AkkaKv.Gateway.Sessions;

/// <summary>Helpers for points in time, in milliseconds of the event loops' clock.</summary>
internal static class Deadline
{
    public const long Never = long.MaxValue;

    /// <summary>Returns the end of a timeout in milliseconds. As in Redis, 0 means no timeout.</summary>
    public static long OfTimeout(long now, long timeout) => timeout == 0 || timeout > Never - now ? Never : now + timeout;

    public static long After(long now, TimeSpan duration) => now + (long)duration.TotalMilliseconds;
}
