using Akka.Actor;
using Akka.Actor.Setup;
using Akka.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Hosting;

/// <summary>Makes the store available through the actor system's settings.</summary>
/// <param name="start">Starts the server's actors.</param>
internal sealed class StoreSetup(KeyValueStore store, Func<ActorSystem, ServerActors> start) : Setup
{
    public KeyValueStore Store => store;

    public Func<ActorSystem, ServerActors> Start => start;
}

/// <summary>
/// Starts the server once: in its turn among the application's <c>WithActors</c> steps, or earlier if a call needs it. Akka.Hosting runs
/// those steps in order, so an earlier one that awaits the store would otherwise wait in vain.
/// </summary>
internal sealed class StoreExtension : IExtension, IEmbeddedStoreSource
{
    private readonly Lazy<ServerActors> _actors;

    private StoreExtension(ExtendedActorSystem system)
    {
        var setup = system.Settings.Setup.Get<StoreSetup>().Value;
        Store = setup.Store;
        _actors = new(() => setup.Start(system));
        var host = DependencyResolver.For(system).Resolver.GetService<IHostApplicationLifetime>();
        setup.Store.Startup.OnSystemCreated(() => Start(), host?.ApplicationStopping ?? default);
    }

    public IKeyValueStore Store { get; }

    public ServerActors Start() => _actors.Value;

    /// <summary>Listed in <c>akka.extensions</c>, from which the actor system and AkkaKv.Client create the extension.</summary>
    internal sealed class Provider : ExtensionIdProvider<StoreExtension>
    {
        public override StoreExtension CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
