using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using AkkaKv.Actors;
using AkkaKv.Hosting.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Hosting;

/// <summary>Puts a server of the store into an application that Akka.Hosting runs.</summary>
public static class HostingExtensions
{
    /// <summary>The name of the health check.</summary>
    public const string HealthCheck = "akkakv";

    /// <summary>
    /// Runs a replica, a gateway for clients and, where it falls to this server, the leader in the actor system, which has the same name on
    /// all servers and becomes a member of their cluster.
    /// </summary>
    /// <remarks>
    /// <c>hocon/akka.conf</c> says how the engine is set up; what the application sets itself wins. Between servers nothing crosses the
    /// wire that the store does not need, unless the application puts back Akka's serializers and its trust in other servers.
    /// </remarks>
    /// <param name="akka">The actor system.</param>
    /// <param name="options">Which server this is, and of which store.</param>
    /// <param name="onFatal">See <see cref="KeyValueStore(KeyValueStoreOptions, Action{Exception})"/>.</param>
    /// <exception cref="ConfigurationProblemException">The options cannot be used.</exception>
    /// <exception cref="IOException">A port is taken.</exception>
    public static AkkaConfigurationBuilder WithKeyValueStore(
        this AkkaConfigurationBuilder akka, KeyValueStoreOptions options, Action<Exception>? onFatal = null) =>
        akka.WithKeyValueStore(new KeyValueStore(options, onFatal));

    /// <summary>The same, for whoever wants to keep the store when the actor system has ended.</summary>
    public static AkkaConfigurationBuilder WithKeyValueStore(this AkkaConfigurationBuilder akka, KeyValueStore store)
    {
        store.PortGuard.Enforce();
        ServerActors.RequireClusterPort(store.Options);
        store.Open();
        ReplicaOptions? replica = null;
        akka.AddSetup(new StoreSetup(store));
        if (store.PeerCertificate is { } certificate)
            akka.AddSetup(certificate);
        akka.AddHocon(EngineConfig.Fixed(store.Options), HoconAddMode.Prepend);
        akka.AddHocon(EngineConfig.Defaults(store.Options), HoconAddMode.Append);
        akka.WithActors((system, registry) =>
        {
            replica = ServerActors.OptionsFor(store, system);
            ServerActors.Start(store, replica, system, registry);
        });
        akka.WithSingleton<Leader>(
            ActorPaths.LeaderName,
            (_, _, _) => LeaderActor.Props(replica!),
            new ClusterSingletonOptions { TerminationMessage = LeaderActor.StandDown.Instance },
            createProxyToo: false);
        return akka.AddStartup((system, registry) => ServerActors.RequireGatewayAsync(store, system, registry));
    }

    /// <summary>
    /// Lets parts of the application ask for <see cref="IKeyValueStore"/>, and adds the health check <see cref="HealthCheck"/>, which says
    /// whether this server reads and writes.
    /// </summary>
    public static IServiceCollection AddKeyValueStore(this IServiceCollection services)
    {
        services.AddSingleton(StoreOf);
        services.AddSingleton<IKeyValueStore>(provider => provider.GetRequiredService<KeyValueStore>());
        services.AddHealthChecks().AddCheck<HealthOfStore>(HealthCheck, tags: ["ready"]);
        return services;
    }

    private static KeyValueStore StoreOf(IServiceProvider provider) =>
        provider.GetRequiredService<ActorSystem>().Settings.Setup.Get<StoreSetup>() is { HasValue: true } setup
            ? setup.Value.Store
            : throw new InvalidOperationException("The actor system has no key-value store: WithKeyValueStore is missing.");

    /// <summary>The leader's singleton in the registry of actors.</summary>
    private sealed class Leader;

    /// <summary>Takes the store to whoever knows the actor system.</summary>
    private sealed class StoreSetup(KeyValueStore store) : Setup
    {
        public KeyValueStore Store => store;
    }
}
