using System.Diagnostics;

namespace AkkaKv.Storage;

/// <summary>How threads of their own wait for a time that others may cut short.</summary>
internal static class TimedWait
{
    /// <summary>Waits so long, or until <paramref name="condition"/> says no: asked at first and whenever the gate is pulsed.</summary>
    /// <param name="gate">Held while it is asked, and by whoever changes what it answers.</param>
    /// <param name="timeout">At most.</param>
    /// <param name="condition">Whether there is still a reason to wait.</param>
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
