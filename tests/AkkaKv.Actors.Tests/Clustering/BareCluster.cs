using System.Collections.Immutable;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;
using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Clustering;

/// <summary>Akka.NET cluster members in this process, with loopback remoting and the shipped configuration, but without replicas.</summary>
internal sealed class BareCluster : IAsyncDisposable
{
    private const string SystemName = "AkkaKv";

    private readonly List<ActorSystem> _systems = [];

    /// <param name="count">The number of configured members. Each is started by its index.</param>
    public BareCluster(int count) =>
        Addresses = [.. FreePorts.Take(count).Select(port => new Address("akka.tcp", SystemName, "127.0.0.1", port))];

    public ImmutableArray<Address> Addresses { get; }

    /// <summary>Starts a member that has all others as its seed nodes.</summary>
    public ActorSystem StartSeeded(int number) => Create(number, $$"""
        akka.cluster.seed-nodes = [{{string.Join(", ", Addresses.Select(address => $"\"{address}\""))}}]
        akka.cluster.min-nr-of-members = {{(Addresses.Length / 2) + 1}}
        """);

    /// <summary>Waits until every given system sees exactly these systems as Up.</summary>
    public static Task AllUpAsync(params ActorSystem[] systems) => Wait.UntilAsync(
        () => systems.All(system => ClusterTimings.HasFormed(system, systems.Length)), $"{systems.Length} members are up");

    /// <summary>Returns the status of an initialized replica that knows no leader.</summary>
    public static ReplicaStatus StatusOf(byte ordinal) => new ReplicaView(new ReplicaId(ordinal)).Status with { Mode = StoreMode.Voter };

    /// <summary>Returns the status of a ready replica whose leader reports the given conditions.</summary>
    public static ReplicaStatus Ready(params PeerCondition[] peers) => StatusOf(0) with
    {
        Ready = true,
        Peers = [.. peers.Select((condition, ordinal) =>
            default(PeerStatus) with { Id = new ReplicaId((byte)ordinal), Condition = condition })],
    };

    public static MembershipSetup SetupOf(ActorSystem system) => system.Settings.Setup.Get<MembershipSetup>().Value;

    /// <summary>Starts an actor system that has not joined a cluster. The test supplies the status of its replica.</summary>
    public ActorSystem Start(byte ordinal, Func<ReplicaStatus?>? readStatus = null, string hocon = "") =>
        Create(ordinal, hocon, new MembershipSetup
        {
            Peers = LoopbackPeers.Of(Addresses.Length, server => Addresses[server].Port!.Value),
            Self = new ReplicaId(ordinal),
            DownAfter = TimeSpan.FromSeconds(1),
            ReadStatus = readStatus ?? (() => null),
        });

    /// <summary>Forms a cluster of the given systems.</summary>
    public static async Task JoinAsync(params ActorSystem[] systems)
    {
        foreach (var system in systems)
            await Cluster.Get(system).JoinAsync(Cluster.Get(systems[0]).SelfAddress).WaitAsync(Wait.Timeout);
        await AllUpAsync(systems);
    }

    public async ValueTask DisposeAsync()
    {
        // Downing skips the leave, which no member would remain to confirm.
        foreach (var cluster in _systems.Where(system => !system.WhenTerminated.IsCompleted).Select(Cluster.Get))
            cluster.Down(cluster.SelfAddress);
        await Task.WhenAll(_systems.Select(system => system.Terminate())).WaitAsync(Wait.Timeout);
    }

    private ActorSystem Create(int number, string hocon, params Setup[] setups)
    {
        var config = ConfigurationFactory.ParseString($$"""
            {{TestLogger.HoconFor($"member-{number}")}}
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{Addresses[number].Port}} }
            {{ClusterTimings.Hocon}}
            {{hocon}}
            """);
        var bootstrap = BootstrapSetup.Create().WithConfig(config.WithFallback(InProcessCluster.ShippedConfig));
        _systems.Add(ActorSystem.Create(SystemName, ActorSystemSetup.Create([bootstrap, .. setups])));
        return _systems[^1];
    }
}
