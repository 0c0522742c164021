using System.Net;
using System.Net.Sockets;
using AkkaKv.Polling;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AkkaKv.Server.Http;

/// <summary>
/// Kestrel's socket transport with the check of <see cref="OpenFileLimit.IsReserved"/>. Middleware runs too late for that, because Kestrel
/// accepts further connections meanwhile.
/// </summary>
internal sealed class HttpTransport(ILoggerFactory loggers) : IConnectionListenerFactory
{
    private readonly SocketTransportFactory _sockets = new(
        Options.Create(new SocketTransportOptions
        {
            MaxReadBufferSize = HttpConnectionLimit.InputBytesMax,
            CreateBoundListenSocket = CreateSocket,
        }),
        loggers);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await _sockets.BindAsync(endpoint, cancellationToken).ConfigureAwait(false));

    /// <summary>Connections inherit the sizes of their buffers from the listening socket.</summary>
    private static Socket CreateSocket(EndPoint endpoint)
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        socket.SendBufferSize = socket.ReceiveBufferSize = HttpConnectionLimit.SocketBufferBytes;
        return socket;
    }

    private sealed class Listener(IConnectionListener inner) : IConnectionListener
    {
        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await inner.AcceptAsync(cancellationToken).ConfigureAwait(false) is { } connection)
            {
                if (!OpenFileLimit.IsReserved(connection.Features.Get<IConnectionSocketFeature>()!.Socket))
                    return connection;
                connection.Abort();
                await connection.DisposeAsync().ConfigureAwait(false);
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
