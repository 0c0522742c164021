using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Coordination;
using AkkaKv.Coordination;

namespace AkkaKv.Client.Tests;

/// <summary>The starts and stops of the actors that leases protect, on all nodes, in the order in which they happened.</summary>
internal sealed class HolderHistory
{
    private readonly ConcurrentQueue<HolderEvent> _events = new();

    /// <summary>Returns the props of an actor that records its lifetime, and replies to any message with its node.</summary>
    /// <param name="leaseName">Returns the name of the lease that protects the actor, given its parent.</param>
    public Props HolderProps(int node, Func<ActorPath, string> leaseName) => Props.Create(() => new HolderActor(this, node, leaseName));

    /// <summary>Returns the nodes on which the actors of the matching leases have started.</summary>
    public int[] NodesOf(string leasePart) =>
        [.. _events.Where(one => one.IsStart && one.Lease.Contains(leasePart, StringComparison.Ordinal)).Select(one => one.Node)];

    /// <summary>Asserts that each actor started after its predecessor had stopped, with the lease and a greater fencing token.</summary>
    public void AssertExclusive()
    {
        foreach (var lease in _events.GroupBy(one => one.Lease))
        {
            Assert.All(lease, (one, i) => Assert.True(one.IsStart == (i % 2 == 0), $"Holders overlap: {string.Join(", ", lease)}"));
            var tokens = lease.Where(one => one.IsStart).Select(one => Assert.NotNull(one.Token)).ToList();
            Assert.Equal(tokens.Distinct().Order(), tokens);
            Assert.All(lease, (one, i) => Assert.Equal(tokens[i / 2], one.OwnToken));
        }
    }

    /// <param name="Token">The token of the lease, at a start.</param>
    /// <param name="OwnToken">The token that the actor gets from its context.</param>
    private sealed record HolderEvent(string Lease, int Node, bool IsStart, long? Token, long OwnToken);

    private sealed class HolderActor(HolderHistory history, int node, Func<ActorPath, string> leaseName) : UntypedActor
    {
        private readonly string _lease = leaseName(Context.Parent.Path);

        protected override void PreStart()
        {
            var owner = Cluster.Get(Context.System).SelfAddress.HostPort();
            var lease = (AkkaKvLease)LeaseProvider.Get(Context.System).GetLease(_lease, new AkkaKvLeaseOptions().ConfigPath, owner);
            history._events.Enqueue(new(_lease, node, IsStart: true, lease.FencingToken, Context.GetFencingToken()));
        }

        protected override void PostStop() => history._events.Enqueue(new(_lease, node, IsStart: false, null, Context.GetFencingToken()));

        protected override void OnReceive(object message) => Sender.Tell(node);
    }
}
