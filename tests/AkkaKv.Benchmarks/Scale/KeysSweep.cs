using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>Measures throughput and memory by the number of keys, with 64 connections and 100-byte values.</summary>
internal sealed class KeysSweep : Sweep
{
    private const int Connections = 64;

    public override string Name => "keys";

    public override string XLabel => "Keys";

    public override IReadOnlyList<int> Sizes => [1_000, 10_000, 100_000, 1_000_000, 5_000_000];

    public override IReadOnlyList<ChartSpec> Charts =>
    [
        new("keys", "Throughput by key count", "Relative to 100,000 keys", "PUT/s", "GET/s") { BaselineX = Workload.Keys },
        new("keys-memory", "Memory by key count", "MB per server, under load", "RSS (MB)"),
    ];

    public override async Task RunAsync(
        LocalCluster cluster, IReadOnlyList<int> sizes, LoadOptions options, Action<ScaleResult> onResult)
    {
        options = options with { Servers = cluster.Servers, Connections = Connections };
        var empty = MemoryMegabytes(cluster);
        var data = new Dataset(sizes[0], Workload.SmallValueBytes);
        foreach (var keys in sizes)
        {
            var before = data.Written;
            data.Grow(keys);
            var fill = await LoadCommand.FillAsync(options, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var puts = await LoadRun.RunAsync(options with { PutPercent = 100 }, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var gets = await LoadRun.RunAsync(options with { PutPercent = 0 }, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var memory = MemoryMegabytes(cluster);
            var values = new Dictionary<string, double>
            {
                ["Preload/s"] = (keys - before) / fill.Elapsed.TotalSeconds,
                ["PUT/s"] = puts.PerSecond,
                ["PUT p99 (ms)"] = P99(puts),
                ["GET/s"] = gets.PerSecond,
                ["GET p99 (ms)"] = P99(gets),
                ["RSS (MB)"] = memory,
                ["Disk (MB)"] = cluster.DiskBytes(0) / 1e6,
            };
            if (keys >= SignificantKeyCount)
                values[BytesPerKey] = (memory - empty) * 1e6 / keys;
            onResult(Result(keys, values, puts, gets));
        }
    }
}
