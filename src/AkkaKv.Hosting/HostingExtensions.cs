using Akka.Actor;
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
    /// Runs a replica, a client gateway and the leader singleton in the actor system, which must have the same name on all servers. The
    /// order of this and other builder calls does not matter.
    /// </summary>
    /// <remarks>
    /// If the application forms a cluster itself (see <see cref="KeyValueStoreOptions.UseApplicationCluster"/>), the store adds the role
    /// <c>akkakv</c>, a dispatcher and its actors, and changes nothing else. Otherwise the servers form a cluster on their cluster ports,
    /// with the defaults of <c>hocon/akka.conf</c>. Those block all remote messages that the store does not need.
    /// </remarks>
    /// <param name="akka">The builder of the actor system.</param>
    /// <param name="options">The cluster's settings and this server's id.</param>
    /// <param name="onFatal">See <see cref="KeyValueStore(KeyValueStoreOptions, Action{Exception})"/>.</param>
    /// <exception cref="ConfigurationProblemException">The options are invalid.</exception>
    public static AkkaConfigurationBuilder WithKeyValueStore(
        this AkkaConfigurationBuilder akka, KeyValueStoreOptions options, Action<Exception>? onFatal = null) =>
        akka.WithKeyValueStore(new KeyValueStore(options, onFatal));

    /// <summary>
    /// Runs an existing <see cref="KeyValueStore"/> in the actor system. Use this overload if the store must outlive the actor system.
    /// </summary>
    public static AkkaConfigurationBuilder WithKeyValueStore(this AkkaConfigurationBuilder akka, KeyValueStore store)
    {
        store.PortGuard.Enforce();
        store.Startup.OnConfigured();
        var isGuest = false;
        akka.AddSetup(new StoreSetup(store, Start));
        akka.AddSetup(ClusterActors.MembershipOf(store));
        if (store.PeerCertificate is { } certificate)
            akka.AddSetup(certificate);
        DeferredConfig.Install(akka, application =>
        {
            isGuest = ApplicationCluster.Exists(application, store.Options);
            if (isGuest)
                ApplicationCluster.RequireMatchingTransport(application, store.Options);
            else
                ClusterActors.RequireClusterPort(store.Options);
            store.Open();
            return isGuest
                ? AkkaConfigFactory.ForApplicationCluster(store.Options, application, store.MayLead)
                : AkkaConfigFactory.ForOwnCluster(store.Options, StoredDataSerializer.AddTo(application, store.Options), store.MayLead);
        });
        return akka
            .WithExtension<StoreExtension.Provider>()
            .WithActors((system, _) => system.WithExtension<StoreExtension, StoreExtension.Provider>().Start().RequireGatewayAsync());

        ServerActors Start(ActorSystem system)
        {
            var actors = ServerActors.Start(store, system);
            if (isGuest)
                SingletonPlacement.InApplicationCluster.Start(system, actors.Leader, store.Options.Servers.Length);
            else
                ClusterActors.StartInOwnCluster(system, actors.Leader);
            return actors;
        }
    }

    /// <summary>
    /// Registers <see cref="IKeyValueStore"/> for dependency injection, and adds the health check <see cref="HealthCheck"/>, which reports
    /// whether this server serves reads and writes.
    /// </summary>
    public static IServiceCollection AddKeyValueStore(this IServiceCollection services)
    {
        services.AddSingleton(provider => provider.GetRequiredService<ActorSystem>().GetKeyValueStore());
        services.AddSingleton<IKeyValueStore>(provider => provider.GetRequiredService<KeyValueStore>());
        services.AddHealthChecks().AddCheck<StoreHealthCheck>(HealthCheck, tags: ["ready"]);
        return services;
    }

    /// <summary>Returns the server that runs in an actor system.</summary>
    /// <exception cref="InvalidOperationException">The actor system has none.</exception>
    public static KeyValueStore GetKeyValueStore(this ActorSystem system) =>
        system.Settings.Setup.Get<StoreSetup>() is { HasValue: true } setup
            ? setup.Value.Store
            : throw new InvalidOperationException("The actor system has no key-value store. Call WithKeyValueStore in AddAkka.");
}
