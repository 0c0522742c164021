using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>Sending to peers that are missing, stalled or not AkkaKv servers.</summary>
public sealed class OutgoingStreamTests
{
    [Fact]
    public void Delivery_resumes_when_the_peer_restarts()
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        using var sender = new StreamServer(0, endpoints);
        for (var incarnation = 0; incarnation < 3; incarnation++)
        {
            for (var i = 0; i < 100; i++)
                sender.Send(1, NumberedMessages.Bulk(sender.Id, 99, 1_000_000)); // No peer is listening yet.
            sender.Do(() => { });

            using var listener = new StreamServer(1, endpoints);
            sender.AwaitConnection(listener);
            sender.Send(1, NumberedMessages.Bulk(sender.Id, 10, 5_000_000), NumberedMessages.Bulk(sender.Id, 11, 100));
            Assert.Equal((10, 11), (listener.Receive(), listener.Receive()));
        }

        Assert.Empty(sender.Log.Lines);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1_000_000)]
    public void Both_ends_release_the_pooled_buffers_of_a_delivered_message(int bytes)
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        using var sender = new StreamServer(0, endpoints);
        using var listener = new StreamServer(1, endpoints);
        sender.AwaitConnection(listener);
        var requests = PooledBuffer.Rent(bytes);

        sender.Send(1, NumberedMessages.Forward(sender.Id, 7, requests));

        Assert.Equal(7, listener.Receive());
        listener.Do(() => { }); // The listener releases its buffer after the delivery.
        Assert.Throws<InvariantException>(() => requests.ToArray());
        Assert.Throws<InvariantException>(() => listener.LastReceived.ToArray());
    }

    [Fact]
    public void Stalled_peer_does_not_block_other_streams()
    {
        var endpoints = StreamServer.CreateEndpoints(3);
        using var sender = new StreamServer(0, endpoints);
        using var good = new StreamServer(2, endpoints);
        using var stalled = new StreamServer(1, endpoints);
        sender.AwaitConnection(stalled);
        sender.AwaitConnection(good);
        using var gate = new ManualResetEventSlim();
        stalled.Post(() => gate.Wait(StreamServer.Timeout));

        for (var i = 1; i < 1000; i++)
        {
            sender.Send(1, NumberedMessages.Bulk(sender.Id, i, 1_000_000));
            sender.Send(2, NumberedMessages.Small(sender.Id, i));
            Assert.Equal(i, good.Receive());
        }

        gate.Set();
        sender.AwaitConnection(stalled);
    }

    [Fact]
    public void Stream_to_a_frozen_peer_times_out_and_reconnects_when_it_resumes()
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        using var sender = new StreamServer(0, endpoints);
        using var listener = new StreamServer(1, endpoints);
        using var gate = new ManualResetEventSlim();
        listener.Post(() => gate.Wait(StreamServer.Timeout));

        sender.PingUntil(1, () => sender.Log.Lines.Length > 0);
        gate.Set();

        sender.AwaitConnection(listener);
        Assert.Contains("does not respond (it is frozen", Assert.Single(sender.Log.Lines), StringComparison.Ordinal);
    }

    /// <summary>The first connection just closes, as when the peer restarts.</summary>
    [Fact]
    public void One_late_greeting_is_retried_without_a_warning()
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        using var sender = new StreamServer(0, endpoints);
        var warningsAtConnect = new ConcurrentQueue<int>();
        using var silentPeer = new FakePeer(endpoints[1], socket =>
        {
            warningsAtConnect.Enqueue(sender.Log.Lines.Length);
            while (warningsAtConnect.Count > 1 && socket.Receive(new byte[StreamFormat.GreetingBytes]) > 0)
            {
            }
        });

        sender.PingUntil(1, () => warningsAtConnect.Count >= 4);

        Assert.Equal([0, 0, 0, 1], warningsAtConnect.Take(4));
    }

    [Theory]
    [InlineData("HTTP/1.1 400 Bad Request\r\n\r\n", "is not an AkkaKv server")]
    [InlineData("", "does not respond (it is frozen, or not an AkkaKv server)")]
    [InlineData("AkkaKv\u0002\u0001\u0000", "uses stream version 2, but this server uses 1")]
    [InlineData("AkkaKv\u0001\u0002\u0000", "is not the server that akkakv.servers lists for this address")]
    [InlineData("AkkaKv\u0001\u0001\u0002", "is not the server that akkakv.servers lists for this address")]
    public void Unexpected_listener_is_logged_once_and_receives_no_messages(string greeting, string warning)
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        using var sender = new StreamServer(0, endpoints);
        var received = new ConcurrentQueue<int>();
        using var fakePeer = new FakePeer(endpoints[1], socket =>
        {
            socket.Send(Encoding.Latin1.GetBytes(greeting));
            var (total, buffer) = (0, new byte[1000]);
            try
            {
                for (var count = 1; count > 0; total += count)
                    count = socket.Receive(buffer);
            }
            finally
            {
                received.Enqueue(total);
            }
        });

        sender.PingUntil(1, () => received.Count >= 3);

        Assert.All(received, total => Assert.Equal(StreamFormat.GreetingBytes, total));
        Assert.EndsWith($"{warning}; messages to it are dropped", Assert.Single(sender.Log.Lines), StringComparison.Ordinal);
    }
}
