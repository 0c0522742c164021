using System.Net.Sockets;
using System.Text;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>
/// A client that has connected, while it and the server agree on TLS. It is no session yet: thousands that never say a word cost next to
/// nothing.
/// </summary>
/// <param name="loop">Where it will be served.</param>
/// <param name="socket">It is this one's from now on.</param>
/// <param name="gateway">Has the certificate.</param>
/// <param name="greeted">Told once: with the client if it can be served, and with null if not.</param>
internal sealed class Newcomer(ClientLoop loop, Socket socket, GatewayContext gateway, Action<Newcomer, Caller?> greeted) : LoopMember(loop)
{
    private const int Begun = 1;
    private const int Ended = 2;

    private SecureConnection? _connection;
    private bool _isOver;
    private string? _refusal;

    public ClientLoop ClientLoop => loop;

    /// <summary>When it came, in milliseconds of <see cref="EventLoop.Clock"/>.</summary>
    public long Since { get; } = EventLoop.Clock;

    /// <summary>Callable from any thread, once.</summary>
    public void Begin()
    {
        Loop.Expect();
        Post(Begun);
    }

    /// <summary>Sends it away, also when it has been greeted and is not served yet. Callable from any thread.</summary>
    /// <param name="refusal">What is said to one that has been greeted, as it is on the wire.</param>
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
            _connection = SecureConnection.Accept(
                this, socket, () => settings.Certificate!.Accept(settings.WantsClientCertificates), gateway.Greeter, LibC.Out);
        }

        if ((signals & Ended) == 0)
            return;
        if (_refusal is not null)
        {
            _connection?.Send(Encoding.ASCII.GetBytes(_refusal));
            _connection?.EndSending();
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
            if ((ready & (LibC.Error | LibC.HangUp)) == 0)
            {
                _connection!.Watch(0);
                Finish(new Caller(socket.RemoteEndPoint, socket.LocalEndPoint, Connect));
                return;
            }
        }
        catch (SocketException)
        {
            // It left as soon as it was greeted.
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

    private SecureConnection Connect(LoopMember session)
    {
        var connection = _connection!;
        _connection = null;
        connection.Member = session;
        connection.Watch(LibC.In);
        return connection;
    }

    private void Finish(Caller? caller)
    {
        if (_isOver)
            return;
        _isOver = true;
        Loop.Leave();
        greeted(this, caller);
    }
}
