namespace AkkaKv.Gateway.Sessions;

/// <summary>Helpers for points in time, in milliseconds of the event loops' clock.</summary>
internal static class Deadline
{
    public const long Never = long.MaxValue;

    private const int PollMillisecondsMax = 50;

    /// <summary>Returns the end of a timeout in milliseconds. As in Redis, 0 means no timeout.</summary>
    public static long OfTimeout(long now, long timeout) => timeout == 0 || timeout > Never - now ? Never : now + timeout;

    /// <summary>Returns when to poll again. The interval grows with the wait, so that it adds at most an eighth to it.</summary>
    public static long OfNextPoll(long since, long now, int intervalMax = PollMillisecondsMax) =>
        now + Math.Clamp((now - since) / 8, 1, intervalMax);

    public static long After(long now, TimeSpan duration) => now + (long)duration.TotalMilliseconds;
}
