using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace AkkaKv.Testing;

/// <summary>Polls for a state that real threads or processes reach in their own time.</summary>
internal static class Wait
{
    /// <summary>The timeout only detects a hang, so it is long enough for an overloaded machine.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>The interval for a lasting state that takes an HTTP request to check. Frequent ones slow down a starting server.</summary>
    public static readonly TimeSpan HttpInterval = TimeSpan.FromMilliseconds(150);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    /// <param name="what">Describes the condition in a failure.</param>
    public static Task UntilAsync(
        Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "", TimeSpan? timeout = null) =>
        UntilAsync(() => Task.FromResult(condition()), what, timeout);

    /// <exception cref="TimeoutException">The condition is still false.</exception>
    public static async Task UntilAsync(
        Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "", TimeSpan? timeout = null,
        TimeSpan? interval = null)
    {
        var start = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(start) > (timeout ?? Timeout))
                throw new TimeoutException($"Timed out waiting until: {what}");
            await Task.Delay(interval ?? Interval);
        }
    }

    /// <summary>Blocks until work ends. It runs on the thread pool, because it could otherwise wait for the blocked test thread.</summary>
    public static void For(Func<Task> work) => Task.Run(work).GetAwaiter().GetResult();
}
