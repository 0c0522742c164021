using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>Measures throughput and latency by the number of connections, each with one request in flight.</summary>
internal sealed class ConnectionsSweep : Sweep
{
    public override string Name => "connections";

    public override string XLabel => "Connections";

    public override IReadOnlyList<int> Sizes => [10, 100, 1_000, 10_000];

    public override IReadOnlyList<ChartSpec> Charts =>
    [
        new("connections", "Throughput by connections", "Relative to 100 connections", "PUT/s", "GET/s") { BaselineX = 100 },
        new("connections-latency", "Latency by connections", "p99 (ms)", "PUT p99 (ms)", "GET p99 (ms)"),
    ];

    public override async Task RunAsync(
        LocalCluster cluster, IReadOnlyList<int> sizes, LoadOptions options, Action<ScaleResult> onResult)
    {
        (var data, options) = await WarmUpAsync(cluster, options).ConfigureAwait(false);
        foreach (var connections in sizes)
        {
            var run = options with { Connections = connections };
            var puts = await LoadRun.RunAsync(run with { PutPercent = 100 }, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var gets = await LoadRun.RunAsync(run with { PutPercent = 0 }, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var values = new Dictionary<string, double>
            {
                ["PUT/s"] = puts.PerSecond,
                ["PUT p50 (ms)"] = LoadResult.Milliseconds(puts.All, 50),
                ["PUT p99 (ms)"] = P99(puts),
                ["GET/s"] = gets.PerSecond,
                ["GET p50 (ms)"] = LoadResult.Milliseconds(gets.All, 50),
                ["GET p99 (ms)"] = P99(gets),
                ["RSS (MB)"] = MemoryMegabytes(cluster),
            };
            onResult(Result(connections, values, puts, gets));
        }
    }
}
