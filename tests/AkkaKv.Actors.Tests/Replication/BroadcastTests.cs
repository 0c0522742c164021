using System.Collections.Concurrent;
using Akka.Actor;
using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class BroadcastTests
{
    [Fact]
    public async Task Gateways_hear_each_other_in_order_and_not_themselves()
    {
        await using var servers = await Servers.StartedAsync(3);
        var heard = servers.All.Select(_ => new ConcurrentQueue<byte>()).ToArray();
        foreach (var server in servers.All)
        {
            var gateway = server.System.ActorOf(Props.Create(() => new Gateway(heard[server.Id.Slot])));
            server.KeyValue.Tell(new SubscribeToBroadcasts(), gateway);
        }

        // The first messages open the streams and may be lost.
        await Servers.Eventually(
            () =>
            {
                SayAll(servers, 0);
                return heard.All(bytes => bytes.Distinct().Count() == 2);
            },
            "each gateway receives from both others");
        for (byte number = 1; number < 80; number++)
            SayAll(servers, number);

        await Servers.Eventually(() => heard.All(bytes => bytes.Count(octet => octet % 80 == 79) == 2), "the last broadcast arrives");
        for (var slot = 0; slot < 3; slot++)
        {
            var numbers = heard[slot].Where(octet => octet % 80 > 0).ToLookup(octet => octet / 80, octet => octet % 80);
            Assert.DoesNotContain(slot, numbers.Select(from => from.Key));
            Assert.All(numbers, from => Assert.Equal(Enumerable.Range(1, 79), from));
        }
    }

    private static void SayAll(Servers servers, byte number)
    {
        foreach (var server in servers.All)
            server.KeyValue.Tell(new Broadcast(new[] { (byte)((server.Id.Slot * 80) + number) }, static () => { }), ActorRefs.NoSender);
    }

    private sealed class Gateway : ReceiveActor
    {
        public Gateway(ConcurrentQueue<byte> heard) => Receive<Broadcast>(broadcast =>
        {
            heard.Enqueue(broadcast.Bytes.Span[0]);
            broadcast.OnSent();
        });
    }
}
