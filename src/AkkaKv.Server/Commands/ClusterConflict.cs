using AkkaKv.Gateway.Health;

namespace AkkaKv.Server.Commands;

/// <summary>What a server says about the store that it belongs to.</summary>
/// <param name="Address">The client address at which it answered.</param>
/// <param name="Cluster">Its cluster id; empty if it has no data yet, or runs a release that does not report the id.</param>
/// <param name="IsReady">Whether it serves clients.</param>
internal sealed record ClusterSighting(string Address, string Cluster, bool IsReady)
{
    /// <summary>The id of its deployment and its shard; null if its store is not a shard, or if it does not know yet.</summary>
    public (string Deployment, long Id)? Shard { get; init; }

    /// <summary>False if a null <see cref="Shard"/> proves nothing, because the server may not have applied its store's joining.</summary>
    public bool KnowsShard { get; init; } = true;

    /// <summary>The client addresses of its cluster's members.</summary>
    public IReadOnlyList<string> Members { get; init; } = [];
}

/// <summary>Finds servers that should form one cluster or one deployment, but belong to different stores.</summary>
internal static class ClusterConflict
{
    private const string Advice =
        "Each cluster has data of its own, and writes to one do not reach the other. Decide which cluster to keep. Stop the servers of the "
        + "other, save what you need with `akkakv backup FILE --data DIR`, move their data directories aside, and start them with --join. "
        + "If a shard has lost all its data, put the new cluster in its place with `akkakv shard replace`. "
        + "If the clusters are meant to be separate, query them separately, and remove each one's addresses from the other.";

    /// <summary>Returns a condition that names the servers of each cluster; null if there is no conflict.</summary>
    public static ClusterCondition? Find(IEnumerable<ClusterSighting> servers)
    {
        var stores = servers.Where(static server => server.Cluster.Length > 0).DistinctBy(static server => server.Address)
            .GroupBy(static server => server.Cluster).Select(static store => store.ToList()).ToList();

        // Stores that contend for a shard or an address are named without the other shards of their deployment.
        var involved = stores.FindAll(store => stores.Exists(other => other != store && (Claims(store, other) || Claims(other, store))));
        if (involved.Count == 0 && stores.Count > 1 && !MayBeShardsOfOneDeployment(stores))
            involved = stores;
        return involved.Count == 0 ? null : new ClusterCondition(
            ConditionKind.DifferentClusters,
            $"The servers belong to {involved.Count} different clusters: {string.Join("; ", involved.Select(Describe))}", Advice);
    }

    private static bool Claims(List<ClusterSighting> store, List<ClusterSighting> other) =>
        (ShardOf(store) is { } shard && shard == ShardOf(other))
        || store.Exists(server => other.Exists(claimed => server.Members.Contains(claimed.Address)));

    private static bool MayBeShardsOfOneDeployment(List<List<ClusterSighting>> stores) => stores
        .Where(static store => store.Exists(static server => server.KnowsShard || server.Shard is not null))
        .Select(static store => ShardOf(store)?.Deployment).Distinct().ToList() is [] or [not null];

    /// <summary>A server that is still loading its data does not know its shard.</summary>
    private static (string Deployment, long Id)? ShardOf(List<ClusterSighting> store) =>
        store.Select(static server => server.Shard).FirstOrDefault(static shard => shard is not null);

    private static string Describe(List<ClusterSighting> store) =>
        $"{string.Join(", ", store.Select(static server => server.Address))} in cluster {store[0].Cluster} ("
        + (ShardOf(store) is { } shard ? $"shard {shard.Id}, " : "")
        + (store.Exists(static server => server.IsReady) ? "serving)" : "not serving)");
}
