using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Membership;

/// <summary>Three servers' actor systems with the shipped configuration. They have no stores; the test supplies each status.</summary>
internal sealed class MembershipCluster : IAsyncDisposable
{
    private readonly List<ActorSystem> _systems = [];

    public ImmutableArray<Address> Addresses { get; } =
        [.. FreePorts.Take(3).Select(port => new Address("akka.tcp", "AkkaKv", "127.0.0.1", port))];

    /// <summary>Returns the status of an initialized replica that knows no leader.</summary>
    public static ReplicaStatus StatusOf(byte slot) => new ReplicaView(new ReplicaId(slot)).Status with { Mode = StoreMode.Voter };

    /// <summary>Returns the status of a ready replica whose leader reports the given conditions.</summary>
    public static ReplicaStatus Ready(params PeerCondition[] peers) => StatusOf(0) with
    {
        Ready = true,
        Peers = [.. peers.Select((condition, slot) => default(PeerStatus) with { Id = new ReplicaId((byte)slot), Condition = condition })],
    };

    public static MembershipSetup SetupOf(ActorSystem system) => system.Settings.Setup.Get<MembershipSetup>().Value;

    /// <summary>Starts an actor system that has not joined a cluster.</summary>
    public ActorSystem Start(byte slot, Func<ReplicaStatus?>? readStatus = null, string hocon = "")
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka.loggers = []
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{Addresses[slot].Port}} }
            {{hocon}}
            """);
        var system = ActorSystem.Create("AkkaKv", BootstrapSetup.Create().WithConfig(config.WithFallback(InProcessCluster.ShippedConfig))
            .And(new MembershipSetup
            {
                Peers = LoopbackPeers.Of(Addresses.Length, server => Addresses[server].Port!.Value),
                Self = new ReplicaId(slot),
                DownAfter = TimeSpan.FromSeconds(1),
                ReadStatus = readStatus ?? (() => null),
            }));
        _systems.Add(system);
        return system;
    }

    /// <summary>Forms a cluster of the given systems.</summary>
    public static async Task JoinAsync(params ActorSystem[] systems)
    {
        foreach (var system in systems)
            await Cluster.Get(system).JoinAsync(Cluster.Get(systems[0]).SelfAddress).WaitAsync(InProcessCluster.Timeout);
        await BareCluster.AllUpAsync(systems);
    }

    public async ValueTask DisposeAsync()
    {
        // Downing skips the leave, which no member would remain to confirm.
        foreach (var cluster in _systems.Where(system => !system.WhenTerminated.IsCompleted).Select(Cluster.Get))
            cluster.Down(cluster.SelfAddress);
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
    }
}
