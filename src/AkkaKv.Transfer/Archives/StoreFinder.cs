using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>The store that serves as a shard, or a store without shards.</summary>
internal sealed record ListedStore(MappedShard Shard, ClusterId Cluster);

/// <summary>
/// Finds out which stores make up a deployment at present. No single answer tells that, because a server can be behind, and a store can
/// miss that it was replaced. So all shards are asked in turn, and their directories are merged (rule S2). Unlike
/// <see cref="DeploymentClient"/>, it also follows a store that founds or joins a deployment, and a shard that changes its store.
/// </summary>
internal sealed class StoreFinder(ImmutableArray<ServerAddress> named)
{
    private DeploymentMap? _map;
    private List<ListedStore> _stores = [];
    private int _turn;

    /// <summary>Returns the stores that the named servers know of.</summary>
    /// <exception cref="IOException">No server is reachable, or the user lacks the permission to list the stores.</exception>
    public List<ListedStore> Begin()
    {
        var map = DeploymentDiscovery.DiscoverReachable(named);
        if (map.Directory is not null)
            return Adopt(map);
        if (map.Shards is not [var only])
            throw new IOException("Archiving several shards needs permission for SHARD STATE.");
        using var tail = new LogTail(only.Servers);
        return _stores = [new(only, tail.ReadEnd().Cluster)];
    }

    /// <summary>Asks the next shard, and returns the stores in the order of their ids.</summary>
    /// <param name="shards">The servers of each store.</param>
    public List<ListedStore> Update(IReadOnlyList<IEnumerable<ServerAddress>> shards)
    {
        _turn = (_turn + 1) % shards.Count;
        var answer = DeploymentDiscovery.Discover([.. shards[_turn].Union(named)]);
        if (answer.Directory is not { } directory)
            return _stores;
        if (directory.Deployment == _map?.Directory!.Deployment)
            return Adopt(_map.Merge(answer));

        // Shard 0 is never removed, so the deployment is that of the first store. Any other store may report one that has ended.
        var first = _stores[0].Cluster;
        return answer.Reporter == first && directory.Members.Any(id => directory.Shards[id].Cluster == first) ? Adopt(answer) : _stores;
    }

    private List<ListedStore> Adopt(DeploymentMap map)
    {
        _map = map;
        return _stores = [.. map.Shards.Select(shard => new ListedStore(shard, map.Directory!.Shards[shard.Id].Cluster))];
    }
}
