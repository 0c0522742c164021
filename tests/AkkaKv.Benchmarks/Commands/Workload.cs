using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>One of the workloads by which stores are compared.</summary>
internal sealed record Workload(string Name, string Title, int Connections, int Depth, int PutPercent)
{
    public const int Keys = 100_000;
    public const int ValueBytes = 100;

    private static readonly CollectionCommands Hashes = new("HSET hash:# key value", "HGET hash:# key");
    private static readonly CollectionCommands Lists = new("LPUSH list:# value", "LRANGE list:# 0 99");
    private static readonly CollectionCommands Sets = new("SADD set:# score", "SISMEMBER set:# score");
    private static readonly CollectionCommands Rankings = new("ZADD zset:# score key", "ZRANGE zset:# 0 99");
    private static readonly CollectionCommands Jumps = new("ZADD jumps:# chance key", "ZRANGE jumps:# 0 99");
    private static readonly CollectionCommands Ranks = Rankings with { Get = "ZRANK zset:# key" };

    public static readonly IReadOnlyList<Workload> Standard =
    [
        new("W1", "PUT, 1 connection", 1, 1, 100),
        new("W2", "PUT, 64 connections", 64, 1, 100),
        new("W3", "PUT, 16 connections, 16 deep", 16, 16, 100),
        new("W4", "GET, 64 connections", 64, 1, 0),
        new("W5", "GET, 16 connections, 16 deep", 16, 16, 0),
        new("W6", "90 % GET, 10 % PUT, 64 connections", 64, 1, 10),
        new("W7", "GET, 64 connections to one server", 64, 1, 0) { HasOneServer = true },
        new("X1", "HSET, 64 connections", 64, 1, 100) { Collections = Hashes },
        new("X2", "LPUSH, 64 connections", 64, 1, 100) { Collections = Lists },
        new("X3", "SADD, 64 connections", 64, 1, 100) { Collections = Sets },
        new("X4", "ZADD, 64 connections", 64, 1, 100) { Collections = Rankings },
        new("X4a", "ZADD of random scores, 64 connections", 64, 1, 100) { Collections = Jumps },
        new("X5", "HGET, 64 connections", 64, 1, 0) { Collections = Hashes },
        new("X6", "LRANGE 100, 64 connections", 64, 1, 0) { Collections = Lists },
        new("X7", "ZRANGE 100, 64 connections", 64, 1, 0) { Collections = Rankings },
        new("X8", "ZRANK, 64 connections", 64, 1, 0) { Collections = Ranks },
        new("X9", "SISMEMBER, 64 connections", 64, 1, 0) { Collections = Sets },
        new("Y1", "LRANGE 100, 16 x 16 to one server", 16, 16, 0) { Collections = Lists, HasOneServer = true },
        new("Y2", "ZRANGE 100, 16 x 16 to one server", 16, 16, 0) { Collections = Rankings, HasOneServer = true },
        new("Y3", "ZRANK, 16 x 16 to one server", 16, 16, 0) { Collections = Ranks, HasOneServer = true },
        new("Z1", "LRANGE 100, 64 connections to one server", 64, 1, 0) { Collections = Lists, HasOneServer = true },
        new("Z2", "ZRANGE 100, 64 connections to one server", 64, 1, 0) { Collections = Rankings, HasOneServer = true },
        new("Z3", "ZRANK, 64 connections to one server", 64, 1, 0) { Collections = Ranks, HasOneServer = true },
    ];

    /// <summary>What is done to collections of a thousand elements; null for strings.</summary>
    public CollectionCommands? Collections { get; init; }

    /// <summary>All connections go to the same server.</summary>
    public bool HasOneServer { get; init; }

    /// <summary>The workload that does the same with strings, if there is one.</summary>
    public Workload? OnStrings => Standard.FirstOrDefault(other => other == this with
    {
        Name = other.Name,
        Title = other.Title,
        Collections = null,
    });

    public async Task<LoadResult> RunAsync(Target target, Dataset data, LoadOptions options) => await LoadRun.RunAsync(
        options with
        {
            Servers = HasOneServer ? [await target.OneServerAsync().ConfigureAwait(false)] : target.Servers,
            Connections = target.CanPipeline ? Connections : Connections * Depth,
            Depth = target.CanPipeline ? Depth : 1,
            PutPercent = PutPercent,
        },
        data,
        () => WireTo(target, data)!).ConfigureAwait(false);

    /// <summary>Null if the store has nothing of the kind.</summary>
    public Wire? WireTo(Target target, Dataset data) => Collections is null ? target.Wire(data) : target.Wire(data, Collections);
}
