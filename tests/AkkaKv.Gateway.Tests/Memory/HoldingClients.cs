using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AkkaKv.Gateway.Tests.Memory;

/// <summary>
/// Clients that never block, and that allocate their memory in advance, so that the heap grows only by what the gateway holds for them.
/// </summary>
internal sealed class HoldingClients : IDisposable
{
    private readonly (Socket Socket, ReadOnlyMemory<byte> Unsent)[] _clients;

    /// <summary>Keeps the requests alive after they have been sent.</summary>
    private readonly byte[][] _wires;
    private readonly byte[] _discarded = new byte[64 * 1024];
    private readonly bool _reads;

    public HoldingClients(IEnumerable<string> wires, bool reads)
    {
        (_wires, _reads) = ([.. wires.Select(Encoding.Latin1.GetBytes)], reads);
        _clients = [.. _wires.Select(static wire => (NewSocket(), (ReadOnlyMemory<byte>)wire))];
    }

    public void Connect(IPEndPoint endpoint)
    {
        foreach (var (socket, _) in _clients)
        {
            if (!_reads)
                socket.ReceiveBufferSize = 4096;
            socket.Blocking = true;
            socket.Connect(endpoint);
            socket.Blocking = false;
        }
    }

    /// <summary>Sends and discards what the sockets allow. Returns false if nothing has moved.</summary>
    public bool Pump()
    {
        var hasMoved = false;
        foreach (ref var client in _clients.AsSpan())
        {
            if (!client.Unsent.IsEmpty && client.Socket.Send(client.Unsent.Span, SocketFlags.None, out _) is > 0 and var sent)
                (client.Unsent, hasMoved) = (client.Unsent[sent..], true);
            while (_reads && client.Socket.Receive(_discarded, SocketFlags.None, out _) > 0)
                hasMoved = true;
        }

        return hasMoved;
    }

    /// <summary>Resets the connections, which the gateway notices even while it does not read them.</summary>
    public void Dispose()
    {
        foreach (var (socket, _) in _clients)
            socket.Close(timeout: 0);
    }

    /// <summary>A socket creates more objects when it is first used, even in vain.</summary>
    private static Socket NewSocket()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
        socket.Receive(new byte[1], SocketFlags.None, out _);
        return socket;
    }
}
