using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;

namespace AkkaKv.Actors.Tests.Clustering;

/// <summary>Akka.NET cluster members in this process, with loopback remoting and the shipped configuration, but without stores.</summary>
internal sealed class BareCluster : IAsyncDisposable
{
    private const string SystemName = "AkkaKv";

    private readonly ImmutableArray<Address> _addresses;
    private readonly List<ActorSystem> _systems = [];

    /// <param name="count">The number of configured members. Each is started by its index.</param>
    public BareCluster(int count) =>
        _addresses = [.. FreePorts.Take(count).Select(port => new Address("akka.tcp", SystemName, "127.0.0.1", port))];

    public ActorSystem Start(int number)
    {
        var seeds = string.Join(", ", _addresses.Select(address => $"\"{address}\""));
        var system = ActorSystem.Create(SystemName, ConfigurationFactory.ParseString(
            $$"""
            akka.loglevel = WARNING
            akka.loggers = []
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{_addresses[number].Port}} }
            akka.cluster { seed-nodes = [{{seeds}}], min-nr-of-members = {{(_addresses.Length / 2) + 1}} }
            """)
            .WithFallback(ConfigurationFactory.ParseString(
                File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "hocon", "akka.conf")))));
        _systems.Add(system);
        return system;
    }

    /// <summary>Waits until every given system sees exactly these systems as Up.</summary>
    public static Task AllUpAsync(params ActorSystem[] systems) => AkkaKv.Actors.Tests.Clustering.InProcessCluster.Eventually(
        () => systems.All(system => Cluster.Get(system).State.Members is var members
            && members.Count == systems.Length && members.All(member => member.Status == MemberStatus.Up)),
        $"{systems.Length} members are up");

    public async ValueTask DisposeAsync() => await Task.WhenAll(_systems.Select(system => system.Terminate()));
}
