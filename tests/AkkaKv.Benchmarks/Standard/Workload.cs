using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Standard;

/// <summary>A workload for comparing stores.</summary>
/// <param name="Name">The short name for <c>--only</c>.</param>
/// <param name="Title">The description in reports.</param>
/// <param name="Connections">The number of client connections.</param>
/// <param name="Depth">The number of requests in flight per connection.</param>
/// <param name="PutPercent">The percentage of requests that are writes.</param>
internal sealed record Workload(string Name, string Title, int Connections, int Depth, int PutPercent)
{
    public const int Keys = 100_000;
    public const int SmallValueBytes = 100;

    /// <summary>The key count for large values, which limits the data set to about 40 MB.</summary>
    private const int LargeValueKeys = 10_000;

    private static readonly CollectionCommands Hashes = new("HSET hash:# key value", "HGET hash:# key");
    private static readonly CollectionCommands Lists = new("LPUSH list:# value", "LRANGE list:# 0 99");
    private static readonly CollectionCommands Sets = new("SADD set:# score", "SISMEMBER set:# score");
    private static readonly CollectionCommands SortedSets = new("ZADD zset:# score key", "ZRANGE zset:# 0 99");
    private static readonly CollectionCommands RandomScores = new("ZADD jumps:# random key", "ZRANGE jumps:# 0 99");
    private static readonly CollectionCommands Ranks = SortedSets with { Get = "ZRANK zset:# key" };

    public static readonly IReadOnlyList<Workload> All =
    [
        new("W1", "PUT, 1 connection", 1, 1, 100),
        new("W2", "PUT, 64 connections", 64, 1, 100),
        new("W3", "PUT, 16 x 16 pipelined", 16, 16, 100),
        new("W4", "GET, 64 connections", 64, 1, 0),
        new("W5", "GET, 16 x 16 pipelined", 16, 16, 0),
        new("W6", "90% GET, 10% PUT, 64 connections", 64, 1, 10),
        new("W7", "GET, 64 connections to one server", 64, 1, 0) { IsSingleServer = true },
        new("W8", "PUT of 1 KB, 16 x 16 pipelined", 16, 16, 100) { ValueBytes = 1024 },
        new("W9", "PUT of 4 KB, 16 x 16 pipelined", 16, 16, 100) { ValueBytes = 4096 },
        new("X1", "HSET", 64, 1, 100) { Collections = Hashes },
        new("X2", "LPUSH", 64, 1, 100) { Collections = Lists },
        new("X3", "SADD", 64, 1, 100) { Collections = Sets },
        new("X4", "ZADD, rank unchanged", 64, 1, 100) { Collections = SortedSets },
        new("X4a", "ZADD, random score", 64, 1, 100) { Collections = RandomScores },
        new("X5", "HGET", 64, 1, 0) { Collections = Hashes },
        new("X6", "LRANGE of 100", 64, 1, 0) { Collections = Lists },
        new("X7", "ZRANGE of 100", 64, 1, 0) { Collections = SortedSets },
        new("X8", "ZRANK", 64, 1, 0) { Collections = Ranks },
        new("X9", "SISMEMBER", 64, 1, 0) { Collections = Sets },
        new("Y1", "LRANGE of 100, 16 x 16 to one server", 16, 16, 0) { Collections = Lists, IsSingleServer = true },
        new("Y2", "ZRANGE of 100, 16 x 16 to one server", 16, 16, 0) { Collections = SortedSets, IsSingleServer = true },
        new("Y3", "ZRANK, 16 x 16 to one server", 16, 16, 0) { Collections = Ranks, IsSingleServer = true },
        new("Z1", "LRANGE of 100, 64 connections to one server", 64, 1, 0) { Collections = Lists, IsSingleServer = true },
        new("Z2", "ZRANGE of 100, 64 connections to one server", 64, 1, 0) { Collections = SortedSets, IsSingleServer = true },
        new("Z3", "ZRANK, 64 connections to one server", 64, 1, 0) { Collections = Ranks, IsSingleServer = true },
    ];

    /// <summary>The commands to run on collections of 1,000 elements, or null for a string workload.</summary>
    public CollectionCommands? Collections { get; init; }

    /// <summary>Whether all connections go to the same server.</summary>
    public bool IsSingleServer { get; init; }

    public int ValueBytes { get; init; } = SmallValueBytes;

    /// <summary>Whether the workload measures write bandwidth. It then has no reads, and uses <see cref="Target.BulkWire"/>.</summary>
    public bool IsBulk => ValueBytes > SmallValueBytes;

    /// <summary>The string workload with the same connections, depth and write share, if there is one.</summary>
    public Workload? StringEquivalent => All.FirstOrDefault(other => other == this with
    {
        Name = other.Name,
        Title = other.Title,
        Collections = null,
    });

    /// <summary>Returns whether an item of <c>--only</c> selects this workload, by its name or by its group letter.</summary>
    public bool Matches(string selector) => selector == Name || selector == Name[..1];

    public Dataset CreateDataset() => new(IsBulk ? LargeValueKeys : Keys, ValueBytes);

    public async Task<LoadResult> RunAsync(Target target, Dataset data, LoadOptions options) => await LoadRun.RunAsync(
        options with
        {
            Servers = IsSingleServer ? [await target.SingleServerAsync().ConfigureAwait(false)] : target.Servers,
            Connections = target.CanPipeline ? Connections : Connections * Depth,
            Depth = target.CanPipeline ? Depth : 1,
            PutPercent = PutPercent,
        },
        data,
        () => CreateWire(target, data)!).ConfigureAwait(false);

    /// <summary>Creates the protocol state of one connection. Returns null if the store does not support the commands.</summary>
    public WireProtocol? CreateWire(Target target, Dataset data) =>
        IsBulk ? target.BulkWire(data, Collections)
        : Collections is null ? target.Wire(data)
        : target.Wire(data, Collections);
}
