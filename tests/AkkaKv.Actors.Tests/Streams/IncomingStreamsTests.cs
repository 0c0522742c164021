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
    public async Task Invalid_connections_are_closed_while_peer_messages_still_arrive(string greeting, int logLines)
    {
        var endpoints = StreamServer.CreateEndpoints(3);
        using var listener = new StreamServer(1, endpoints);
        listener.KeepBusy(TimeSpan.FromMilliseconds(1));
        Task<List<Socket>> clients;
        using (var sender = new StreamServer(0, endpoints))
        {
            sender.AwaitConnection(listener);
            clients = Task.Run(() => Enumerable.Range(0, 3000).Select(_ => ConnectAndSend(endpoints[1], greeting)).ToList());
            for (var i = 1; !clients.IsCompleted; i++)
            {
                sender.Send(1, NumberedMessages.Small(sender.Id, i));
                Assert.Equal(i, listener.Receive());
            }
        }

        using (var again = new StreamServer(0, endpoints))
            again.AwaitConnection(listener);
        Assert.All(await clients, AssertDisconnected);
        Assert.Equal(logLines, listener.Log.Lines.Length);
    }

    [Fact]
    public void Server_that_is_not_a_member_logs_why_it_is_refused()
    {
        var endpoints = StreamServer.CreateEndpoints(3);
        using var listener = new StreamServer(0, endpoints[..1]);
        using var sender = new StreamServer(2, endpoints);

        sender.PingUntil(0, () => sender.Log.Lines.Any(line => line.Contains("does not list this server", StringComparison.Ordinal)));

        Assert.Empty(listener.Log.Lines);
    }

    [Fact]
    public void Invalid_connection_cannot_exhaust_memory()
    {
        var endpoints = StreamServer.CreateEndpoints(2);
        using var listener = new StreamServer(1, endpoints);
        using var client = ConnectAndSend(endpoints[1], "AkkaKv\u0000");
        var garbage = new byte[1024 * 1024];

        var sent = 0;
        while (Record.Exception(() => { sent += client.Send(garbage); }) is null && sent < int.MaxValue / 2)
        {
        }

        Assert.InRange(sent, 0, 64 * 1024 * 1024); // At most what the kernel buffers hold.
    }

    private static Socket ConnectAndSend(DnsEndPoint endpoint, string greeting)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(IPAddress.Parse(endpoint.Host), endpoint.Port);
        socket.Send(Encoding.Latin1.GetBytes(greeting));
        return socket;
    }

    private static void AssertDisconnected(Socket client)
    {
        using (client)
        {
            client.ReceiveTimeout = (int)StreamServer.Timeout.TotalMilliseconds;
            try
            {
                while (client.Receive(new byte[100]) > 0)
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
