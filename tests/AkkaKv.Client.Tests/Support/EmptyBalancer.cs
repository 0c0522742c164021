using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Client.Tests;

/// <summary>A load balancer whose servers are all down. It accepts each connection, and closes it when the first bytes arrive.</summary>
internal sealed class EmptyBalancer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private int _accepted;

    public EmptyBalancer()
    {
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Address => $"{_listener.LocalEndpoint}";

    /// <summary>The number of connections so far.</summary>
    public int Accepted => Volatile.Read(ref _accepted);

    /// <summary>True to reset the connections instead of closing them in order.</summary>
    public bool Resets { get; init; }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
        {
            using var socket = await _listener.AcceptSocketAsync();
            Interlocked.Increment(ref _accepted);
            await ((Task)socket.ReceiveAsync(new byte[16 * 1024])).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            socket.LingerState = new LingerOption(Resets, 0);
        }
    }
}
