using System.Diagnostics;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>
/// Measures the time from restart to ready by the number of keys, for one killed follower and for the whole cluster. If Redis is installed,
/// it also measures a primary with an append-only file.
/// </summary>
internal sealed class RestartSweep : Sweep
{
    private const string RedisColumn = "Redis (s)";

    public override string Name => "restart";

    public override string XLabel => "Keys";

    public override IReadOnlyList<int> Sizes => [1_000, 10_000, 100_000, 1_000_000, 5_000_000];

    public override IReadOnlyList<ChartSpec> Charts =>
        [new("restart", "Restart time by key count", "Seconds until ready", "One follower (s)", "Whole cluster (s)", RedisColumn)];

    public override async Task RunAsync(
        LocalCluster cluster, IReadOnlyList<int> sizes, LoadOptions options, Action<ScaleResult> onResult)
    {
        options = options with { Servers = cluster.Servers };
        var empty = MemoryMegabytes(cluster);
        var data = new Dataset(sizes[0], Workload.SmallValueBytes);
        foreach (var keys in sizes)
        {
            data.Grow(keys);
            var fill = await LoadCommand.FillAsync(options, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var follower = await cluster.FindFollowerAsync().ConfigureAwait(false);
            cluster.Kill(follower);
            cluster.Start(follower);
            var one = await cluster.WaitUntilReadyAsync(follower).ConfigureAwait(false);
            var memory = cluster[follower].Memory / 1e6;

            for (var i = 0; i < cluster.Servers.Length; i++)
                cluster.Kill(i);
            for (var i = 0; i < cluster.Servers.Length; i++)
                cluster.Start(i);
            var all = TimeSpan.Zero;
            for (var i = 0; i < cluster.Servers.Length; i++)
                all += await cluster.WaitUntilReadyAsync(i).ConfigureAwait(false);

            var values = new Dictionary<string, double>
            {
                ["One follower (s)"] = one.TotalSeconds,
                ["Whole cluster (s)"] = all.TotalSeconds,
                ["RSS after restart (MB)"] = memory,
                ["Disk (MB)"] = cluster.DiskBytes(follower) / 1e6,
            };
            if (keys >= SignificantKeyCount)
                values[BytesPerKey] = (memory - empty) * 1e6 / keys;
            if (Peer.Redis.Find() is { } program)
                values[RedisColumn] = (await MeasureRedisAsync(program, keys, options).ConfigureAwait(false)).TotalSeconds;
            onResult(Result(keys, values, fill));
        }
    }

    private static async Task<TimeSpan> MeasureRedisAsync(string program, int keys, LoadOptions options)
    {
        var port = options.Servers[0].Port + RedisTarget.SweepPortOffset;
        var redis = await RedisTarget.StartAsync(program, port, RedisMode.Replicated).ConfigureAwait(false);
        await using (redis.ConfigureAwait(false))
        {
            var data = new Dataset(keys, Workload.SmallValueBytes);
            await LoadCommand.FillAsync(options with { Servers = redis.Servers }, data, () => redis.BulkWire(data, null))
                .ConfigureAwait(false);
            await redis.DrainAsync().ConfigureAwait(false);
            redis.Kill(0);
            var clock = Stopwatch.StartNew();
            await redis.StartAndWaitAsync(0).ConfigureAwait(false);
            return clock.Elapsed;
        }
    }
}
