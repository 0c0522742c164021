using System.Collections.Concurrent;
using System.Text;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>Sending to peers that are missing, stalled or not AkkaKv servers.</summary>
public sealed class OutgoingStreamTests
{
    [Fact]
    public void Mail_arrives_and_flows_again_when_a_server_is_back_at_its_port()
    {
        var places = StreamServer.Places(2);
        using var speaker = new StreamServer(0, places);
        for (var life = 0; life < 3; life++)
        {
            for (var i = 0; i < 100; i++)
                speaker.Say(1, Mail.Bulk(speaker.Id, 99, 1_000_000)); // No peer is listening yet.
            speaker.Do(() => { });

            using var listener = new StreamServer(1, places);
            speaker.Reach(listener);
            speaker.Say(1, Mail.Bulk(speaker.Id, 10, 5_000_000), Mail.Bulk(speaker.Id, 11, 100));
            Assert.Equal((10, 11), (listener.Hear(), listener.Hear()));
        }

        Assert.Empty(speaker.Log.Lines);
    }

    [Fact]
    public void A_server_that_takes_nothing_holds_up_nobody()
    {
        var places = StreamServer.Places(3);
        using var speaker = new StreamServer(0, places);
        using var good = new StreamServer(2, places);
        using var deaf = new StreamServer(1, places);
        speaker.Reach(deaf);
        speaker.Reach(good);
        using var gate = new ManualResetEventSlim();
        deaf.Post(() => gate.Wait(StreamServer.Patience));

        for (var i = 1; i < 1000; i++)
        {
            speaker.Say(1, Mail.Bulk(speaker.Id, i, 1_000_000));
            speaker.Say(2, Mail.Small(speaker.Id, i));
            Assert.Equal(i, good.Hear());
        }

        gate.Set();
        speaker.Reach(deaf);
    }

    [Fact]
    public void A_frozen_server_is_given_up_and_spoken_to_when_it_thaws()
    {
        var places = StreamServer.Places(2);
        using var speaker = new StreamServer(0, places);
        using var listener = new StreamServer(1, places);
        using var gate = new ManualResetEventSlim();
        listener.Post(() => gate.Wait(StreamServer.Patience));

        speaker.CallUntil(1, () => speaker.Log.Lines.Length > 0);
        gate.Set();

        speaker.Reach(listener);
        Assert.Contains("does not respond (it is frozen", Assert.Single(speaker.Log.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("HTTP/1.1 400 Bad Request\r\n\r\n", "is not an AkkaKv server")]
    [InlineData("", "does not respond (it is frozen, or not an AkkaKv server)")]
    [InlineData("AkkaKv\u0002\u0001\u0000", "uses stream version 2, but this server uses 1")]
    [InlineData("AkkaKv\u0001\u0002\u0000", "is not the server that akkakv.servers lists for this address")]
    [InlineData("AkkaKv\u0001\u0001\u0002", "is not the server that akkakv.servers lists for this address")]
    public void What_is_no_server_of_this_cluster_is_complained_of_once_and_gets_no_mail(string says, string complaint)
    {
        var places = StreamServer.Places(2);
        using var speaker = new StreamServer(0, places);
        var received = new ConcurrentQueue<int>();
        using var foreigner = new Foreigner(places[1], socket =>
        {
            socket.Send(Encoding.Latin1.GetBytes(says));
            var (total, room) = (0, new byte[1000]);
            try
            {
                for (var count = 1; count > 0; total += count)
                    count = socket.Receive(room);
            }
            finally
            {
                received.Enqueue(total);
            }
        });

        speaker.CallUntil(1, () => received.Count >= 3);

        Assert.All(received, total => Assert.Equal(StreamFormat.GreetingBytes, total));
        Assert.EndsWith($"{complaint}; messages to it are dropped", Assert.Single(speaker.Log.Lines), StringComparison.Ordinal);
    }
}
