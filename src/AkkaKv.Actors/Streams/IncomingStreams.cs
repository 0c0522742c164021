using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Serialization;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// Accepts one stream from each other server. Any other connection is closed as soon as it is identified. Silent connections cannot lock a
/// server out, because the oldest one is closed when the limit is reached.
/// </summary>
internal sealed class IncomingStreams : LoopMember, IDisposable
{
    /// <summary>The maximum number of connections that have not sent their greeting yet.</summary>
    private const int StrangersMax = 128;

    /// <summary>Less than <see cref="StrangersMax"/>, so that a prompt greeting is read before its connection can be evicted.</summary>
    private const int AcceptsAtOnce = 64;
    private const long GreetingMilliseconds = 2000;
    private const long RestMilliseconds = 100;

    /// <summary>The minimum interval between warnings about one server, which reconnects immediately.</summary>
    private const long ComplaintMilliseconds = 60_000;

    private readonly ReplicaId _self;
    private readonly Action<ReplicaId, Part, byte[]> _deliver;
    private readonly ImmutableArray<DnsEndPoint> _places;
    private readonly IncomingStream?[] _peers;
    private readonly List<IncomingStream> _strangers = [];
    private readonly long[] _quietUntil;
    private long _quietOfStrangersUntil;
    private PolledSocket? _listener;
    private Socket? _socket;

    /// <param name="loop">The event loop that owns the sockets.</param>
    /// <param name="self">This server's slot.</param>
    /// <param name="places">The stream endpoints of all servers, in slot order.</param>
    /// <param name="deliver">
    /// Receives each message with its sender and recipient. Throwing a <see cref="SerializationException"/> closes the stream.
    /// </param>
    /// <param name="certificate">The certificate for mutual TLS; null for plain TCP.</param>
    /// <param name="log">Receives the problems that an operator must fix.</param>
    public IncomingStreams(
        EventLoop loop,
        ReplicaId self,
        ImmutableArray<DnsEndPoint> places,
        Action<ReplicaId, Part, byte[]> deliver,
        PeerCertificate? certificate,
        ILoggingAdapter log)
        : base(loop)
    {
        _self = self;
        _deliver = deliver;
        _places = places;
        _peers = new IncomingStream?[places.Length];
        _quietUntil = new long[places.Length];
        Certificate = certificate;
        Log = log;
    }

    public PeerCertificate? Certificate { get; }

    public ILoggingAdapter Log { get; }

    /// <summary>Starts listening, unless already started.</summary>
    /// <exception cref="SocketException">The port cannot be bound.</exception>
    public void Listen()
    {
        if (_listener is not null)
            return;
        _socket = StreamSocket.Listen(_places[_self.Slot]);
        _listener = new PolledSocket(this, _socket, NativeSocket.In);
    }

    /// <summary>Closes the listener and all streams.</summary>
    public void Dispose()
    {
        _listener?.Dispose();
        _listener = null;
        foreach (var stream in _peers.Concat(_strangers).ToList())
            stream?.Dispose();
    }

    /// <summary>Logs why a server's stream is rejected. Rate-limited per server.</summary>
    public void Complain(ReplicaId server, string complaint)
    {
        var now = EventLoop.Clock;
        if (now < _quietUntil[server.Slot])
            return;
        _quietUntil[server.Slot] = now + ComplaintMilliseconds;
        Log.Warning("{0}:{1} {2}; closing its stream", _places[server.Slot].Host, _places[server.Slot].Port, complaint);
    }

    /// <summary>Logs a connection that failed TLS authentication. Rate-limited.</summary>
    public void ComplainOfStranger(string problem)
    {
        var now = EventLoop.Clock;
        if (now < _quietOfStrangersUntil)
            return;
        _quietOfStrangersUntil = now + ComplaintMilliseconds;
        Log.Warning("Rejected a connection to the stream port that did not authenticate as a server of this cluster: {0}", problem);
    }

    public void Deliver(ReplicaId from, Part to, byte[] message) => _deliver(from, to, message);

    /// <summary>Validates a stream's greeting. A new stream from a server replaces its previous one, which may be half-open.</summary>
    /// <returns>True if the sender is another configured server with the same stream version.</returns>
    public bool Accept(IncomingStream stream, StreamFormat.Greeting greeting, PolledConnection connection)
    {
        var slot = greeting.From.Slot;
        if (connection is TlsConnection secure && slot < _peers.Length && !PeerCertificate.IsOf(secure.PeerCertificate, _places[slot].Host))
        {
            Complain(greeting.From, "presented a certificate for another host");
            return false;
        }

        // Reply even to a peer that is about to be rejected, so that it can log the reason.
        Span<byte> answer = stackalloc byte[StreamFormat.GreetingBytes];
        StreamFormat.WriteGreeting(answer, _self, greeting.From);
        _ = connection.Send(answer);

        if (slot >= _peers.Length || greeting.From == _self || greeting.To != _self)
            return false;
        if (greeting.Version != StreamFormat.Version)
        {
            Complain(greeting.From, $"uses stream version {greeting.Version}, but this server uses {StreamFormat.Version}");
            return false;
        }

        _strangers.Remove(stream);
        _peers[slot]?.Dispose();
        _peers[slot] = stream;
        return true;
    }

    public void Remove(IncomingStream stream)
    {
        if (stream.Peer is { } peer && _peers[peer.Slot] == stream)
            _peers[peer.Slot] = null;
        else
            _strangers.Remove(stream);
    }

    /// <inheritdoc/>
    public override void OnReady(int ready)
    {
        for (var i = 0; i < AcceptsAtOnce && TryAccept() && _socket!.Poll(0, SelectMode.SelectRead); i++)
        {
        }
    }

    /// <inheritdoc/>
    public override void OnTimer() => _listener?.SetInterest(NativeSocket.In);

    /// <inheritdoc/>
    public override void OnFailure(Exception failure) => Log.Error(failure, "A stream could not be accepted");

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
                Rest();
            return socket is not null;
        }

        if (_strangers.Count >= StrangersMax)
            _strangers[0].Dispose();
        var stream = new IncomingStream(this, socket);
        _strangers.Add(stream);
        Loop.ScheduleTimer(stream, EventLoop.Clock + GreetingMilliseconds);
        return true;
    }

    /// <summary>
    /// Pauses accepting after an error such as running out of file descriptors, which would otherwise repeat in a busy loop.
    /// </summary>
    private void Rest()
    {
        _listener!.SetInterest(0);
        Loop.ScheduleTimer(this, EventLoop.Clock + RestMilliseconds);
    }
}
