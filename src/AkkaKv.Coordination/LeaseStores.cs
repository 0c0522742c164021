using Akka.Actor;
using AkkaKv.Hosting;
using StackExchange.Redis;

namespace AkkaKv.Coordination;

/// <summary>The stores of one actor system's leases. Sharding has a lease for each shard, and all of them share the connections.</summary>
internal sealed class LeaseStores(ExtendedActorSystem system) : IExtension
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, RemoteServers> _clusters = [];

    /// <summary>An embedded server stops with the user actors. Shards may stop later, and wait for their release.</summary>
    private readonly Task _userActorsStopped = system.Guardian.WatchAsync();

    public static LeaseStores Get(ActorSystem system) => system.WithExtension<LeaseStores, LeaseStoresProvider>();

    /// <param name="connectionString">The servers of a separate cluster; null for the embedded server.</param>
    /// <exception cref="InvalidOperationException">The actor system has no embedded server.</exception>
    public ICommandExecutor For(string? connectionString, Action<ConfigurationOptions>? configure)
    {
        if (connectionString is null)
            return new RetryingStore(system.GetKeyValueStore(), _userActorsStopped);
        lock (_lock)
        {
            if (!_clusters.TryGetValue(connectionString, out var servers))
            {
                _clusters[connectionString] = servers = new RemoteServers(connectionString, configure);
                _ = servers.CloseAfterAsync(system.WhenTerminated);
            }

            return new RetryingStore(new RemoteStore(servers), system.WhenTerminated);
        }
    }

    private sealed class LeaseStoresProvider : ExtensionIdProvider<LeaseStores>
    {
        public override LeaseStores CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
