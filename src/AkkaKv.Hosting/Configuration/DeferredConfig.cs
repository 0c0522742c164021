using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Hosting;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// A configuration that is computed when the actor system first reads it, which is after the application's last builder call. Akka.Hosting
/// has no callback for that point, and a later <c>WithClustering</c> would otherwise replace the store's role or add unnoticed seed nodes.
/// </summary>
internal sealed class DeferredConfig(Func<Config> create) : Config
{
    private readonly Lazy<Config> _config = new(create);

    /// <inheritdoc/>
    public override bool IsEmpty => _config.Value.IsEmpty;

    /// <inheritdoc/>
    public override HoconValue Root => _config.Value.Root;

    /// <summary>Makes the actor system start with a function of the builder's final configuration.</summary>
    public static void Install(AkkaConfigurationBuilder akka, Func<Config, Config> complete)
    {
        // AddSetup would merge a BootstrapSetup immediately. One in this set replaces the builder's own, including its choice of provider.
        akka.Setups.Add(BootstrapSetup.Create().WithConfig(new DeferredConfig(() => complete(ConfigOf(akka)))));
    }

    /// <inheritdoc/>
    public override Config WithFallback(Config fallback) => _config.Value.WithFallback(fallback);

    private static Config ConfigOf(AkkaConfigurationBuilder akka)
    {
        var config = akka.Configuration.GetOrElse(Empty);
        return akka.ActorRefProvider is { HasValue: true } provider
            ? ConfigurationFactory.ParseString($"akka.actor.provider = \"{NameOf(provider.Value)}\"").WithFallback(config)
            : config;
    }

    /// <summary>The store needs the cluster provider or a custom one, whose class only <see cref="Settings"/> exposes.</summary>
    private static string NameOf(ProviderSelection provider) => provider is ProviderSelection.Custom
        ? new Settings(null, Empty, ActorSystemSetup.Create(BootstrapSetup.Create().WithActorRefProvider(provider))).ProviderClass
        : "cluster";
}
