using System.Diagnostics;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Waits for a state that servers reach by themselves.</summary>
internal static class Poll
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the first value that satisfies a condition, or the last one after the timeout.</summary>
    public static async Task<T> UntilAsync<T>(Func<T> read, Func<T, bool> condition, TimeSpan timeout, CancellationToken cancellation)
    {
        var started = Stopwatch.GetTimestamp();
        var value = read();
        while (!condition(value) && Stopwatch.GetElapsedTime(started) < timeout)
        {
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
            value = read();
        }

        return value;
    }
}
