using System.Globalization;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>
/// What the collections of one type cost by the number of their elements: commands, memory (beside Redis's, where that is at hand), a
/// restart; and how long clients have to wait at worst while snapshots are written, and while a server that lost its disk gets one and
/// catches up. Of small collections there are as many as make a hundred thousand elements, so that writes do not make them large.
/// </summary>
internal sealed class CollectionsSweep(string name, string write, string read) : Sweep
{
    private const int PeerPort = 80;

    /// <summary>One for each type.</summary>
    public static readonly IReadOnlyList<Sweep> All =
    [
        new CollectionsSweep("hash", "HSET hash:# key value", "HGET hash:# key"),
        new CollectionsSweep("list", "LPUSH list:# value", "LRANGE list:# 0 99"),
        new CollectionsSweep("set", "SADD set:# score", "SISMEMBER set:# score"),
        new CollectionsSweep("zset", "ZADD zset:# score key", "ZRANK zset:# key"),
        new CollectionsSweep("stream", "XADD stream:# * key value", "XREVRANGE stream:# + - COUNT 100"),
    ];

    public override string Name => name;

    public override string XLabel => "elements";

    public override IReadOnlyList<int> Sizes => [10, 1_000, 1_000_000];

    public override IReadOnlyList<Picture> Pictures => [];

    public override async Task RunAsync(LocalCluster cluster, IReadOnlyList<int> sizes, LoadOptions options, Action<ScaleResult> found)
    {
        options = options with { Servers = cluster.Servers };
        foreach (var elements in sizes)
        {
            // Each size has collections of its own.
            var commands = new CollectionCommands(Named(write, elements), Named(read, elements), elements);
            var data = new Dataset(Math.Max(elements, Workload.Keys), Workload.ValueBytes);
            var follower = await cluster.FindFollowerAsync().ConfigureAwait(false);
            var each = await BytesEachAsync(cluster, cluster.Servers[follower], data, commands, options).ConfigureAwait(false);
            var values = new Dictionary<string, double> { ["bytes each"] = each };
            if (await BytesInRedisAsync(data, commands, options).ConfigureAwait(false) is { } bytes)
                values["bytes each in Redis"] = bytes;

            var alone = options with { Connections = 1 };
            var writes = await LoadRun.RunAsync(alone with { PutPercent = 100 }, data, () => cluster.Wire(data, commands))
                .ConfigureAwait(false);
            var reads = await LoadRun.RunAsync(alone with { PutPercent = 0 }, data, () => cluster.Wire(data, commands))
                .ConfigureAwait(false);
            values[$"{write.Split(' ')[0]} ms"] = LoadResult.Milliseconds(writes.All, 50);
            values[$"{read.Split(' ')[0]} ms"] = LoadResult.Milliseconds(reads.All, 50);

            await cluster.KillAsync(follower).ConfigureAwait(false);
            cluster.Start(follower);
            values["restart s"] = (await cluster.WaitUntilReadyAsync(follower).ConfigureAwait(false)).TotalSeconds;
            var loads = await WaitsAsync(cluster, follower, data, commands, options, values).ConfigureAwait(false);
            found(Result(elements, values, writes, reads, loads));
        }
    }

    /// <summary>Half writes, half reads, for two of the servers, at half of the most that they can do with the third.</summary>
    private static async Task<LoadResult> WaitsAsync(
        LocalCluster cluster, int follower, Dataset data, CollectionCommands commands, LoadOptions options,
        Dictionary<string, double> values)
    {
        options = options with { Servers = cluster.Servers.RemoveAt(follower), PutPercent = 50 };
        var all = await RunAsync().ConfigureAwait(false);
        options = options with { WarmUp = TimeSpan.Zero, Rate = Math.Max(1, (int)(all.PerSecond / 2)), Depth = LatencyCommand.DepthMax };
        var slowestSync = 0.0;
        using (new DiskProbe(cluster.Root, took => slowestSync = Math.Max(slowestSync, took.TotalMilliseconds)))
        {
            if (commands.Elements >= EnoughKeys)
            {
                // The first may have begun before.
                await using var watch = new ClusterWatch(cluster);
                (values["longest wait with snapshots ms"], values["cores withheld then %"]) =
                    await LongestWaitAsync(() => watch.Snapshots >= 2).ConfigureAwait(false);
            }

            await cluster.StopAsync(follower).ConfigureAwait(false);
            cluster.LoseDisk(follower);
            var filled = cluster.StartAndCatchUpAsync(follower);
            var (longest, _) = await LongestWaitAsync(() => filled.IsCompleted).ConfigureAwait(false);
            values["lost disk filled s"] = (await filled.ConfigureAwait(false)).Level.TotalSeconds;
            values["longest wait meanwhile ms"] = longest;
        }

        values["longest bare fsync ms"] = slowestSync;
        return all;

        Task<LoadResult> RunAsync() => LoadRun.RunAsync(options, data, () => cluster.Wire(data, commands));

        async Task<(double Milliseconds, double PercentWithheld)> LongestWaitAsync(Func<bool> isOver)
        {
            var longest = (Milliseconds: 0.0, PercentWithheld: 0.0);
            do
            {
                var host = HostMeter.Take();
                var load = await RunAsync().ConfigureAwait(false);
                all = all.And(load);
                if (load.Milliseconds(100) > longest.Milliseconds)
                    longest = (load.Milliseconds(100), HostMeter.Take().PercentSince(host));
            }
            while (!isOver());
            return longest;
        }
    }

    private static string Named(string command, int elements) =>
        command.Replace(":#", string.Create(CultureInfo.InvariantCulture, $":{elements}:#"), StringComparison.Ordinal);

    private static async Task<double?> BytesInRedisAsync(Dataset data, CollectionCommands commands, LoadOptions options)
    {
        if (ChildProcess.Find("redis-server") is not { } program)
            return null;
        var redis = await RedisTarget.StartAsync(program, options.Servers[0].Port + PeerPort, isDurable: false).ConfigureAwait(false);
        await using (redis.ConfigureAwait(false))
        {
            data = new Dataset(data.Keys, data.ValueBytes);
            return await BytesEachAsync(redis, redis.Servers[0], data, commands, options with { Servers = redis.Servers })
                .ConfigureAwait(false);
        }
    }

    /// <summary>Writes all elements, and asks a server before and after how much its data takes.</summary>
    private static async Task<double> BytesEachAsync(
        Target target, IPEndPoint server, Dataset data, CollectionCommands commands, LoadOptions options)
    {
        var before = await UsedMemoryAsync(server).ConfigureAwait(false);
        await LoadCommand.FillAsync(options, data, () => target.Wire(data, commands)!).ConfigureAwait(false);
        return (await UsedMemoryAsync(server).ConfigureAwait(false) - before) / data.Keys;
    }

    private static async Task<double> UsedMemoryAsync(IPEndPoint server)
    {
        const string Field = "\nused_memory:";
        using var client = new TcpClient();
        await client.ConnectAsync(server).ConfigureAwait(false);
        await client.GetStream().WriteAsync("INFO memory\r\nQUIT\r\n"u8.ToArray()).ConfigureAwait(false);
        using var reader = new StreamReader(client.GetStream());
        var info = await reader.ReadToEndAsync().ConfigureAwait(false);
        var number = info[(info.IndexOf(Field, StringComparison.Ordinal) + Field.Length)..];
        return double.Parse(number[..number.IndexOf('\r', StringComparison.Ordinal)], CultureInfo.InvariantCulture);
    }
}
