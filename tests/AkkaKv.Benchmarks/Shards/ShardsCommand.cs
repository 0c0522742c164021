using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;

namespace AkkaKv.Benchmarks.Shards;

/// <summary>Measures what sharding costs, and how slots move.</summary>
internal static class ShardsCommand
{
    public const string Help = """
        shards [--only total,per-shard,rebalance] [--shards 1,2,4] [--keys 400000] [--rate 4000] [--shard-rates 1000,4000]
               [--rebalance-keys 1000000] [--rebalance-load 1000] [--warmup 20] [--seconds 6] [--port 21000]
          total      CPU per write and memory per server of a plain store and of shards, all with --keys keys and --rate writes per second
          per-shard  CPU per write relative to the plain store, when each shard receives the same writes per second (--shard-rates)
          rebalance  keys moved per second from one shard to a second, and the clients' longest pauses, under --rebalance-load requests/s
        """;

    public const int ValueBytes = 100;

    private const string Total = "total";
    private const string PerShard = "per-shard";
    private const string Rebalance = "rebalance";

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var parts = flags.Select("--only", [Total, PerShard, Rebalance], static part => part);
        var (shards, shardRates) = (flags.Numbers("--shards") ?? [1, 2, 4], flags.Numbers("--shard-rates") ?? [1000, 4000]);
        var (keys, rate) = (flags.Number("--keys", 400_000), flags.Number("--rate", 4000));
        var (rebalanceKeys, rebalanceLoad) = (flags.Number("--rebalance-keys", 1_000_000), flags.Number("--rebalance-load", 1000));
        var (warmUp, slices, port) = (flags.Seconds("--warmup", 20), flags.Number("--seconds", 6), flags.Number("--port", 21_000));
        flags.RejectUnknown();
        int[] counts = [.. shards.DefaultIfEmpty(), .. shardRates.DefaultIfEmpty(), keys, rate, rebalanceKeys, rebalanceLoad, slices];
        if (counts.Min() < 1)
            throw new ArgumentException("The numbers of shards, keys and seconds, and all rates, must be at least 1.");

        if (parts.Contains(Total) || parts.Contains(PerShard))
        {
            await using var comparison = new WriteCostComparison();
            await comparison.PrepareAsync(port, shards, keys).ConfigureAwait(false);
            await comparison.WarmUpAsync(shardRates.Min(), warmUp).ConfigureAwait(false);
            if (parts.Contains(Total))
                Publish(Total, await comparison.AtEqualTotalLoadAsync(rate, slices).ConfigureAwait(false));
            if (parts.Contains(PerShard))
                Publish(PerShard, await comparison.AtEqualLoadPerShardAsync(shardRates, slices).ConfigureAwait(false));
        }

        if (parts.Contains(Rebalance))
            Publish(Rebalance, await RebalanceMeasurement.RunAsync(port, rebalanceKeys, rebalanceLoad, warmUp / 2).ConfigureAwait(false));
        return 0;

        void Publish(string part, string table) => output.Show($"shards-{part}", table);
    }
}
