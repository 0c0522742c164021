using AkkaKv.Benchmarks.Targets;
using AkkaKv.Gateway.Shards;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Shards;

/// <summary>A plain store, or shards of three local servers each that the <c>shard</c> subcommands have put together.</summary>
/// <param name="basePort">The first port. Each shard takes <see cref="PortsPerShard"/>.</param>
/// <param name="isClusterMode">False for a plain store, which cannot grow.</param>
internal sealed class MeasuredStore(int basePort, bool isClusterMode) : IAsyncDisposable
{
    /// <summary>A shard's highest ports are its stream ports, which are 100 above its first ones.</summary>
    public const int PortsPerShard = 110;

    private readonly List<LocalCluster> _shards = [];

    public string Name => !isClusterMode ? "plain store" : ShardCount == 1 ? "1 shard" : $"{ShardCount} shards";

    public int ShardCount => _shards.Count;

    public IEnumerable<ChildProcess> Processes => _shards.SelectMany(static shard => shard.Processes);

    /// <summary>The CPU time that all servers have used.</summary>
    public TimeSpan Cpu => Processes.Aggregate(TimeSpan.Zero, static (sum, process) => sum + process.Cpu);

    /// <summary>Starts the first shard, or adds one without slots.</summary>
    public async Task GrowAsync()
    {
        var shard = await LocalCluster.StartAsync(basePort + (ShardCount * PortsPerShard), isClusterMode ? "redis-cluster = on" : "")
            .ConfigureAwait(false);
        _shards.Add(shard);
        if (ShardCount > 1)
            await _shards[0].RunSubcommandAsync("shard", "add", $"{shard.Servers[0]}").ConfigureAwait(false);
    }

    /// <summary>Spreads the slots evenly at the default rate, and waits until they have moved.</summary>
    public Task RebalanceAsync() => _shards[0].RunSubcommandAsync("shard", "rebalance");

    /// <summary>Returns the current slots; null for a plain store.</summary>
    public SlotTable? ReadSlots()
    {
        using var connection = Connect(_shards[0]);
        return ClusterMode.ReadSlots(connection);
    }

    /// <summary>Returns the options of a load that uses all servers.</summary>
    public LoadOptions CreateLoadOptions() => new() { Servers = _shards[0].Servers, Slots = ReadSlots() };

    /// <summary>Returns the report of one server of each shard.</summary>
    public List<ShardReport> ReadReports() => _shards.ConvertAll(static shard =>
    {
        using var connection = Connect(shard);
        return ShardReport.Parse(connection.Execute("SHARD", "STATE"));
    });

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_shards.Select(static shard => shard.DisposeAsync().AsTask())).ConfigureAwait(false);

    private static FailoverConnection Connect(LocalCluster shard) =>
        new([.. shard.Servers.Select(static server => new ServerAddress($"{server.Address}", server.Port))]);
}
