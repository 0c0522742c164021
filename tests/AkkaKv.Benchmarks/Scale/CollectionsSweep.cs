using System.Globalization;
using System.Net;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>
/// Measures one collection type by element count: command latency, memory (compared with Redis, if installed), restart time, and the
/// maximum client latency during snapshots and while a follower rebuilds a lost disk. Small sizes use enough collections to total 100,000
/// elements, so that the benchmark's own writes do not make them large.
/// </summary>
internal sealed class CollectionsSweep(string name, string write, string read) : Sweep
{
    public const string BytesPerElement = "Bytes per element";
    public const string RedisBytesPerElement = "Redis bytes per element";
    public const string SnapshotMaxLatency = "Max latency during snapshots (ms)";
    public const string RebuildMaxLatency = "Max latency during rebuild (ms)";

    /// <summary>One sweep for each collection type.</summary>
    public static readonly IReadOnlyList<Sweep> All =
    [
        new CollectionsSweep("hash", "HSET hash:# key value", "HGET hash:# key"),
        new CollectionsSweep("list", "LPUSH list:# value", "LRANGE list:# 0 99"),
        new CollectionsSweep("set", "SADD set:# score", "SISMEMBER set:# score"),
        new CollectionsSweep("zset", "ZADD zset:# score key", "ZRANK zset:# key"),
        new CollectionsSweep("stream", "XADD stream:# * key value", "XREVRANGE stream:# + - COUNT 100"),
    ];

    public override string Name => name;

    public override string XLabel => "Elements";

    public override IReadOnlyList<int> Sizes => [10, 1_000, 1_000_000];

    public override IReadOnlyList<ChartSpec> Charts => [];

    public override async Task RunAsync(LocalCluster cluster, IReadOnlyList<int> sizes, LoadOptions options, Action<ScaleResult> onResult)
    {
        options = options with { Servers = cluster.Servers };
        foreach (var elements in sizes)
        {
            // Each size uses its own keys.
            var commands = new CollectionCommands(WithSizeInKey(write, elements), WithSizeInKey(read, elements), elements);
            var data = new Dataset(Math.Max(elements, Workload.Keys), Workload.SmallValueBytes);
            var follower = await cluster.FindFollowerAsync().ConfigureAwait(false);
            var bytesPerElement = await MeasureMemoryAsync(cluster, cluster.Servers[follower], data, commands, options)
                .ConfigureAwait(false);
            var values = new Dictionary<string, double> { [BytesPerElement] = bytesPerElement };
            if (await MeasureRedisMemoryAsync(data, commands, options).ConfigureAwait(false) is { } bytes)
                values[RedisBytesPerElement] = bytes;

            var singleClient = options with { Connections = 1 };
            var writes = await LoadRun.RunAsync(singleClient with { PutPercent = 100 }, data, () => cluster.Wire(data, commands))
                .ConfigureAwait(false);
            var reads = await LoadRun.RunAsync(singleClient with { PutPercent = 0 }, data, () => cluster.Wire(data, commands))
                .ConfigureAwait(false);
            values[$"{write.Split(' ')[0]} p50 (ms)"] = LoadResult.Milliseconds(writes.All, 50);
            values[$"{read.Split(' ')[0]} p50 (ms)"] = LoadResult.Milliseconds(reads.All, 50);

            cluster.Kill(follower);
            cluster.Start(follower);
            values["Restart (s)"] = (await cluster.WaitUntilReadyAsync(follower).ConfigureAwait(false)).TotalSeconds;
            var loads = await MeasureStallsAsync(cluster, follower, data, commands, options, values).ConfigureAwait(false);
            var redisVersion = Peer.Redis.Find() is { } program ? Machine.VersionOfProgram(program) : null;
            onResult(Result(elements, values, writes, reads, loads) with { RedisVersion = redisVersion });
        }
    }

    /// <summary>Measures the maximum latency of a 50% write load on two servers, at half of the cluster's peak throughput.</summary>
    private static async Task<LoadResult> MeasureStallsAsync(
        LocalCluster cluster, int follower, Dataset data, CollectionCommands commands, LoadOptions options,
        Dictionary<string, double> values)
    {
        options = options with { Servers = cluster.Servers.RemoveAt(follower), PutPercent = 50 };
        var all = await RunAsync().ConfigureAwait(false);
        options = options with { WarmUp = TimeSpan.Zero, Rate = Math.Max(1, (int)(all.PerSecond / 2)), Depth = LatencyCommand.DepthMax };
        var slowestSync = 0.0;
        using (new DiskProbe(cluster.Root, took => slowestSync = Math.Max(slowestSync, took.TotalMilliseconds)))
        {
            if (commands.Elements >= SignificantKeyCount)
            {
                // Wait for two snapshots, because the first may have started before the measurement.
                await using var monitor = new ClusterMonitor(cluster);
                (values[SnapshotMaxLatency], values["Steal (%)"]) =
                    await MaxLatencyAsync(() => monitor.Snapshots >= 2).ConfigureAwait(false);
            }

            await cluster.StopAsync(follower).ConfigureAwait(false);
            cluster.DeleteData(follower);
            var rebuild = cluster.StartAndCatchUpAsync(follower);
            var (longest, _) = await MaxLatencyAsync(() => rebuild.IsCompleted).ConfigureAwait(false);
            values["Rebuild from empty disk (s)"] = (await rebuild.ConfigureAwait(false)).CaughtUp.TotalSeconds;
            values[RebuildMaxLatency] = longest;
        }

        values["Max probe fsync (ms)"] = slowestSync;
        return all;

        Task<LoadResult> RunAsync() => LoadRun.RunAsync(options, data, () => cluster.Wire(data, commands));

        async Task<(double Milliseconds, double StealPercent)> MaxLatencyAsync(Func<bool> isDone)
        {
            var longest = (Milliseconds: 0.0, StealPercent: 0.0);
            do
            {
                var steal = StealSample.Take();
                var load = await RunAsync().ConfigureAwait(false);
                all = all.Merge(load);
                if (load.Milliseconds(100) > longest.Milliseconds)
                    longest = (load.Milliseconds(100), StealSample.Take().PercentSince(steal));
            }
            while (!isDone());
            return longest;
        }
    }

    private static string WithSizeInKey(string command, int elements) =>
        command.Replace(":#", string.Create(CultureInfo.InvariantCulture, $":{elements}:#"), StringComparison.Ordinal);

    private static async Task<double?> MeasureRedisMemoryAsync(Dataset data, CollectionCommands commands, LoadOptions options)
    {
        if (Peer.Redis.Find() is not { } program)
            return null;
        var redis = await RedisTarget.StartAsync(program, options.Servers[0].Port + RedisTarget.SweepPortOffset, RedisMode.InMemory)
            .ConfigureAwait(false);
        await using (redis.ConfigureAwait(false))
        {
            data = new Dataset(data.Keys, data.ValueBytes);
            return await MeasureMemoryAsync(redis, redis.Servers[0], data, commands, options with { Servers = redis.Servers })
                .ConfigureAwait(false);
        }
    }

    /// <summary>Writes all elements and returns the growth of <c>used_memory</c> per element.</summary>
    private static async Task<double> MeasureMemoryAsync(
        Target target, IPEndPoint server, Dataset data, CollectionCommands commands, LoadOptions options)
    {
        using var client = new RawClient(server.Port);
        var before = client.Info("memory", "used_memory");
        await LoadCommand.FillAsync(options, data, () => target.Wire(data, commands)!).ConfigureAwait(false);
        return (double)(client.Info("memory", "used_memory") - before) / data.Keys;
    }
}
