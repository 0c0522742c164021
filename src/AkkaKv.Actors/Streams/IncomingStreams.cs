using System.Net;
using System.Net.Sockets;
using System.Runtime.Serialization;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// Accepts one stream from each other server, and passes on the links of other shards. Any other connection is closed as soon as it is
/// identified. Silent connections cannot lock a server out, because the oldest one is closed when the limit is reached.
/// </summary>
internal sealed class IncomingStreams : LoopMember, IDisposable
{
    /// <summary>The maximum number of connections that have not sent their greeting yet.</summary>
    private const int PendingHandshakesMax = 128;

    /// <summary>
    /// Less than <see cref="PendingHandshakesMax"/>, so that a prompt greeting is read before its connection can be evicted.
    /// </summary>
    private const int AcceptsPerEvent = 64;
    private const long GreetingTimeoutMilliseconds = 2000;
    private const long AcceptBackoffMilliseconds = 100;

    /// <summary>The minimum interval between warnings about one server, which reconnects immediately.</summary>
    private const long WarningIntervalMilliseconds = 60_000;

    private readonly ReplicaId _self;
    private readonly Action<ReplicaId, Part, ReadOnlyMemory<byte>> _deliver;
    private readonly PeerAddresses _addresses;
    private readonly IncomingStream?[] _peers = new IncomingStream?[Limits.ReplicasMax];
    private readonly List<IncomingStream> _pendingHandshakes = [];
    private readonly long[] _nextWarningAt = new long[Limits.ReplicasMax];
    private long _nextAuthenticationWarningAt;
    private PolledSocket? _listener;
    private Socket? _socket;

    /// <param name="loop">The event loop that owns the sockets.</param>
    /// <param name="self">This server's ordinal.</param>
    /// <param name="addresses">The servers that may connect, and this server's own address.</param>
    /// <param name="deliver">
    /// Receives each message with its sender and recipient. Throwing a <see cref="SerializationException"/> closes the stream.
    /// </param>
    /// <param name="certificate">The certificate for mutual TLS; null for plain TCP.</param>
    /// <param name="log">Receives the problems that an operator must fix.</param>
    public IncomingStreams(
        EventLoop loop,
        ReplicaId self,
        PeerAddresses addresses,
        Action<ReplicaId, Part, ReadOnlyMemory<byte>> deliver,
        PeerCertificate? certificate,
        ILoggingAdapter log)
        : base(loop)
    {
        _self = self;
        _deliver = deliver;
        _addresses = addresses;
        Certificate = certificate;
        Log = log;
    }

    public PeerCertificate? Certificate { get; }

    public ILoggingAdapter Log { get; }

    /// <summary>Takes over the connections from other shards; null to close them.</summary>
    public IncomingLinks? Links { get; init; }

    /// <summary>Receives the claims of refused connections; null to drop them.</summary>
    public StreamClaims? Claims { get; init; }

    /// <summary>The host to bind; null for this server's host in the roster.</summary>
    public string? BindHost { get; init; }

    private DnsEndPoint Endpoint => new(BindHost ?? _addresses[_self]!.Host, _addresses[_self]!.StreamPort);

    /// <summary>Starts listening, unless already started.</summary>
    /// <exception cref="SocketException">The port cannot be bound.</exception>
    public void Listen()
    {
        if (_listener is not null)
            return;
        _socket = StreamSocket.Listen(Endpoint);
        _listener = new PolledSocket(this, _socket, NativeSocket.In);
    }

    /// <summary>Closes the listener and all streams.</summary>
    public void Dispose()
    {
        _listener?.Dispose();
        _listener = null;
        foreach (var stream in _peers.Concat(_pendingHandshakes).ToList())
            stream?.Dispose();
    }

    /// <summary>Logs why a server's stream is rejected. Rate-limited per server.</summary>
    public void Warn(ReplicaId server, string problem)
    {
        var now = EventLoop.Clock;
        if (_addresses[server] is not { } address || now < _nextWarningAt[server.Ordinal])
            return;
        _nextWarningAt[server.Ordinal] = now + WarningIntervalMilliseconds;
        Log.Warning("{0}:{1} {2}; closing its stream", address.Host, address.StreamPort, problem);
    }

    /// <summary>Logs a connection that failed TLS authentication. Rate-limited.</summary>
    public void WarnUnauthenticated(string problem)
    {
        var now = EventLoop.Clock;
        if (now < _nextAuthenticationWarningAt)
            return;
        _nextAuthenticationWarningAt = now + WarningIntervalMilliseconds;
        Log.Warning("Rejected a connection to the stream port that did not authenticate as a server of this cluster: {0}", problem);
    }

    public void Deliver(ReplicaId from, Part to, ReadOnlyMemory<byte> message) => _deliver(from, to, message);

