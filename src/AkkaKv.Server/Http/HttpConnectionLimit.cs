using AkkaKv.Gateway;
using AkkaKv.Gateway.Memory;
using AkkaKv.Polling;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Server.Http;

/// <summary>
/// Counts HTTP connections in the memory for clients, and against the <see cref="OpenFileLimit"/>. When they have no room, the oldest is
/// closed, so that idle connections cannot lock out a health check. Thread-safe.
/// </summary>
internal sealed class HttpConnectionLimit(GatewayFigures gateway)
{
    /// <summary>The input that Kestrel buffers for a connection. It must hold the longest headers, which have 32 KiB.</summary>
    public const int InputBytesMax = 40 * 1024;

    /// <summary>The size of each of a socket's two buffers. Linux doubles it, and would otherwise let them grow to megabytes.</summary>
    public const int SocketBufferBytes = 24 * 1024;

    /// <summary>The memory of a connection: its objects, its input, a response that its client does not read, and its socket.</summary>
    private const int ConnectionBytes = (128 * 1024) + (4 * SocketBufferBytes);

    /// <summary>The connections that are always allowed, also before the gateway has started.</summary>
    private const int ConnectionsMin = 16;

    private readonly LinkedList<ConnectionContext> _open = new();
    private (GatewayContext Gateway, TableCharge Charge)? _account;

    /// <summary>Serves a connection, as Kestrel's middleware.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var node = new LinkedListNode<ConnectionContext>(connection);
        Add(node)?.Abort();
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            lock (_open)
            {
                node.List?.Remove(node);
                UpdateCharge();
            }
        }
    }

    /// <summary>Returns the connection that must make room for the new one, if any.</summary>
    private ConnectionContext? Add(LinkedListNode<ConnectionContext> node)
    {
        lock (_open)
        {
            var oldest = _open.Count < ConnectionsMin || UpdateCharge()?.HasRoomFor(ConnectionBytes) == true ? null : _open.First;
            oldest?.List!.Remove(oldest);
            _open.AddLast(node);
            UpdateCharge();
            return oldest?.Value;
        }
    }

    /// <summary>A gateway that has been restarted has a new account.</summary>
    private TableCharge? UpdateCharge()
    {
        if (gateway.Gateway is { } current && current != _account?.Gateway)
            _account = (current, new TableCharge(current.ClientMemory, OpenFileLimit.SpareConnections * ConnectionBytes));
        _account?.Charge.Set((long)_open.Count * ConnectionBytes);
        return _account?.Charge;
    }
}
