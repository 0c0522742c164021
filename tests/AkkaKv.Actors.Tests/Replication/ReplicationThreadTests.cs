using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Actors.Tests.Streams;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class ReplicationThreadTests
{
    private static readonly Config Hocon =
        ConfigurationFactory.ParseString("akka.remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 }").WithFallback(Servers.Shipped);

    [Fact]
    public async Task A_part_of_another_server_is_told_from_any_thread_and_ports_are_free_when_a_system_has_ended()
    {
        await using var servers = new Servers(2);
        var options = servers.All[0].Options();
        var other = servers.All[1].Options();
        for (var life = 1; life <= 3; life++)
        {
            using var heard = new BlockingCollection<(int Number, string? Thread)>();
            var here = ActorSystem.Create("here", Hocon);
            var there = ActorSystem.Create("there", Hocon);
            there.ActorOf(Props.Create(() => new Listener(other, heard)).WithDispatcher(ReplicationThread.Dispatcher));
            var reference = ReplicationThread.Of(here).Peers(options)[other.Replication.Self, Part.Replica];

            (int, string?) first = default;
            await Servers.Eventually(
                () =>
                {
                    reference.Tell(Mail.Small(options.Replication.Self, life), ActorRefs.NoSender);
                    return heard.TryTake(out first);
                },
                "the other server receives the message");

            Assert.Equal((life, "replication"), first);
            await Task.WhenAll(here.Terminate(), there.Terminate()).WaitAsync(Servers.Patience);
        }
    }

    private sealed class Listener(ReplicaOptions options, BlockingCollection<(int Number, string? Thread)> heard) : UntypedActor
    {
        protected override void PreStart()
        {
            var peers = ReplicationThread.Of(Context.System).Peers(options);
            peers.SetLocal(Part.Replica, Self);
            peers.Listen();
        }

        protected override void OnReceive(object message) => heard.Add((Mail.NumberOf((PeerMessage)message), Thread.CurrentThread.Name));
    }
}
