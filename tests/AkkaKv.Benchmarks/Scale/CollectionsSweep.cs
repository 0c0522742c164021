using System.Globalization;
using System.Net;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>
/// Measures one collection type by element count: its memory (compared with Redis, if installed) and, at the last size, the maximum client
/// latency while a follower rebuilds a lost disk. Small sizes use enough collections to total 100,000 elements.
/// </summary>
internal sealed class CollectionsSweep(string name, string write, string read) : Sweep
{
    public const string BytesPerElement = "Bytes per element";
    public const string RedisBytesPerElement = "Redis bytes per element";
    public const string RebuildSeconds = "Rebuild from empty disk (s)";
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

            onResult(elements == sizes[^1]
                ? Result(elements, values, await MeasureRebuildAsync(cluster, follower, data, commands, options, values))
                : Result(elements, values));
        }
    }

    /// <summary>Measures the maximum latency of a 50% write load on two servers, at half of the cluster's peak throughput.</summary>
    private static async Task<LoadResult> MeasureRebuildAsync(
        LocalCluster cluster, int follower, Dataset data, CollectionCommands commands, LoadOptions options,
        Dictionary<string, double> values)
    {
        options = options with { Servers = cluster.Servers.RemoveAt(follower), PutPercent = 50 };
        var all = await RunAsync().ConfigureAwait(false);
        options = options with { WarmUp = TimeSpan.Zero, Rate = Math.Max(1, (int)(all.PerSecond / 2)), Depth = LatencyCommand.DepthMax };
        await cluster.StopAsync(follower).ConfigureAwait(false);
        cluster.DeleteData(follower);

        var (slowestSync, longest, steal) = (0.0, 0.0, StealSample.Take());
        using (new DiskProbe(cluster.Root, took => slowestSync = Math.Max(slowestSync, took.TotalMilliseconds)))
        {
            var rebuild = cluster.StartAndCatchUpAsync(follower);
            while (!rebuild.IsCompleted)
            {
                var load = await RunAsync().ConfigureAwait(false);
                (all, longest) = (all.Merge(load), Math.Max(longest, load.Milliseconds(100)));
            }

            values[RebuildSeconds] = (await rebuild.ConfigureAwait(false)).CaughtUp.TotalSeconds;
        }

        values[RebuildMaxLatency] = longest;
        values["Max probe fsync (ms)"] = slowestSync;
        values["Steal (%)"] = StealSample.Take().PercentSince(steal);
        return all;

        Task<LoadResult> RunAsync() => LoadRun.RunAsync(options, data, () => cluster.Wire(data, commands));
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
