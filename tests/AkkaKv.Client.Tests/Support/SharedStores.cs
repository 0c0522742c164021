using System.Text;
using AkkaKv.Hosting;
using AkkaKv.Resp;

namespace AkkaKv.Client.Tests;

/// <summary>A store of one server, and a deployment of two shards with one server each.</summary>
public sealed class SharedStores : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private KeyValueStore[] _servers = [];
    private TestNode[] _nodes = [];

    public KeyValueStore Single => _servers[0];

    public KeyValueStore[] Shards => _servers[1..];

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
        // The lease is long enough to survive the pauses of a loaded machine.
        _servers =
        [
            .. Enumerable.Range(0, 3).Select(number => new KeyValueStore(TestNode.StorageOptions(_folder.At($"{number}"), count: 1)[0] with
            {
                Lease = TimeSpan.FromSeconds(10), RequestTimeout = Wait.Timeout, ClientThreads = 1,
            })),
        ];
        _nodes = await Task.WhenAll(_servers.Select(server => TestNode.StartAsync(akka => akka.WithKeyValueStore(server))));
        var listings = await Task.WhenAll(_servers.Select(ListingOfAsync));
        await Shards[0].ExecuteAsync("SHARD", ["CREATE", listings[1]]);
        var added = (await Shards[0].ExecuteAsync("SHARD", ["ADD", listings[2]])).AsList();
        await Shards[1].ExecuteAsync("SHARD", ["JOIN", added[0].AsInt64(), added[1].AsBytes()!]);
        await Wait.UntilAsync(async () => (await TopologyOfAsync(Shards[0])).Shards.Count == 2);
        await MoveAsync(HashSlot.Count / 2, HashSlot.Count - 1, shard: 1);
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        await Task.WhenAll(_servers.Select(server => server.WhenClosed));
    }

    public void Dispose() => _folder.Dispose();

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

    /// <summary>The listing and the newer commands follow the entry that makes the server ready.</summary>
    private static async Task<byte[]> ListingOfAsync(KeyValueStore server)
    {
        byte[]? listing = null;
        await Wait.UntilAsync(async () => (listing = (await server.ExecuteAsync("SHARD", ["STATE"])).AsList()[1].AsBytes()) is not null
            && server.View.State.Level == Core.FeatureLevel.Current);
        return listing!;
    }
}

/// <summary>These tests run one at a time, so they may flush the stores, change their settings or move slots.</summary>
[CollectionDefinition(nameof(WithSharedStores))]
public sealed class WithSharedStores : ICollectionFixture<SharedStores>;
