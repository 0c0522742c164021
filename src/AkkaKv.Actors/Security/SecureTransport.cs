using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// An Akka.Remote transport over mutual TLS, for servers that have a <see cref="PeerCertificate"/>. Akka.NET's own transport supports TLS,
/// but terminates the actor system when an outbound handshake fails. One bad certificate, or one server that dies during a handshake, would
/// then stop all other servers.
/// </summary>
internal sealed class SecureTransport : Transport
{
    /// <summary>The maximum number of pending inbound handshakes. Beyond it, the oldest is closed.</summary>
    private const int PendingHandshakesMax = 128;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AcceptBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerCertificate _certificate;
    private readonly DnsEndPoint _endpoint;
    private readonly Address _self;
    private readonly ILoggingAdapter _log;
    private readonly Lock _lock = new();
    private readonly List<Socket> _pendingHandshakes = [];
    private readonly HashSet<SecureAssociation> _associations = [];
    private Socket? _socket;
    private DateTime _nextWarningAt;

    /// <summary>Called by Akka.NET.</summary>
    /// <param name="system">An actor system with a <see cref="PeerCertificate"/> in its setup.</param>
    /// <param name="config">The transport's section, with <c>hostname</c>, <c>port</c> and optionally <c>public-hostname</c>.</param>
    public SecureTransport(ActorSystem system, Config config)
    {
        (System, Config) = (system, config);
        SchemeIdentifier = "tcp";
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size", null) ?? 128_000;
        _certificate = system.Settings.Setup.Get<PeerCertificate>().Value;
        _endpoint = new DnsEndPoint(config.GetString("hostname"), config.GetInt("port"));
        _self = new Address(SchemeIdentifier, system.Name, config.GetString("public-hostname", _endpoint.Host), _endpoint.Port);
        _log = Logging.GetLogger(system, GetType());
    }

    /// <inheritdoc/>
    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        _socket = StreamSocket.Listen(_endpoint);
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
            using var timeout = new CancellationTokenSource(HandshakeTimeout);
            await socket.ConnectAsync(host, port, timeout.Token).ConfigureAwait(false);
            stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await stream.AuthenticateAsClientAsync(_certificate.ConnectOptions(host), timeout.Token).ConfigureAwait(false);
            return Begin(stream, remoteAddress);
        }
        catch (Exception failure) when (IsConnectionFailure(failure))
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
        var eventListener = await _listener.Task.ConfigureAwait(false);
        while (true)
        {
            try
            {
                var socket = await listener.AcceptAsync().ConfigureAwait(false);
                var pendingMax = OpenFileLimit.IsReserved(socket) ? OpenFileLimit.ReservedHandshakesMax : PendingHandshakesMax;
                lock (_lock)
                {
                    while (_pendingHandshakes.Count >= pendingMax)
                    {
                        _pendingHandshakes[0].Dispose();
                        _pendingHandshakes.RemoveAt(0);
                    }

                    _pendingHandshakes.Add(socket);
                }

                _ = AuthenticateAsync(socket, eventListener);
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                if (listener.SafeHandle.IsClosed)
                    return;
                await Task.Delay(AcceptBackoff).ConfigureAwait(false); // Out of file descriptors, or the peer disconnected early.
            }
        }
    }

    private async Task AuthenticateAsync(Socket socket, IAssociationEventListener eventListener)
    {
        SslStream? stream = null;
        try
        {
            (socket.Blocking, socket.NoDelay) = (true, true); // NetworkStream requires a blocking socket.
            var from = (IPEndPoint)socket.RemoteEndPoint!;
            stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            using var timeout = new CancellationTokenSource(HandshakeTimeout);
            await stream.AuthenticateAsServerAsync(_certificate.AcceptOptions(), timeout.Token).ConfigureAwait(false);
            if (!_certificate.MatchesAnyServer(stream.RemoteCertificate))
                throw new AuthenticationException("its certificate does not match any configured host");
            bool isStillPending;
            lock (_lock)
                isStillPending = _pendingHandshakes.Remove(socket);
            if (isStillPending)
            {
                var remote = new Address(SchemeIdentifier, System.Name, $"{from.Address}", from.Port);
                eventListener.Notify(new InboundAssociation(Begin(stream, remote)));
                return;
            }
        }
        catch (Exception failure) when (IsConnectionFailure(failure))
        {
            if (failure is AuthenticationException)
                Warn(failure);
        }

        lock (_lock)
            _pendingHandshakes.Remove(socket);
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
    private void Warn(Exception failure)
    {
        lock (_lock)
        {
            if (DateTime.UtcNow < _nextWarningAt)
                return;
            _nextWarningAt = DateTime.UtcNow + WarningInterval;
        }

        var problem = failure.GetBaseException().Message;
        _log.Warning("Rejected a connection to the cluster port that did not authenticate as a server of this cluster: {0}", problem);
    }

    private static bool IsConnectionFailure(Exception failure) =>
        failure is IOException or SocketException or AuthenticationException or OperationCanceledException or ObjectDisposedException
            or InvalidOperationException;
}
