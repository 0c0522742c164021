using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Standard;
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
    /// <summary>The warm-up of each point after <see cref="WarmUpAsync"/>, in which its connections are opened.</summary>
    private static readonly TimeSpan PointWarmUp = TimeSpan.FromSeconds(1);

    /// <summary>The name for <c>--only</c>. With the prefix "scale-", it also names the sweep's block in documents.</summary>
    public abstract string Name { get; }

    public abstract string XLabel { get; }

    /// <summary>The default parameter values, in ascending order.</summary>
    public abstract IReadOnlyList<int> Sizes { get; }

    public abstract IReadOnlyList<ChartSpec> Charts { get; }

    /// <summary>Runs the sweep against a newly started cluster.</summary>
    /// <param name="cluster">The cluster under test.</param>
    /// <param name="sizes">The parameter values, in ascending order.</param>
    /// <param name="options">The warm-up time of the sweep, and the duration of each measurement.</param>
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

        return new ScaleResult(Name, x, values, problems);
    }

    /// <summary>Reads and writes small values until the servers have compiled those paths.</summary>
    /// <returns>The keys that were written, and the options for the points of the sweep.</returns>
    protected static async Task<(Dataset Data, LoadOptions Options)> WarmUpAsync(LocalCluster cluster, LoadOptions options)
    {
        var data = new Dataset(Workload.Keys, Workload.SmallValueBytes);
        options = options with { Servers = cluster.Servers };
        await LoadCommand.FillAsync(options, data, () => cluster.Wire(data)).ConfigureAwait(false);
        await LoadRun.RunAsync(options with { PutPercent = 50, Duration = TimeSpan.Zero }, data, () => cluster.Wire(data))
            .ConfigureAwait(false);
        return (data, options with { WarmUp = PointWarmUp });
    }

    /// <summary>Returns the largest resident set size among the servers, in MB.</summary>
    protected static double MemoryMegabytes(LocalCluster cluster) => cluster.Processes.Max(server => server.Memory) / 1e6;

    protected static double P99(LoadResult result) => LoadResult.Milliseconds(result.All, 99);
}
