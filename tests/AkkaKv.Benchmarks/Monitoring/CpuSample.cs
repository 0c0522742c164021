using System.Diagnostics;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Monitoring;

/// <summary>The CPU time used by the servers and by the load generator.</summary>
/// <param name="Timestamp">The <see cref="Stopwatch"/> timestamp, or the elapsed ticks for a difference of two samples.</param>
/// <param name="Servers">The total CPU time of all servers.</param>
/// <param name="Load">The CPU time of this process.</param>
internal sealed record CpuSample(long Timestamp, TimeSpan Servers, TimeSpan Load)
{
    public static CpuSample Take(Target target) => new(
        Stopwatch.GetTimestamp(),
        target.Processes.Aggregate(TimeSpan.Zero, (sum, process) => sum + process.Cpu),
        Environment.CpuUsage.TotalTime);

    /// <summary>Returns the CPU time used since an earlier sample.</summary>
    public CpuSample Since(CpuSample before) => new(Timestamp - before.Timestamp, Servers - before.Servers, Load - before.Load);

    /// <summary>Returns the CPU time per operation, in microseconds.</summary>
    public static double MicrosecondsPerOperation(TimeSpan time, long operations) =>
        operations == 0 ? 0 : time.TotalMicroseconds / operations;
}
