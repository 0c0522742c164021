using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>Listens at a server's stream endpoint, and handles connections as the test specifies.</summary>
internal sealed class FakePeer : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    /// <param name="endpoint">The endpoint to listen at.</param>
    /// <param name="serve">Called on a new thread for each connection, which is closed when the call returns.</param>
    public FakePeer(DnsEndPoint endpoint, Action<Socket> serve)
    {
        _listener.Bind(new IPEndPoint(IPAddress.Parse(endpoint.Host), endpoint.Port));
        _listener.Listen();
        new Thread(() => Accept(serve)) { IsBackground = true }.Start();
    }

    public void Dispose() => _listener.Dispose();

    private void Accept(Action<Socket> serve)
    {
        try
        {
            while (true)
            {
                var socket = _listener.Accept();
                new Thread(() => Serve(socket, serve)) { IsBackground = true }.Start();
            }
        }
        catch (Exception end) when (end is SocketException or ObjectDisposedException)
        {
            // The test has ended.
        }
    }

    private static void Serve(Socket socket, Action<Socket> serve)
    {
        try
        {
            using (socket)
                serve(socket);
        }
        catch (SocketException)
        {
            // The peer has disconnected.
        }
    }
}
