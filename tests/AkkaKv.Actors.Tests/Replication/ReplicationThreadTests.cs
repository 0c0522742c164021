using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Actors.Tests.Streams;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class ReplicationThreadTests
{
    private static readonly Config Hocon =
        ConfigurationFactory.ParseString("akka.remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 }").WithFallback(
            InProcessCluster.ShippedConfig);

    [Fact]
    public async Task Remote_reference_works_from_any_thread_and_ports_are_freed_on_termination()
    {
        await using var servers = new InProcessCluster(2);
        var options = servers.All[0].Options();
        var other = servers.All[1].Options();
        for (var incarnation = 1; incarnation <= 3; incarnation++)
        {
            using var received = new BlockingCollection<(int Number, string? Thread)>();
            var here = ActorSystem.Create("here", Hocon);
            var there = ActorSystem.Create("there", Hocon);
            there.ActorOf(Props.Create(() => new Listener(other, received)).WithDispatcher(ReplicationThread.Dispatcher));
            var reference = ReplicationThread.Of(here).Peers(options)[other.Replication.Self, Part.Replica];

            (int, string?) first = default;
            await Wait.UntilAsync(
                () =>
                {
                    reference.Tell(NumberedMessages.Small(options.Replication.Self, incarnation), ActorRefs.NoSender);
                    return received.TryTake(out first);
                },
                "the other server receives the message");

            Assert.Equal((incarnation, "replication"), first);
            await Task.WhenAll(here.Terminate(), there.Terminate()).WaitAsync(Wait.Timeout);
        }
    }

    private sealed class Listener(ReplicaOptions options, BlockingCollection<(int Number, string? Thread)> received) : UntypedActor
    {
        protected override void PreStart()
        {
            var peers = ReplicationThread.Of(Context.System).Peers(options);
            peers.SetLocal(Part.Replica, Self);
            peers.Listen();
        }

        protected override void OnReceive(object message) =>
            received.Add((NumberedMessages.NumberOf((PeerMessage)message), Thread.CurrentThread.Name));
    }
}
