using System.Globalization;

namespace AkkaKv.Benchmarks.Monitoring;

/// <summary>
/// Steal time from <c>/proc/stat</c>: the time in which a vCPU was runnable but the hypervisor ran something else. With high steal time,
/// even half of the peak throughput overloads the servers, and latency says little about them.
/// </summary>
/// <param name="Steal">The steal ticks of all CPUs.</param>
/// <param name="Total">The total ticks of all CPUs.</param>
internal readonly record struct StealSample(long Steal, long Total)
{
    private const string Path = "/proc/stat";
    private const int StealColumn = 8;

    /// <summary>Reads the counters. Returns zeros on a system without <c>/proc/stat</c>.</summary>
    public static StealSample Take()
    {
        if (!File.Exists(Path))
            return default;
        var fields = File.ReadLines(Path).First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..(StealColumn + 1)];
        var ticks = Array.ConvertAll(fields, static text => long.Parse(text, CultureInfo.InvariantCulture));
        return new StealSample(ticks[^1], ticks.Sum());
    }

    /// <summary>Returns the steal time since an earlier sample as a percentage.</summary>
    public double PercentSince(StealSample before) => 100.0 * (Steal - before.Steal) / Math.Max(1, Total - before.Total);
}
