using System.Net.Sockets;
using System.Text;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// A connection whose TLS handshake is in progress. It has no command processor yet, so thousands of idle connections cost very little.
/// </summary>
/// <param name="loop">The loop that will serve the client.</param>
/// <param name="socket">The accepted socket; this object takes ownership.</param>
/// <param name="settings">Provides the certificate.</param>
/// <param name="onCompleted">Called once: with the client if the handshake succeeded, otherwise with null.</param>
internal sealed class PendingHandshake(
    ClientLoop loop, Socket socket, GatewaySettings settings, HandshakeScheduler scheduler,
    Action<PendingHandshake, IncomingClient?> onCompleted) : LoopMember(loop)
{
    private const int BeginSignal = 1;
    private const int EndSignal = 2;

    private TlsConnection? _connection;
    private bool _isFinished;
    private string? _rejection;

    public ClientLoop ClientLoop => loop;

    /// <summary>When the connection was accepted, in milliseconds of <see cref="GatewaySettings.Now"/>.</summary>
    public long AcceptedAt { get; } = settings.Now;

    /// <summary>Starts the handshake. Call once, from any thread.</summary>
    public void Begin()
    {
        Loop.AddMember();
        Post(BeginSignal);
    }

    /// <summary>Closes the connection, during the handshake or after it if the client was not admitted. Callable from any thread.</summary>
    /// <param name="rejection">The RESP-encoded error to send first, if the handshake has completed.</param>
    public void End(string? rejection = null)
    {
        _rejection = rejection;
        Post(EndSignal);
    }

    /// <inheritdoc/>
    public override void OnSignals(int signals)
    {
        if ((signals & BeginSignal) != 0)
        {
            _connection = TlsConnection.Accept(
                this, socket, () => settings.Certificate!.CreateServerOptions(settings.RequiresClientCertificates), scheduler,
                NativeSocket.Out);
        }

        if ((signals & EndSignal) == 0)
            return;
        if (_rejection is not null)
        {
            _connection?.Send(Encoding.ASCII.GetBytes(_rejection));
            _connection?.ShutdownSend();
        }

        Finish(null);
    }

    /// <inheritdoc/>
    public override void OnReady(int ready)
    {
        if (_isFinished)
            return;
        try
        {
            if ((ready & (NativeSocket.Error | NativeSocket.HangUp)) == 0)
            {
                _connection!.SetInterest(0);
                Finish(new IncomingClient(socket.RemoteEndPoint, socket.LocalEndPoint, Connect));
                return;
            }
        }
        catch (SocketException)
        {
            // The client disconnected right after the handshake.
        }

        Finish(null);
    }

    /// <inheritdoc/>
    public override void OnFailure(Exception failure) => Finish(null);

    private TlsConnection Connect(LoopMember member)
    {
        var connection = _connection!;
        _connection = null;
        connection.Member = member;
        connection.SetInterest(NativeSocket.In);
        return connection;
    }

    /// <param name="client">Null to close the connection.</param>
    private void Finish(IncomingClient? client)
    {
        if (client is null)
            _connection?.Dispose();
        if (_isFinished)
            return;
        _isFinished = true;
        Loop.RemoveMember();
        onCompleted(this, client);
    }
}
