using System.Diagnostics;

namespace AkkaKv.Storage;

/// <summary>An interruptible sleep for dedicated threads.</summary>
internal static class TimedWait
{
    /// <summary>Blocks while <paramref name="condition"/> is true, for at most <paramref name="timeout"/>.</summary>
    /// <param name="gate">The monitor that guards the condition. Pulse it after changing the condition.</param>
    /// <param name="timeout">The maximum time to wait.</param>
    /// <param name="condition">Evaluated under the lock, initially and after each pulse.</param>
    public static void While(object gate, TimeSpan timeout, Func<bool> condition)
    {
        var start = Stopwatch.GetTimestamp();
        lock (gate)
        {
            while (condition())
            {
                var left = timeout - Stopwatch.GetElapsedTime(start);
                if (left <= TimeSpan.Zero) return;
                Monitor.Wait(gate, left);
            }
        }
    }
}
