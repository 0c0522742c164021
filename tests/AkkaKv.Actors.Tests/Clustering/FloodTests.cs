using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaKv.Actors.Tests.Wire;

namespace AkkaKv.Actors.Tests.Clustering;

/// <summary>Garbage on the cluster port affects only its own connection, and does not prevent a cluster from forming.</summary>
public sealed class FloodTests
{
    [Fact]
    public async Task Cluster_forms_despite_silent_and_garbage_connections_which_are_closed()
    {
        await using var nodes = new BareCluster(2);
        var first = nodes.StartSeeded(0);
        var random = new Random(1);
        var connections = new List<Socket>();
        for (var i = 0; i < 1000; i++)
        {
            var socket = await ConnectAsync(first);
            connections.Add(socket);
            await socket.SendAsync(CreateGarbage(random));
            if (random.Next(2) == 0)
                socket.Shutdown(SocketShutdown.Send);
        }

        await BareCluster.AllUpAsync(first, nodes.StartSeeded(1));

        await Task.WhenAll(connections.Select(IsClosedAsync));
    }

    /// <summary>
    /// Returns no bytes, random bytes, or a frame that is random, truncated or of an invalid length, sometimes after a handshake.
    /// </summary>
    private static byte[] CreateGarbage(Random random)
    {
        var content = new byte[random.Next(4096)];
        random.NextBytes(content);
        int[] lengths = [content.Length, content.Length + 1, 0, -1, 200_000, int.MaxValue, int.MinValue];
        byte[] frame = [.. Length(lengths[random.Next(lengths.Length)]), .. content];
        return random.Next(4) switch
        {
            0 => [],
            1 => content,
            2 => frame,
            _ => [.. Greeting(random.Next(1, 65_536)), .. frame],
        };
    }

    /// <summary>Returns Akka.Remote's handshake frame: an associate command with the sender's address and uid.</summary>
    private static byte[] Greeting(int port)
    {
        byte[] address =
        [
            .. Protobuf.Field(1, "AkkaKv"), .. Protobuf.Field(2, "192.0.2.1"), 0x18, (byte)(port | 0x80), (byte)(port >> 7 & 0x7F),
            .. Protobuf.Field(4, "akka.tcp"),
        ];
        byte[] greeting = [0x08, 1, .. Protobuf.Field(2, [.. Protobuf.Field(1, address), 0x11, 1, 2, 3, 4, 0, 0, 0, 0])];
        var frame = Protobuf.Field(2, greeting);
        return [.. Length(frame.Length), .. frame];
    }

    private static byte[] Length(int length)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, length);
        return bytes;
    }

    private static async Task<Socket> ConnectAsync(ActorSystem to)
    {
        var address = ((ExtendedActorSystem)to).Provider.DefaultAddress;
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Parse(address.Host!), address.Port!.Value);
        return socket;
    }

    private static async Task IsClosedAsync(Socket socket)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        try
        {
            var answer = new byte[256];
            while (await socket.ReceiveAsync(answer, SocketFlags.None, timeout.Token) > 0)
            {
                // Discard handshakes and heartbeats.
            }
        }
        catch (SocketException)
        {
            // The server reset the connection because it had unread data.
        }

        socket.Dispose();
    }
}
