using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using AkkaKv.Actors;
using AkkaKv.Hosting.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Hosting;

/// <summary>Embeds an AkkaKv server in an application that uses Akka.Hosting.</summary>
public static class HostingExtensions
{
    /// <summary>The name of the health check.</summary>
    public const string HealthCheck = "akkakv";

    /// <summary>
    /// Runs a replica, a client gateway and the leader singleton in the actor system, and joins the system to the servers' Akka.NET
    /// cluster. The actor system must have the same name on all servers.
    /// </summary>
    /// <remarks>
    /// <c>hocon/akka.conf</c> provides the Akka.NET defaults; the application's own settings override them. The defaults block all remote
    /// messages that the store does not need. An application with remote actors of its own must restore Akka.NET's serializers and turn off
    /// <c>untrusted-mode</c>.
    /// </remarks>
    /// <param name="akka">The builder of the actor system.</param>
    /// <param name="options">The cluster's settings and this server's id.</param>
    /// <param name="onFatal">See <see cref="KeyValueStore(KeyValueStoreOptions, Action{Exception})"/>.</param>
    /// <exception cref="ConfigurationProblemException">The options are invalid.</exception>
    /// <exception cref="IOException">The cluster port cannot be bound.</exception>
    public static AkkaConfigurationBuilder WithKeyValueStore(
        this AkkaConfigurationBuilder akka, KeyValueStoreOptions options, Action<Exception>? onFatal = null) =>
        akka.WithKeyValueStore(new KeyValueStore(options, onFatal));

    /// <summary>
    /// Runs an existing <see cref="KeyValueStore"/> in the actor system. Use this overload if the store must outlive the actor system.
    /// </summary>
    public static AkkaConfigurationBuilder WithKeyValueStore(this AkkaConfigurationBuilder akka, KeyValueStore store)
    {
        store.PortGuard.Enforce();
        ServerActors.RequireClusterPort(store.Options);
        store.Open();
        ReplicaOptions? replica = null;
        akka.AddSetup(new StoreSetup(store));
        if (store.PeerCertificate is { } certificate)
            akka.AddSetup(certificate);
        akka.AddHocon(AkkaConfigFactory.Fixed(store.Options), HoconAddMode.Prepend);
        akka.AddHocon(AkkaConfigFactory.Defaults(store.Options), HoconAddMode.Append);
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
    /// Registers <see cref="IKeyValueStore"/> for dependency injection, and adds the health check <see cref="HealthCheck"/>, which reports
    /// whether this server serves reads and writes.
    /// </summary>
    public static IServiceCollection AddKeyValueStore(this IServiceCollection services)
    {
        services.AddSingleton(StoreOf);
        services.AddSingleton<IKeyValueStore>(provider => provider.GetRequiredService<KeyValueStore>());
        services.AddHealthChecks().AddCheck<StoreHealthCheck>(HealthCheck, tags: ["ready"]);
        return services;
    }

    private static KeyValueStore StoreOf(IServiceProvider provider) =>
        provider.GetRequiredService<ActorSystem>().Settings.Setup.Get<StoreSetup>() is { HasValue: true } setup
            ? setup.Value.Store
            : throw new InvalidOperationException("The actor system has no key-value store. Call WithKeyValueStore in AddAkka.");

    /// <summary>The key of the leader singleton in the actor registry.</summary>
    private sealed class Leader;

    /// <summary>Makes the store available through the actor system's settings.</summary>
    private sealed class StoreSetup(KeyValueStore store) : Setup
    {
        public KeyValueStore Store => store;
    }
}
