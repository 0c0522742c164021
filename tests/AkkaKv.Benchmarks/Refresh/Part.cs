namespace AkkaKv.Benchmarks.Refresh;

/// <summary>One command of a refresh.</summary>
/// <param name="Name">The name in messages.</param>
/// <param name="BudgetSeconds">The time that the part may take on two cores. All budgets together must stay below half an hour.</param>
/// <param name="Arguments">The command and its options.</param>
/// <param name="SmokeArguments">The same command at a size that only shows that it works.</param>
/// <param name="Blocks">The blocks of the documents that it fills.</param>
internal sealed record Part(string Name, int BudgetSeconds, string Arguments, string SmokeArguments, params string[] Blocks)
{
    public static readonly IReadOnlyList<Part> All =
    [
        new("standard", 280,
            "standard --peers --only W,X --warmup 1 --seconds 2 --awake",
            "standard --peers --only W2,W4,W8,X1 --warmup 0 --seconds 1 --awake",
            "standard", "standard-collections", "standard-headline"),
        new("churn", 355,
            "churn --seconds 15",
            "churn --keys 20000 --seconds 1 --cache-mib 8",
            "churn-sessions", "churn-hashes", "churn-cache", "churn-method", "churn-headline"),
        new("connections", 50,
            "scale --only connections --seconds 2",
            "scale --only connections --sizes 100,10000 --warmup 0 --seconds 1",
            "scale-connections"),
        new("values", 75,
            "scale --only values --seconds 2",
            "scale --only values --sizes 100,1000000 --warmup 0 --seconds 1",
            "scale-values"),
        new("catchup", 55,
            "scale --only catchup",
            "scale --only catchup --sizes 1000,10000",
            "scale-catchup"),
        new("collections", 190,
            "scale --only hash,list,set,zset,stream --sizes 10,1000,250000 --warmup 1 --seconds 2",
            "scale --only hash,list,set,zset,stream --sizes 1000 --warmup 0 --seconds 1",
            "scale-collections"),
        new("latency", 90,
            "latency --seconds 60 --warmup 10",
            "latency --seconds 10 --warmup 1",
            "latency"),
        new("worst", 125,
            "worst --seconds 2",
            "worst --only baseline,MSET,EVAL --seconds 1",
            "worst"),
        new("failover", 140,
            "failover --times 3",
            "failover --times 1",
            "failover"),
        new("shards", 210,
            "shards --shards 1,4 --keys 200000 --shard-rates 1000 --rebalance-keys 250000 --warmup 14 --seconds 4 --awake",
            "shards --shards 1,2 --keys 10000 --shard-rates 500 --rate 500 --rebalance-keys 20000 --warmup 2 --seconds 1 --awake",
            "shards-total", "shards-per-shard", "shards-rebalance"),
        new("cache", 105,
            "cache --keys 250000 --megabytes 25 --requests 400000",
            "cache --keys 25000 --megabytes 3 --requests 60000",
            "cache"),
        new("idle", 85,
            "idle --seconds 15",
            "idle --warmup 1 --seconds 1",
            "idle"),
    ];
}
