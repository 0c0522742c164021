using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Sentinel;

namespace AkkaKv.Gateway.Cluster;

/// <summary>The servers of this server's own cluster and their roles, as clients are told. Callable from any thread.</summary>
internal sealed class ServerTopology(GatewaySettings settings, IReplicaView view)
{
    private readonly ListingObserver _listings = new();

    /// <summary>True if the server speaks the Redis Cluster protocol. A shard does so whatever its setting.</summary>
    public bool IsClusterMode => settings.RedisCluster || view.State.Shard is not null;

    /// <inheritdoc cref="GatewaySettings.Servers"/>
    public ImmutableArray<ServerListing> Servers => settings.Servers();

    /// <summary>
    /// The listing of the cluster, without a version; null while it is unknown. Each read takes a lock and allocates, so it does not belong
    /// on the path of a data command.
    /// </summary>
    public ShardListing? OwnListing => _listings.Observe(view.Status with { Primary = null }, Servers, settings.Now);

    /// <summary>The id of this server; 0 if it is not among the current servers.</summary>
    public int OwnServerId => Find(view.Status.Id)?.Id ?? 0;

    /// <summary>The status from which the primary is derived. In cluster mode it is the leader, as in <see cref="OwnListing"/>.</summary>
    public ReplicaStatus RoutingStatus => IsClusterMode ? view.Status with { Primary = null } : view.Status;

    /// <summary>True if this server is ready, and is the one to which Sentinel and proxies send all clients.</summary>
    public bool IsPrimary => RoutingStatus is var status && SentinelPolicy.PrimaryOf(status, Servers) == status.Id;

    /// <summary>The client endpoint of the leader's server; null while no leader is known.</summary>
    public string? LeaderEndpoint => Find(view.Status.Leader)?.ClientEndpoint;

    /// <summary>Returns the server of a replica; null if it is not among the current servers.</summary>
    public ServerListing? Find(ReplicaId? replica) => Servers.FirstOrDefault(server => server.Ordinal == replica);
}
