using System.Diagnostics.CodeAnalysis;
using System.Text;
using AkkaKv.Hosting;
using AkkaKv.Resp;

namespace AkkaKv.Client.Tests;

/// <summary>A store of one server, and a deployment of two shards with one server each.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit disposes a fixture through IAsyncLifetime.")]
public sealed class SharedStores : IAsyncLifetime
{
    private readonly EmbeddedServers _embedded = new();

    public KeyValueStore Single => _embedded[2];

    public KeyValueStore[] Shards => [_embedded[0], _embedded[1]];

    public static string AddressOf(KeyValueStore server) => $"127.0.0.1:{server.Options.Self.ClientPort}";

    /// <summary>Returns a client whose watches never poll, so that they depend on the server's invalidations.</summary>
    public static KeyValueClient ClientOf(KeyValueStore server) => new(new KeyValueClientOptions
    {
        ConnectionString = AddressOf(server),
        OperationTimeout = Wait.Timeout,
        WatchPollInterval = Timeout.InfiniteTimeSpan,
    });

    public static int SlotOf(string key) => HashSlot.Of(Encoding.UTF8.GetBytes(key));

    public async Task InitializeAsync()
    {
        await _embedded.StartStoresAsync(3);
        await _embedded.JoinShardsAsync(2);
        await Wait.UntilAsync(async () => (await TopologyOfAsync(Shards[0])).Shards.Count == 2);
        await MoveAsync(HashSlot.Count / 2, HashSlot.Count - 1, shard: 1);
    }

    public async Task DisposeAsync()
    {
        await _embedded.CrashAllAsync();
        await _embedded.DisposeAsync();
    }

    /// <summary>Moves a range of slots, and waits until the shard serves all of them.</summary>
    public async Task MoveAsync(int first, int last, int shard)
    {
        await Shards[0].ExecuteAsync("SHARD", ["MOVE", $"{first}-{last}", shard]);
        await Wait.UntilAsync(async () => !Enumerable.Range(first, last - first + 1).Except(await SlotsOfAsync(shard)).Any());
    }

    /// <summary>Moves the slot of a key to the shard that does not have it.</summary>
    public async Task MoveAsync(string key) =>
        await MoveAsync(SlotOf(key), SlotOf(key), (await SlotsOfAsync(0)).Contains(SlotOf(key)) ? 1 : 0);

    public async Task<IReadOnlyList<int>> SlotsOfAsync(int shard) =>
        (await TopologyOfAsync(Shards[shard])).Shards.Single(static one => one.Nodes[0].IsSelf).Slots;

    private static async Task<Topology> TopologyOfAsync(KeyValueStore server) =>
        Topology.Parse($"{await server.ExecuteAsync("CLUSTER", ["NODES"])}");
}

/// <summary>These tests run one at a time, so they may flush the stores, change their settings or move slots.</summary>
[CollectionDefinition(nameof(WithSharedStores))]
public sealed class WithSharedStores : ICollectionFixture<SharedStores>;
