using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka;
using Akka.Actor;
using AkkaKv.Client;
using AkkaKv.Hosting;
using StackExchange.Redis;

namespace AkkaKv.Coordination;

/// <summary>What the leases of one actor system have in common: their stores, and the fencing tokens of their actors.</summary>
internal sealed class SystemLeases(ExtendedActorSystem system) : IExtension
{
    private readonly ConcurrentDictionary<Task, bool> _releases = new();

    /// <summary>By lease name, the token of the last acquisition. It outlasts the loss or release of the lease, as an actor may.</summary>
    private readonly ConcurrentDictionary<string, long> _lastTokens = new();

    private readonly ConditionalWeakTable<IActorRef, StrongBox<long>> _actorTokens = [];

    /// <summary>An embedded server stops with the user actors. Shards may stop later, and wait for their release.</summary>
    private readonly Task _userActorsStopped = system.Guardian.WatchAsync();

    public static SystemLeases Get(ActorSystem system) => system.WithExtension<SystemLeases, Provider>();

    /// <inheritdoc cref="ActorSystemStores.For"/>
    public ICommandExecutor StoreFor(string? connectionString, Action<ConfigurationOptions>? configure) => new RetryingStore(
        ActorSystemStores.Get(system).For(connectionString, configure),
        connectionString is null ? _userActorsStopped : system.WhenTerminated);

    /// <summary>Delays a coordinated shutdown until the release has ended, for at most the timeout of its phase.</summary>
    public void OnReleasing(Task release)
    {
        _releases[release] = true;
        release.ContinueWith(ended => _releases.TryRemove(ended, out _), TaskScheduler.Default);
    }

    public void OnAcquired(string leaseName, long token) => _lastTokens[leaseName] = token;

    /// <summary>
    /// Returns the token under which an actor was started. Akka.NET acquires a lease again only after all actors under it have stopped, so
    /// that is the last one. It is remembered for the actor, in case the application acquires the lease itself.
    /// </summary>
    /// <exception cref="InvalidOperationException">No lease protects the actor.</exception>
    public long TokenOf(IActorRef actor) => _actorTokens.GetValue(actor, key => new StrongBox<long>(FindToken(key.Path))).Value;

    /// <summary>A singleton's manager does not await its release. If that is lost, its successor waits until the lease expires.</summary>
    private async Task<Done> AwaitReleasesAsync()
    {
        await Task.WhenAll(_releases.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Done.Instance;
    }

    private long FindToken(ActorPath actor)
    {
        // These are the names that Akka.NET gives to the leases of a singleton manager and of a shard, /system/sharding/type/id.
        for (var holder = actor.Parent; holder is { Elements.Count: > 0 }; holder = holder.Parent)
        {
            if (_lastTokens.TryGetValue($"{system.Name}-singleton-{holder}", out var token)
                || (holder.Elements is ["system", _, var type, var shard]
                    && _lastTokens.TryGetValue($"{system.Name}-shard-{Uri.UnescapeDataString($"{type}-{shard}")}", out token)))
            {
                return token;
            }
        }

        throw new InvalidOperationException(
            $"No AkkaKv lease protects the actor {actor}. It must be a cluster singleton, a shard's entity or a descendant of one, and "
            + "the LeaseImplementation of its ClusterSingletonOptions or ShardOptions must be AkkaKvLeaseOptions.");
    }

    private sealed class Provider : ExtensionIdProvider<SystemLeases>
    {
        public override SystemLeases CreateExtension(ExtendedActorSystem system)
        {
            var leases = new SystemLeases(system);
            CoordinatedShutdown.Get(system).AddTask(
                CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "akkakv-release-leases", leases.AwaitReleasesAsync);
            return leases;
        }
    }
}
