using System.Collections.Immutable;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;

namespace AkkaKv.Actors.Tests.Clustering;

/// <summary>Akka.NET cluster members in this process, with loopback remoting and the shipped configuration, but without replicas.</summary>
internal class BareCluster : IAsyncDisposable
{
    private const string SystemName = "AkkaKv";

    /// <param name="count">The number of configured members. Each is started by its index.</param>
    public BareCluster(int count) =>
        Addresses = [.. FreePorts.Take(count).Select(port => new Address("akka.tcp", SystemName, "127.0.0.1", port))];

    public ImmutableArray<Address> Addresses { get; }

    protected List<ActorSystem> Systems { get; } = [];

    /// <summary>Starts a member that has all others as its seed nodes.</summary>
    public ActorSystem StartSeeded(int number) => Create(number, $$"""
        akka.loglevel = WARNING
        akka.cluster.seed-nodes = [{{string.Join(", ", Addresses.Select(address => $"\"{address}\""))}}]
        akka.cluster.min-nr-of-members = {{(Addresses.Length / 2) + 1}}
        """);

    /// <summary>Waits until every given system sees exactly these systems as Up.</summary>
    public static Task AllUpAsync(params ActorSystem[] systems) => Wait.UntilAsync(
        () => systems.All(system => Cluster.Get(system).State.Members is var members
            && members.Count == systems.Length && members.All(member => member.Status == MemberStatus.Up)),
        $"{systems.Length} members are up");

    public virtual async ValueTask DisposeAsync() => await Task.WhenAll(Systems.Select(system => system.Terminate()));

    protected ActorSystem Create(int number, string hocon, params Setup[] setups)
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka.loggers = []
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{Addresses[number].Port}} }
            {{hocon}}
            """);
        var bootstrap = BootstrapSetup.Create().WithConfig(config.WithFallback(InProcessCluster.ShippedConfig));
        Systems.Add(ActorSystem.Create(SystemName, ActorSystemSetup.Create([bootstrap, .. setups])));
        return Systems[^1];
    }
}
