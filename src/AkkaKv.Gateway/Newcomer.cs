using System.Net.Sockets;
using System.Text;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>
/// A connection whose TLS handshake is in progress. It has no session yet, so thousands of idle connections cost very little.
/// </summary>
/// <param name="loop">The loop that will serve the client.</param>
/// <param name="socket">The accepted socket; this object takes ownership.</param>
/// <param name="gateway">Provides the certificate.</param>
/// <param name="greeted">Called once: with the client if the handshake succeeded, otherwise with null.</param>
internal sealed class Newcomer(ClientLoop loop, Socket socket, GatewayContext gateway, Action<Newcomer, Caller?> greeted) : LoopMember(loop)
{
    private const int Begun = 1;
    private const int Ended = 2;

    private TlsConnection? _connection;
    private bool _isOver;
    private string? _refusal;

    public ClientLoop ClientLoop => loop;

    /// <summary>When the connection was accepted, in milliseconds of <see cref="EventLoop.Clock"/>.</summary>
    public long Since { get; } = EventLoop.Clock;

    /// <summary>Starts the handshake. Call once, from any thread.</summary>
    public void Begin()
    {
        Loop.AddMember();
        Post(Begun);
    }

    /// <summary>Closes the connection, during the handshake or after it if no session was created. Callable from any thread.</summary>
    /// <param name="refusal">The RESP-encoded error to send first, if the handshake has completed.</param>
    public void End(string? refusal = null)
    {
        _refusal = refusal;
        Post(Ended);
    }

    /// <inheritdoc/>
    public override void OnSignals(int signals)
    {
        if ((signals & Begun) != 0)
        {
            var settings = gateway.Settings;
            _connection = TlsConnection.Accept(
                this, socket, () => settings.Certificate!.CreateServerOptions(settings.WantsClientCertificates), gateway.Greeter,
                NativeSocket.Out);
        }

        if ((signals & Ended) == 0)
            return;
        if (_refusal is not null)
        {
            _connection?.Send(Encoding.ASCII.GetBytes(_refusal));
            _connection?.ShutdownSend();
        }

        _connection?.Dispose();
        Finish(null);
    }

    /// <inheritdoc/>
    public override void OnReady(int ready)
    {
        if (_isOver)
            return;
        try
        {
            if ((ready & (NativeSocket.Error | NativeSocket.HangUp)) == 0)
            {
                _connection!.SetInterest(0);
                Finish(new Caller(socket.RemoteEndPoint, socket.LocalEndPoint, Connect));
                return;
            }
        }
        catch (SocketException)
        {
            // The client disconnected right after the handshake.
        }

        _connection!.Dispose();
        Finish(null);
    }

    /// <inheritdoc/>
    public override void OnFailure(Exception failure)
    {
        _connection?.Dispose();
        Finish(null);
    }

    private TlsConnection Connect(LoopMember session)
    {
        var connection = _connection!;
        _connection = null;
        connection.Member = session;
        connection.SetInterest(NativeSocket.In);
        return connection;
    }

    private void Finish(Caller? caller)
    {
        if (_isOver)
            return;
        _isOver = true;
        Loop.RemoveMember();
        greeted(this, caller);
    }
}
