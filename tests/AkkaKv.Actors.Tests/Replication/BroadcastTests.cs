using System.Collections.Concurrent;
using Akka.Actor;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class BroadcastTests
{
    [Fact]
    public async Task Broadcasts_reach_all_other_gateways_in_order()
    {
        await using var servers = await InProcessCluster.StartedAsync(3);
        var received = servers.All.Select(_ => new ConcurrentQueue<byte>()).ToArray();
        foreach (var server in servers.All)
        {
            var gateway = server.System.ActorOf(Props.Create(() => new Gateway(received[server.Id.Ordinal])));
            server.KeyValue.Tell(new SubscribeToBroadcasts(), gateway);
        }

        // The first messages open the streams and may be lost.
        await Wait.UntilAsync(
            () =>
            {
                BroadcastFromAll(servers, 0);
                return received.All(bytes => bytes.Distinct().Count() == 2);
            },
            "each gateway receives from both others");
        for (byte number = 1; number < 80; number++)
            BroadcastFromAll(servers, number);

        await Wait.UntilAsync(
            () => received.All(bytes => bytes.Count(value => value % 80 == 79) == 2), "the last broadcast arrives");
        for (var ordinal = 0; ordinal < 3; ordinal++)
        {
            var numbers = received[ordinal].Where(value => value % 80 > 0).ToLookup(value => value / 80, value => value % 80);
            Assert.DoesNotContain(ordinal, numbers.Select(from => from.Key));
            Assert.All(numbers, from => Assert.Equal(Enumerable.Range(1, 79), from));
        }
    }

    private static void BroadcastFromAll(InProcessCluster servers, byte number)
    {
        foreach (var server in servers.All)
            server.KeyValue.Tell(new Broadcast(new[] { (byte)((server.Id.Ordinal * 80) + number) }, static () => { }), ActorRefs.NoSender);
    }

    private sealed class Gateway : ReceiveActor
    {
        public Gateway(ConcurrentQueue<byte> received) => Receive<Broadcast>(broadcast =>
        {
            received.Enqueue(broadcast.Bytes.Span[0]);
            broadcast.OnSent();
        });
    }
}
