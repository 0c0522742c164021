using System.Diagnostics;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Statistics;

/// <summary>The call counts and server-side latency of one command. Callable from any thread.</summary>
internal sealed class CommandStatistics
{
    private const long NanosecondsPerSecond = 1_000_000_000;

    private long _calls;
    private long _failed;
    private long _rejected;
    private long _ticks;

    /// <summary>The number of executed calls, which excludes rejected ones.</summary>
    public long Calls => Math.Max(0, Volatile.Read(ref _calls) - Rejected);

    /// <summary>The number of executed calls that returned an error.</summary>
    public long Failed => Volatile.Read(ref _failed);

    /// <summary>The number of calls that were rejected before execution.</summary>
    public long Rejected => Volatile.Read(ref _rejected);

    public double Microseconds => Volatile.Read(ref _ticks) * 1e6 / Stopwatch.Frequency;

    public Histogram Latencies { get; } = new();

    /// <summary>Records completed calls.</summary>
    /// <param name="calls">The number of calls.</param>
    /// <param name="ticks">Their total duration in stopwatch ticks.</param>
    public void Add(int calls, long ticks)
    {
        Interlocked.Add(ref _calls, calls);
        Interlocked.Add(ref _ticks, ticks);
        Latencies.Add(ticks * NanosecondsPerSecond / Stopwatch.Frequency / calls, calls);
    }

    public void AddError(bool isRejected) => Interlocked.Increment(ref isRejected ? ref _rejected : ref _failed);

    public void Add(CommandStatistics other)
    {
        _calls += Volatile.Read(ref other._calls);
        _failed += other.Failed;
        _rejected += other.Rejected;
        _ticks += Volatile.Read(ref other._ticks);
        Latencies.Add(other.Latencies);
    }
}
