using System.Net;
using AkkaKv.Gateway.InProcess;

namespace AkkaKv.Gateway;

/// <summary>The requests and replies of <see cref="TcpGatewayActor"/>.</summary>
internal abstract record GatewayMessage
{
    private GatewayMessage()
    {
    }

    /// <summary>Requests the listening endpoint. The reply is <see cref="Bound"/> or <see cref="NotBound"/>.</summary>
    public sealed record GetBound : GatewayMessage;

    /// <summary>The gateway is listening on this endpoint.</summary>
    public sealed record Bound(IPEndPoint Endpoint) : GatewayMessage;

    /// <summary>The gateway could not listen. The reason is written for an operator.</summary>
    public sealed record NotBound(string Reason) : GatewayMessage;

    /// <summary>Serves a client in this process. The reply is that to <see cref="GetBound"/>.</summary>
    public sealed record Connect(InProcessTransport Transport) : GatewayMessage;

    /// <summary>
    /// Stops accepting connections, completes the requests already sent, and closes the connections; any still open after
    /// <see cref="Within"/> are aborted. After one second without a leader, pending writes fail with UNCERTAIN and reads with TRYAGAIN. The
    /// reply is <see cref="Drained"/>.
    /// </summary>
    public sealed record Drain(TimeSpan Within) : GatewayMessage;

    /// <summary>All connections are closed, and no more are accepted.</summary>
    public sealed record Drained : GatewayMessage;
}
