using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Client.Tests;

/// <summary>Forwards connections to servers in turn. Several proxies of one server look like the servers of a cluster.</summary>
internal sealed class FaultyProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.Take(1)[0]);
    private readonly TaskCompletionSource _killed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource? _thawed;
    private volatile bool _dropsNextReply;
    private int _connections;

    public FaultyProxy(params int[] serverPorts)
    {
        ServerPorts = serverPorts;
        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>The servers that receive new connections.</summary>
    public int[] ServerPorts { get; set; }

    public string Address => $"{_listener.LocalEndpoint}";

    /// <summary>The number of connections that are open.</summary>
    public int Connections => Volatile.Read(ref _connections);

    /// <summary>Stops forwarding without closing anything, as a paused process does.</summary>
    public void Freeze() => _thawed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Thaw() => _thawed!.SetResult();

    /// <summary>Closes the connection on which the server replies next, instead of forwarding the reply.</summary>
    public void DropNextReply() => _dropsNextReply = true;

    /// <summary>Closes all connections and refuses new ones, as a killed process does.</summary>
    public void Dispose()
    {
        _listener.Dispose();
        _killed.TrySetResult();
    }

    private async Task AcceptAsync()
    {
        for (var accepted = 0; ; accepted++)
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(), ServerPorts[accepted % ServerPorts.Length]);
    }

    private async Task ForwardAsync(TcpClient accepted, int serverPort)
    {
        using TcpClient client = accepted, server = new() { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(IPAddress.Loopback, serverPort);
        Interlocked.Increment(ref _connections);
        Task requests = CopyAsync(client, server, isReply: false), replies = CopyAsync(server, client, isReply: true);

        // Closing a socket with unread input resets the connection, which can destroy the last reply.
        if (await Task.WhenAny(requests, replies, _killed.Task) == replies && replies.IsCompletedSuccessfully)
            await Task.WhenAny(requests, _killed.Task);
        Interlocked.Decrement(ref _connections);
    }

    private async Task CopyAsync(TcpClient from, TcpClient to, bool isReply)
    {
        var buffer = new byte[16 * 1024];
        var (input, output) = (from.GetStream(), to.GetStream());
        while (await input.ReadAsync(buffer) is > 0 and var length)
        {
            await (_thawed?.Task ?? Task.CompletedTask);
            if (isReply && _dropsNextReply)
            {
                _dropsNextReply = false;
                throw new IOException("The reply is dropped.");
            }

            await output.WriteAsync(buffer.AsMemory(0, length));
        }

        to.Client.Shutdown(SocketShutdown.Send);
    }
}
