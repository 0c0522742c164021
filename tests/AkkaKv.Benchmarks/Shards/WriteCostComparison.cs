using System.Globalization;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Shards;

/// <summary>Compares a plain store with 1, 2 and 4 shards that hold the same keys. All run at once, and are measured in turns.</summary>
internal sealed class WriteCostComparison : IAsyncDisposable
{
    private const int Connections = 16;
    private const int Depth = 16;

    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);

    /// <summary>The plain store comes first.</summary>
    private readonly List<(MeasuredStore Store, Dataset Data)> _stores = [];

    /// <summary>Starts and fills the stores.</summary>
    public async Task PrepareAsync(int port, int[] shardCounts, int keys)
    {
        foreach (var (index, shards) in shardCounts.Prepend(1).Index())
        {
            var (store, data) = (new MeasuredStore(port, isClusterMode: index > 0), new Dataset(keys, ShardsCommand.ValueBytes));
            _stores.Add((store, data));
            port += shards * MeasuredStore.PortsPerShard;
            while (store.ShardCount < shards)
                await store.GrowAsync().ConfigureAwait(false);
            if (shards > 1)
                await store.RebalanceAsync().ConfigureAwait(false);
            await LoadCommand.FillAsync(store.CreateLoadOptions(), data, () => new RespWire(data)).ConfigureAwait(false);
            await Console.Error.WriteLineAsync($"Filled: {store.Name}").ConfigureAwait(false);
        }
    }

    /// <summary>Loads all stores at once, so that their servers compile the write path before any is measured.</summary>
    public Task WarmUpAsync(int ratePerShard, TimeSpan duration) =>
        Task.WhenAll(_stores.Select(each => WriteAsync(each.Store, each.Data, ratePerShard * each.Store.ShardCount, duration)));

    /// <summary>Returns a table of CPU and memory when every store receives the same number of writes.</summary>
    public async Task<string> AtEqualTotalLoadAsync(int rate, int slices)
    {
        var table = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        table.WriteLine("| Store | Writes/s | CPU per write, all servers (µs) | RSS per server (MB) | Data per server (MB) |");
        table.WriteLine("|---|--:|--:|--:|--:|");
        foreach (var (store, cost) in await MeasureAsync(_ => rate, slices).ConfigureAwait(false))
        {
            var resident = store.Processes.Average(static server => server.Memory) / 1e6;
            var data = store.ReadReports().Average(static report => report.MemoryBytes) / 1e6;
            table.WriteLine($"| {store.Name} | {cost.Rate:N0} | {cost.Microseconds:F1} | {resident:F0} | {data:F1} |");
        }

        return table.ToString();
    }

    /// <summary>Returns a table of CPU when every shard receives as many writes as the plain store.</summary>
    public async Task<string> AtEqualLoadPerShardAsync(int[] rates, int slices)
    {
        var table = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        table.WriteLine("| Store | Writes/s per shard | CPU per write, all servers (µs) | Ratio to plain | Cores used by servers |");
        table.WriteLine("|---|--:|--:|--:|--:|");
        foreach (var rate in rates)
        {
            var costs = await MeasureAsync(store => rate * store.ShardCount, slices).ConfigureAwait(false);
            foreach (var (store, cost) in costs)
            {
                table.WriteLine($"| {store.Name} | {cost.Rate / store.ShardCount:N0} | {cost.Microseconds:F1} "
                    + $"| {cost.Microseconds / costs[0].Cost.Microseconds:F2} | {cost.Cpu / cost.Elapsed:F2} |");
            }
        }

        return table.ToString();
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_stores.Select(static each => each.Store.DisposeAsync().AsTask())).ConfigureAwait(false);

    /// <summary>Reading the slots costs CPU time too, so it precedes the first sample.</summary>
    private static async Task<WriteCost> WriteAsync(MeasuredStore store, Dataset data, int rate, TimeSpan duration)
    {
        var options = store.CreateLoadOptions() with
        {
            Connections = Connections,
            Depth = Depth,
            Rate = rate,
            WarmUp = TimeSpan.Zero,
            Duration = duration,
        };
        var before = store.Cpu;
        var result = await LoadRun.RunAsync(options, data, () => new RespWire(data)).ConfigureAwait(false);
        return result.Problems.Count == 0
            ? new WriteCost(store.Cpu - before, result.Replies, duration)
            : throw new InvalidOperationException($"Writes to the {store.Name} failed:\n{result.ToText()}");
    }

    private async Task<(MeasuredStore Store, WriteCost Cost)[]> MeasureAsync(Func<MeasuredStore, int> rateOf, int slices)
    {
        var totals = _stores.Select(static each => (each.Store, Cost: default(WriteCost))).ToArray();
        for (var slice = 0; slice < slices; slice++)
        {
            foreach (var (index, (store, data)) in _stores.Index())
                totals[index].Cost = totals[index].Cost.Add(await WriteAsync(store, data, rateOf(store), Slice).ConfigureAwait(false));
        }

        return totals;
    }

    private readonly record struct WriteCost(TimeSpan Cpu, long Writes, TimeSpan Elapsed)
    {
        public double Rate => Writes / Elapsed.TotalSeconds;

        public double Microseconds => CpuSample.MicrosecondsPerOperation(Cpu, Writes);

        public WriteCost Add(WriteCost other) => new(Cpu + other.Cpu, Writes + other.Writes, Elapsed + other.Elapsed);
    }
}
