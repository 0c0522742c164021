namespace AkkaKv.Polling;

internal static class TimeProviderExtensions
{
    /// <summary>Returns the monotonic time in milliseconds, the unit of an <see cref="EventLoop"/>'s timers.</summary>
    public static long GetMilliseconds(this TimeProvider time) => time.GetTimestamp() / (time.TimestampFrequency / 1000);
}
