using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>Measures throughput by value size, with 64 connections.</summary>
internal sealed class ValuesSweep : Sweep
{
    private const int Connections = 64;
    private const int DataBytesMax = 100_000_000;

    public override string Name => "values";

    public override string XLabel => "Value size (bytes)";

    public override IReadOnlyList<int> Sizes => [10, 100, 1_000, 10_000, 100_000, 1_000_000];

    public override IReadOnlyList<ChartSpec> Charts =>
    [
        new("values", "Throughput by value size", "Relative to 100 bytes", "PUT/s", "GET/s") { BaselineX = Workload.SmallValueBytes },
    ];

    public override async Task RunAsync(
        LocalCluster cluster, IReadOnlyList<int> sizes, LoadOptions options, Action<ScaleResult> onResult)
    {
        (_, options) = await WarmUpAsync(cluster, options with { Connections = Connections }).ConfigureAwait(false);
        foreach (var bytes in sizes)
        {
            var data = new Dataset(Math.Min(Workload.Keys, DataBytesMax / bytes), bytes);
            await LoadCommand.FillAsync(options, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var puts = await LoadRun.RunAsync(options with { PutPercent = 100 }, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var gets = await LoadRun.RunAsync(options with { PutPercent = 0 }, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var values = new Dictionary<string, double>
            {
                ["Keys"] = data.Keys,
                ["PUT/s"] = puts.PerSecond,
                ["PUT MB/s"] = puts.PerSecond * bytes / 1e6,
                ["PUT p99 (ms)"] = P99(puts),
                ["GET/s"] = gets.PerSecond,
                ["GET MB/s"] = gets.PerSecond * bytes / 1e6,
                ["GET p99 (ms)"] = P99(gets),
                ["RSS (MB)"] = MemoryMegabytes(cluster),
            };
            onResult(Result(bytes, values, puts, gets));
        }
    }
}