    /// <summary>
    /// Refuses a greeting whose sender has another roster: its ordinals or its certificate are not those of a known peer.
    /// </summary>
    /// <returns>True if it has done so. The sender may then follow up with a claim.</returns>
    public bool TryRefuse(StreamFormat.Greeting greeting, PolledConnection connection)
    {
        var isKnown = _addresses[greeting.From] is not null && greeting.From != _self;
        if (isKnown && greeting.To == _self && connection is TlsConnection secure
            && !PeerCertificate.MatchesHost(secure.PeerCertificate, _addresses[greeting.From]!.Host))
        {
            Warn(greeting.From, "presented a certificate for another host");
            isKnown = false;
        }

        if (isKnown && greeting.To == _self)
            return false;

        Span<byte> reply = stackalloc byte[StreamFormat.RefusalBytes];
        StreamFormat.WriteGreeting(reply, _self, isKnown ? greeting.From : StreamFormat.NoMember);
        (Claims?.Cluster ?? ClusterId.None).Value.TryWriteBytes(reply[StreamFormat.GreetingBytes..]);
        _ = connection.Send(reply);
        return true;
    }

    /// <summary>Passes on the claim of a refused connection. A stranger's can only keep an empty server waiting.</summary>
    public void OnClaim(Claim claim, PolledConnection connection)
    {
        var isStranger = connection is TlsConnection secure && !Certificate!.IsOfOwnServer(secure.PeerCertificate);
        Claims?.OnReceived(isStranger ? claim with { Cluster = ClusterId.None, IsProven = false } : claim);
    }

    /// <summary>Validates a known server's greeting. Its new stream replaces its previous one, which may be half-open.</summary>
    /// <returns>True if the sender has the same stream version.</returns>
    public bool Accept(IncomingStream stream, StreamFormat.Greeting greeting, PolledConnection connection)
    {
        var ordinal = greeting.From.Ordinal;

        // Reply even to a peer that is about to be rejected, so that it can log the reason.
        Span<byte> reply = stackalloc byte[StreamFormat.GreetingBytes];
        StreamFormat.WriteGreeting(reply, _self, greeting.From);
        _ = connection.Send(reply);

        if (greeting.Version != StreamFormat.Version)
        {
            Warn(greeting.From, $"uses stream version {greeting.Version}, but this server uses {StreamFormat.Version}");
            return false;
        }

        _pendingHandshakes.Remove(stream);
        _peers[ordinal]?.Dispose();
        _peers[ordinal] = stream;
        return true;
    }

    /// <summary>Closes a server's stream, so that its next one is checked against its current address.</summary>
    public void Close(ReplicaId server) => _peers[server.Ordinal]?.Dispose();

    public void Remove(IncomingStream stream)
    {
        if (stream.Peer is { } peer && _peers[peer.Ordinal] == stream)
            _peers[peer.Ordinal] = null;
        else
            _pendingHandshakes.Remove(stream);
    }

    /// <inheritdoc/>
    public override void OnReady(int ready)
    {
        for (var i = 0; i < AcceptsPerEvent && TryAccept() && _socket!.Poll(0, SelectMode.SelectRead); i++)
        {
        }
    }

    /// <inheritdoc/>
    public override void OnTimer() => _listener?.SetInterest(NativeSocket.In);

    /// <inheritdoc/>
    public override void OnFailure(Exception failure) => Log.Error(failure, "A stream could not be accepted");

    /// <summary>Accepts a connection. Returns true if another may be accepted in the same event.</summary>
    private bool TryAccept()
    {
        Socket? socket = null;
        try
        {
            socket = _socket!.Accept();
            StreamSocket.Prepare(socket);
        }
        catch (SocketException e)
        {
            socket?.Dispose(); // The peer has already disconnected.
            if (socket is null && e.SocketErrorCode != SocketError.WouldBlock)
                PauseAccepting();
            return socket is not null;
        }

        var isReserved = OpenFileLimit.IsReserved(socket);
        while (_pendingHandshakes.Count >= (isReserved ? OpenFileLimit.ReservedHandshakesMax : PendingHandshakesMax))
            _pendingHandshakes[0].Dispose();
        var stream = new IncomingStream(this, socket);
        _pendingHandshakes.Add(stream);
        Loop.ScheduleTimer(stream, EventLoop.Clock + GreetingTimeoutMilliseconds);

        // Under the lower limit, further accepts could evict this connection before its greeting is read.
        return !isReserved;
    }

    /// <summary>
    /// Pauses accepting after an error such as running out of file descriptors, which would otherwise repeat in a busy loop.
    /// </summary>
    private void PauseAccepting()
    {
        _listener!.SetInterest(0);
        Loop.ScheduleTimer(this, EventLoop.Clock + AcceptBackoffMilliseconds);
    }
}
