using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>The stream port tolerates connections that are not from a server.</summary>
public sealed class IncomingStreamsTests
{
    [Theory]
    [InlineData("", 0)]
    [InlineData("Akka", 0)]
    [InlineData("GET / HTTP/1.1\r\n\r\n", 0)]
    [InlineData("AkkaKv\u0001\u0002\u0000", 0)]
    [InlineData("AkkaKv\u0002\u0002\u0001", 1)]
    [InlineData("AkkaKv\u0001\u0002\u0001 and bytes that are not a frame", 1)]
    public async Task Strangers_are_sent_away_and_servers_are_heard_all_the_while(string says, int linesOfLog)
    {
        var places = StreamServer.Places(3);
        using var listener = new StreamServer(1, places);
        listener.Work(TimeSpan.FromMilliseconds(1));
        Task<List<Socket>> strangers;
        using (var speaker = new StreamServer(0, places))
        {
            speaker.Reach(listener);
            strangers = Task.Run(() => Enumerable.Range(0, 3000).Select(_ => Stranger(places[1], says)).ToList());
            for (var i = 1; !strangers.IsCompleted; i++)
            {
                speaker.Say(1, Mail.Small(speaker.Id, i));
                Assert.Equal(i, listener.Hear());
            }
        }

        using (var again = new StreamServer(0, places))
            again.Reach(listener);
        Assert.All(await strangers, AssertSentAway);
        Assert.Equal(linesOfLog, listener.Log.Lines.Length);
    }

    [Fact]
    public void A_stranger_cannot_fill_the_memory()
    {
        var places = StreamServer.Places(2);
        using var listener = new StreamServer(1, places);
        using var stranger = Stranger(places[1], "AkkaKv\u0000");
        var nonsense = new byte[1024 * 1024];

        var sent = 0;
        while (Record.Exception(() => { sent += stranger.Send(nonsense); }) is null && sent < int.MaxValue / 2)
        {
        }

        Assert.InRange(sent, 0, 64 * 1024 * 1024); // At most what the kernel buffers hold.
    }

    private static Socket Stranger(DnsEndPoint place, string says)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(IPAddress.Parse(place.Host), place.Port);
        socket.Send(Encoding.Latin1.GetBytes(says));
        return socket;
    }

    private static void AssertSentAway(Socket stranger)
    {
        using (stranger)
        {
            stranger.ReceiveTimeout = (int)StreamServer.Patience.TotalMilliseconds;
            try
            {
                while (stranger.Receive(new byte[100]) > 0)
                {
                }
            }
            catch (SocketException end) when (end.SocketErrorCode == SocketError.ConnectionReset)
            {
                // A reset also counts as closed.
            }
        }
    }
}
