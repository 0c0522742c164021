using Akka.Actor;
using Akka.Cluster;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Membership;

/// <summary>Three servers' actor systems with the shipped configuration. They have no replicas; the test supplies each status.</summary>
internal sealed class MembershipCluster() : BareCluster(3)
{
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

    /// <summary>Starts an actor system that has not joined a cluster.</summary>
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

    public override ValueTask DisposeAsync()
    {
        // Downing skips the leave, which no member would remain to confirm.
        foreach (var cluster in Systems.Where(system => !system.WhenTerminated.IsCompleted).Select(Cluster.Get))
            cluster.Down(cluster.SelfAddress);
        return base.DisposeAsync();
    }
}
