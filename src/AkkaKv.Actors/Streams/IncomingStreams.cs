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
/// Listens for the streams of the other servers: one from each. Whoever else connects is sent away as soon as that shows, and a flood of
/// those that say nothing keeps no server out: the oldest of them gives way.
/// </summary>
internal sealed class IncomingStreams : LoopMember, IDisposable
{
    /// <summary>Connections that have not greeted yet.</summary>
    private const int StrangersMax = 128;

    /// <summary>Fewer than the strangers there may be: whoever greets at once is heard before he could have to give way.</summary>
    private const int AcceptsAtOnce = 64;
    private const long GreetingMilliseconds = 2000;
    private const long RestMilliseconds = 100;

    /// <summary>Between two complaints of one server: it will try again at once.</summary>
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

    /// <param name="loop">Where it lives.</param>
    /// <param name="self">This server.</param>
    /// <param name="places">Where the servers listen for streams, in the order of slots.</param>
    /// <param name="deliver">
    /// Takes what arrives, by whom it was said and for whom. A <see cref="SerializationException"/>, as it cannot be read, ends the stream.
    /// </param>
    /// <param name="certificate">By which servers know each other; null where they believe everybody.</param>
    /// <param name="log">For what an operator has to mend.</param>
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

    /// <summary>Begins to listen, unless it does.</summary>
    /// <exception cref="SocketException">The port cannot be used.</exception>
    public void Listen()
    {
        if (_listener is not null)
            return;
        _socket = StreamSocket.Listen(_places[_self.Slot]);
        _listener = new PolledSocket(this, _socket, NativeSocket.In);
    }

    /// <summary>Ends all.</summary>
    public void Dispose()
    {
        _listener?.Dispose();
        _listener = null;
        foreach (var stream in _peers.Concat(_strangers).ToList())
            stream?.Dispose();
    }

    /// <summary>Tells the operator why a server is not heard.</summary>
    public void Complain(ReplicaId server, string complaint)
    {
        var now = EventLoop.Clock;
        if (now < _quietUntil[server.Slot])
            return;
        _quietUntil[server.Slot] = now + ComplaintMilliseconds;
        Log.Warning("{0}:{1} {2}; it is not heard", _places[server.Slot].Host, _places[server.Slot].Port, complaint);
    }

    /// <summary>The same of one that cannot prove to be a server.</summary>
    public void ComplainOfStranger(string problem)
    {
        var now = EventLoop.Clock;
        if (now < _quietOfStrangersUntil)
            return;
        _quietOfStrangersUntil = now + ComplaintMilliseconds;
        Log.Warning("Somebody who came to the stream port is no server of this cluster, and is not heard: {0}", problem);
    }

    public void Deliver(ReplicaId from, Part to, byte[] message) => _deliver(from, to, message);

    /// <summary>A stream has greeted. A server that connects anew has given up its former stream, whether that shows or not.</summary>
    /// <returns>Whether it is one of the others, and speaks as this one does.</returns>
    public bool Accept(IncomingStream stream, StreamFormat.Greeting greeting, PolledConnection connection)
    {
        var slot = greeting.From.Slot;
        if (connection is TlsConnection secure && slot < _peers.Length && !PeerCertificate.IsOf(secure.PeerCertificate, _places[slot].Host))
        {
            Complain(greeting.From, "greets with a certificate for another host");
            return false;
        }

        // Also to one that is refused: it says in its own log why.
        Span<byte> answer = stackalloc byte[StreamFormat.GreetingBytes];
        StreamFormat.WriteGreeting(answer, _self, greeting.From);
        _ = connection.Send(answer);

        if (slot >= _peers.Length || greeting.From == _self || greeting.To != _self)
            return false;
        if (greeting.Version != StreamFormat.Version)
        {
            Complain(greeting.From, $"speaks version {greeting.Version} between servers, and this server version {StreamFormat.Version}");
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
            socket?.Dispose(); // It left already.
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

    /// <summary>Out of file descriptors, for example, which would be told again and again.</summary>
    private void Rest()
    {
        _listener!.SetInterest(0);
        Loop.ScheduleTimer(this, EventLoop.Clock + RestMilliseconds);
    }
}
