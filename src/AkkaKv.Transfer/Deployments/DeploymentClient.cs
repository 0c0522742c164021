using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;

namespace AkkaKv.Transfer;

/// <summary>Queries all shards of a deployment, and follows the changes of their servers. Not thread-safe.</summary>
/// <param name="map">A map that has a directory.</param>
internal sealed class DeploymentClient(DeploymentMap map) : IDisposable
{
    private readonly Dictionary<int, ShardClient> _clients = [];
    private ShardDirectory _directory = map.Directory!;

    /// <summary>Queries the shards in parallel, and then those that their directories add. A shard that is down causes no error.</summary>
    public async Task<DeploymentView> ReadAsync()
    {
        var views = new Dictionary<int, ShardView>();
        while (_directory.Members.Except(views.Keys).ToList() is { Count: > 0 } unread)
        {
            foreach (var view in await Task.WhenAll(unread.Select(ReadAsync)).ConfigureAwait(false))
            {
                views[view.Id] = view;
                if (view.Report?.State is { } state)
                    Learn(state.Directory);
            }
        }

        return new(_directory, [.. _directory.Members.Select(id => views[id])]);
    }

    /// <summary>Makes all later views include a directory, even if they come from servers that lag behind it.</summary>
    public void Learn(ShardDirectory other) => _directory = _directory.Merge(other);

    /// <summary>Returns the client of a shard in the directory. This object disposes it.</summary>
    public ShardClient ClientOf(int shard)
    {
        var listing = _directory.Shards[shard];
        if (!_clients.TryGetValue(shard, out var client))
        {
            var servers = map.Shards.FirstOrDefault(mapped => mapped.Id == shard)?.Servers
                ?? [DeploymentMap.AddressOf(listing.Primary, map.Shards[0].Servers[0])];
            _clients[shard] = client = new ShardClient(servers) { IsExpected = report => IsFrom(shard, report) };
        }

        client.Learn(listing);
        return client;
    }

    public void Dispose()
    {
        foreach (var client in _clients.Values)
            client.Dispose();
    }

    /// <summary>A server has no shard state while it loads its data, and until its store has joined.</summary>
    private bool IsFrom(int shard, ShardReport report) => report.State is { } state
        ? state.Id == shard && state.Directory.Deployment == _directory.Deployment
        : !report.IsReady || report.Listing?.Cluster == _directory.Shards[shard].Cluster;

    private Task<ShardView> ReadAsync(int shard)
    {
        var client = ClientOf(shard);
        return Task.Factory.StartNew(Read, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        ShardView Read()
        {
            try
            {
                return new(shard, client.Read()) { Refusal = client.Refusal };
            }
            catch (IOException failure)
            {
                return new(shard, null, failure.Message) { Refusal = client.Refusal };
            }
        }
    }
}
