using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;

namespace AkkaKv.Actors;

/// <summary>
/// An Akka.Remote transport over mutual TLS, for servers that have a <see cref="PeerCertificate"/>. Akka.NET's own transport supports TLS,
/// but terminates the actor system when an outbound handshake fails. One bad certificate, or one server that dies during a handshake, would
/// then stop all other servers.
/// </summary>
public sealed class SecureTransport : Transport
{
    /// <summary>The maximum number of pending inbound handshakes. Beyond it, the oldest is closed.</summary>
    private const int StrangersMax = 128;

    private static readonly TimeSpan GreetingLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerCertificate _certificate;
    private readonly DnsEndPoint _place;
    private readonly Address _self;
    private readonly ILoggingAdapter _log;
    private readonly Lock _lock = new();
    private readonly List<Socket> _strangers = [];
    private readonly HashSet<SecureAssociation> _associations = [];
    private Socket? _socket;
    private DateTime _quietUntil;

    /// <summary>Called by Akka.NET.</summary>
    /// <param name="system">An actor system with a <see cref="PeerCertificate"/> in its setup.</param>
    /// <param name="config">The transport's section, with <c>hostname</c> and <c>port</c>.</param>
    public SecureTransport(ActorSystem system, Config config)
    {
        (System, Config) = (system, config);
        SchemeIdentifier = "tcp";
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size", null) ?? 128_000;
        _certificate = system.Settings.Setup.Get<PeerCertificate>().Value;
        _place = new DnsEndPoint(config.GetString("hostname"), config.GetInt("port"));
        _self = new Address(SchemeIdentifier, system.Name, _place.Host, _place.Port);
        _log = Logging.GetLogger(system, GetType());
    }

    /// <inheritdoc/>
    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        _socket = StreamSocket.Listen(_place);
        _ = AcceptAsync(_socket);
        return Task.FromResult((_self, _listener));
    }

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => true;

    /// <inheritdoc/>
    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var (host, port) = (remoteAddress.Host, remoteAddress.Port!.Value);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        SslStream? stream = null;
        try
        {
            using var limit = new CancellationTokenSource(GreetingLimit);
            await socket.ConnectAsync(host, port, limit.Token).ConfigureAwait(false);
            stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await stream.AuthenticateAsClientAsync(_certificate.ConnectOptions(host), limit.Token).ConfigureAwait(false);
            return Begin(stream, remoteAddress);
        }
        catch (Exception failure) when (IsOfConnection(failure))
        {
            await EndAsync(socket, stream).ConfigureAwait(false);
            throw new InvalidAssociationException($"{host}:{port} cannot be reached: {failure.GetBaseException().Message}", failure);
        }
    }

    /// <inheritdoc/>
    public override async Task<bool> Shutdown()
    {
        _socket?.Dispose();
        SecureAssociation[] associations;
        lock (_lock)
            associations = [.. _associations];
        await Task.WhenAll(associations.Select(static association => association.EndAsync())).ConfigureAwait(false);
        return true;
    }

    private async Task AcceptAsync(Socket listener)
    {
        var engine = await _listener.Task.ConfigureAwait(false);
        while (true)
        {
            try
            {
                var socket = await listener.AcceptAsync().ConfigureAwait(false);
                lock (_lock)
                {
                    if (_strangers.Count == StrangersMax)
                    {
                        _strangers[0].Dispose();
                        _strangers.RemoveAt(0);
                    }

                    _strangers.Add(socket);
                }

                _ = GreetAsync(socket, engine);
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                if (listener.SafeHandle.IsClosed)
                    return;
                await Task.Delay(Rest).ConfigureAwait(false); // Out of file descriptors, or the peer disconnected early.
            }
        }
    }

    private async Task GreetAsync(Socket socket, IAssociationEventListener engine)
    {
        SslStream? stream = null;
        try
        {
            (socket.Blocking, socket.NoDelay) = (true, true); // NetworkStream requires a blocking socket.
            var from = (IPEndPoint)socket.RemoteEndPoint!;
            stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            using var limit = new CancellationTokenSource(GreetingLimit);
            await stream.AuthenticateAsServerAsync(_certificate.AcceptOptions(), limit.Token).ConfigureAwait(false);
            if (!_certificate.IsOfServer(stream.RemoteCertificate))
                throw new AuthenticationException("its certificate does not match any configured host");
            bool isWelcome;
            lock (_lock)
                isWelcome = _strangers.Remove(socket);
            if (isWelcome)
            {
                var remote = new Address(SchemeIdentifier, System.Name, $"{from.Address}", from.Port);
                engine.Notify(new InboundAssociation(Begin(stream, remote)));
                return;
            }
        }
        catch (Exception failure) when (IsOfConnection(failure))
        {
            if (failure is AuthenticationException)
                Complain(failure);
        }

        lock (_lock)
            _strangers.Remove(socket);
        await EndAsync(socket, stream).ConfigureAwait(false);
    }

    private static async Task EndAsync(Socket socket, SslStream? stream)
    {
        socket.Dispose();
        if (stream is not null)
            await stream.DisposeAsync().ConfigureAwait(false);
    }

    private SecureAssociation Begin(SslStream stream, Address remote)
    {
        var association = new SecureAssociation(stream, (int)MaximumPayloadBytes, _self, remote, Forget);
        lock (_lock)
            _associations.Add(association);
        association.Begin();
        return association;
    }

    private void Forget(SecureAssociation association)
    {
        lock (_lock)
            _associations.Remove(association);
    }

    /// <summary>Logs a failed authentication. Rate-limited.</summary>
    private void Complain(Exception failure)
    {
        lock (_lock)
        {
            if (DateTime.UtcNow < _quietUntil)
                return;
            _quietUntil = DateTime.UtcNow + Silence;
        }

        var problem = failure.GetBaseException().Message;
        _log.Warning("Rejected a connection to the cluster port that did not authenticate as a server of this cluster: {0}", problem);
    }

    private static bool IsOfConnection(Exception failure) =>
        failure is IOException or SocketException or AuthenticationException or OperationCanceledException or ObjectDisposedException
            or InvalidOperationException;
}
