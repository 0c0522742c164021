using System.Net;
using AkkaKv.Gateway;
using AkkaKv.Server.Http;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Server.Tests.Http;

public sealed class HttpConnectionLimitTests
{
    /// <summary>Without a gateway there is no memory to draw on, which leaves the 16 connections that are always allowed.</summary>
    [Fact]
    public async Task Oldest_connections_make_room_and_closed_ones_leave_it()
    {
        var (limit, end) = (new HttpConnectionLimit(new GatewayFigures()), new TaskCompletionSource());
        var connections = Enumerable.Range(0, 36).Select(static _ => new Connection()).ToList();

        var served = connections[..20].ConvertAll(connection => limit.ServeAsync(connection, _ => end.Task));
        end.SetResult();
        await Task.WhenAll(served);
        connections[20..].ForEach(connection => limit.ServeAsync(connection, static _ => new TaskCompletionSource().Task));

        Assert.Equal(connections[..4], connections.FindAll(static connection => connection.IsAborted));
    }

    [SkippableFact]
    public async Task Socket_buffers_have_the_size_that_is_counted()
    {
        Prerequisite.RequireLinux("the sizes of socket buffers");
        await using var listener = await new HttpTransport(NullLoggerFactory.Instance).BindAsync(new IPEndPoint(IPAddress.Loopback, 0));
        using var client = new RawClient((IPEndPoint)listener.EndPoint);

        await using var connection = await listener.AcceptAsync();

        var socket = connection!.Features.Get<IConnectionSocketFeature>()!.Socket;
        Assert.Equal(4 * HttpConnectionLimit.SocketBufferBytes, socket.SendBufferSize + socket.ReceiveBufferSize);
    }

    private sealed class Connection : DefaultConnectionContext
    {
        public bool IsAborted { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => IsAborted = true;
    }
}
