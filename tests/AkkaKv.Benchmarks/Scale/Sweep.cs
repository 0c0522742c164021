using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>Describes a chart that plots some columns of a sweep.</summary>
/// <param name="Name">The file name without its extension.</param>
/// <param name="Title">The chart title.</param>
/// <param name="YLabel">The label of the Y axis.</param>
/// <param name="Columns">The columns to plot.</param>
internal sealed record ChartSpec(string Name, string Title, string YLabel, params string[] Columns)
{
    /// <summary>
    /// If set, each line is divided by its value at this X. Absolute throughput on a shared machine varies too much between runs to be
    /// shown next to the standard workloads.
    /// </summary>
    public double? BaselineX { get; init; }
}

/// <summary>A series of measurements in which one parameter grows.</summary>
internal abstract class Sweep
{
    /// <summary>The column for memory per key, relative to a newly started, empty server.</summary>
    protected const string BytesPerKey = "Bytes per key";

    /// <summary>The minimum key count for per-key results. Below it, the fixed overhead of the process dominates.</summary>
    protected const int SignificantKeyCount = 100_000;

    /// <summary>The name for <c>--only</c>. With the prefix "scale-", it also names the sweep's block in documents.</summary>
    public abstract string Name { get; }

    public abstract string XLabel { get; }

    /// <summary>The default parameter values, in ascending order.</summary>
    public abstract IReadOnlyList<int> Sizes { get; }

    public abstract IReadOnlyList<ChartSpec> Charts { get; }

    /// <summary>Runs the sweep against a newly started cluster.</summary>
    /// <param name="cluster">The cluster under test.</param>
    /// <param name="sizes">The parameter values, in ascending order.</param>
    /// <param name="options">The warm-up time and duration of each measurement.</param>
    /// <param name="onResult">Receives each result as soon as it is available.</param>
    public abstract Task RunAsync(LocalCluster cluster, IReadOnlyList<int> sizes, LoadOptions options, Action<ScaleResult> onResult);

    protected ScaleResult Result(double x, Dictionary<string, double> values, params ReadOnlySpan<LoadResult> runs)
    {
        var problems = new Dictionary<string, long>();
        foreach (var run in runs)
        {
            foreach (var (problem, count) in run.Problems)
                problems[problem] = problems.GetValueOrDefault(problem) + count;
        }

        return new ScaleResult(Name, x, values, problems, Machine.Version);
    }

    /// <summary>Returns the largest resident set size among the servers, in MB.</summary>
    protected static double MemoryMegabytes(LocalCluster cluster) => cluster.Processes.Max(server => server.Memory) / 1e6;

    protected static double P99(LoadResult result) => LoadResult.Milliseconds(result.All, 99);
}
