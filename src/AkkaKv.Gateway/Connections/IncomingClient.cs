using System.Net;
using System.Net.Sockets;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>A client that is about to be served. Hides whether the transport is plain TCP or TLS.</summary>
/// <param name="Remote">The client's endpoint.</param>
/// <param name="Local">The server endpoint that the client connected to.</param>
/// <param name="Connect">Attaches the transport to a loop member. Runs on the thread of the member's loop.</param>
internal sealed record IncomingClient(EndPoint? Remote, EndPoint? Local, Func<LoopMember, PolledConnection> Connect)
{
    /// <summary>Creates a client that uses plain TCP.</summary>
    /// <exception cref="SocketException">The client has already disconnected.</exception>
    public static IncomingClient FromSocket(Socket socket) =>
        new(socket.RemoteEndPoint, socket.LocalEndPoint, member => new PolledSocket(member, socket, NativeSocket.In));
}
