using System.Net;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// The stream on which this server speaks to another one. It connects when there is something to say. While the other cannot be reached,
/// mail is dropped and the protocol asks again: nothing is kept for a server that may never come back.
/// </summary>
/// <param name="loop">Where it lives; all methods are for its thread.</param>
/// <param name="self">This server.</param>
/// <param name="peer">The other one.</param>
/// <param name="place">Where the other one listens for streams.</param>
/// <param name="certificate">By which servers know each other; null where they believe everybody.</param>
/// <param name="log">For what an operator has to mend.</param>
internal sealed class OutgoingStream(
    EventLoop loop, ReplicaId self, ReplicaId peer, DnsEndPoint place, PeerCertificate? certificate, ILoggingAdapter log)
    : LoopMember(loop), IDisposable
{
    private const int Resolved = 1;

    /// <summary>For a connection to come about and to be greeted.</summary>
    private const long PatienceMilliseconds = 1000;

    /// <summary>Between two tries, at most: a server that was started again is spoken to so soon.</summary>
    private const long PauseMillisecondsMax = 100;
    private const long PauseMillisecondsMin = 10;

    /// <summary>The same when one does not trust the other: to mend that takes people, and each try costs both some time.</summary>
    private const long DistrustMilliseconds = 1000;

    /// <summary>So much is written in a turn, 1 MiB: then others of this thread have theirs, however fast the other one reads.</summary>
    private const int PacketsAtOnce = 16;

    /// <summary>
    /// Bytes that may be under way when clients' data is sent. The kernels would take ten times as much, and a heartbeat behind it would
    /// come too late for a lease when the other server is busy and reads slowly.
    /// </summary>
    private const long UnreadBytesMax = 4 * 1024 * 1024;

    /// <summary>The same for broadcasts: less, so that clients' data does not have to queue behind them.</summary>
    private const long UnreadBeforeBroadcastsMax = UnreadBytesMax / 4;

    private readonly Outbox _outbox = new();

    /// <summary>What is being sent: whole frames.</summary>
    private readonly byte[] _packet = GC.AllocateUninitializedArray<byte>(StreamFormat.PacketBytes);
    private int _sent;
    private int _filled;

    /// <summary>Bytes that the other one has not read yet, as far as is known.</summary>
    private long _unread;

    private Phase _phase;
    private PolledConnection? _connection;
    private IPAddress[] _addresses = [];
    private int _tries;

    /// <summary>When the phase must be over, or the pause is.</summary>
    private long _until;
    private string? _complaint;

    private enum Phase
    {
        /// <summary>Not connected; the next mail after the pause begins to connect.</summary>
        Away,

        /// <summary>Waits for the address of the host.</summary>
        Resolving,
        Connecting,

        /// <summary>Waits to be greeted back: until then, the other may be anything.</summary>
        Greeting,
        Open,
    }

    /// <summary>Takes a message along with the next <see cref="Flush"/>.</summary>
    public void Add(Part to, PeerMessage message)
    {
        if (_phase != Phase.Away || EventLoop.Clock >= _until)
            _outbox.Add(to, message);
    }

    /// <summary>The same for what this server's gateway says to the other one's.</summary>
    public void AddBroadcast(ReadOnlyMemory<byte> bytes)
    {
        if (_phase != Phase.Away || EventLoop.Clock >= _until)
            _outbox.AddBroadcast(bytes);
    }

    /// <summary>Sends what was added, as far as there is room.</summary>
    public void Flush()
    {
        try
        {
            if (_phase == Phase.Open)
                Send();
            else if (_phase == Phase.Away && EventLoop.Clock >= _until)
                Resolve();
        }
        catch (Exception failure)
        {
            OnFailure(failure); // It is this stream's alone, not of the actor whose turn it is.
        }
    }

    /// <summary>Ends the connection. What was sent still arrives, as a rule.</summary>
    public void Dispose()
    {
        _phase = Phase.Away;
        _outbox.Clear();
        _sent = _filled = 0;
        _connection?.Dispose();
        _connection = null;
    }

    /// <inheritdoc/>
    public override void OnReady(int ready)
    {
        switch (_phase)
        {
            case Phase.Connecting:
                Greet();
                break;
            case Phase.Greeting:
                OnGreeted();
                break;
            case Phase.Open:
                if ((ready & ~NativeSocket.Out) == 0 || TryReadReceipts())
                    Send();
                break;
        }
    }

    /// <inheritdoc/>
    public override void OnSignals(int signals)
    {
        if (_phase == Phase.Resolving)
            Connect();
    }

    /// <inheritdoc/>
    public override void OnTimer()
    {
        if (EventLoop.Clock < _until)
            return;
        if (_phase == Phase.Greeting)
            Complain("says nothing: it is frozen, or no server of AkkaKv");
        else if (_phase == Phase.Connecting)
            Retry();
    }

    /// <inheritdoc/>
    public override void OnFailure(Exception failure)
    {
        log.Error(failure, "The stream to {0}:{1} failed", place.Host, place.Port);
        Retry();
    }

    private void Resolve()
    {
        _phase = Phase.Resolving;
        if (IPAddress.TryParse(place.Host, out var address))
        {
            _addresses = [address];
            Connect();
            return;
        }

        // Anew for each connection: the name of a server that moved leads somewhere else. Where it led before is good enough while nobody
        // can say.
        Dns.GetHostAddressesAsync(place.Host).ContinueWith(
            found =>
            {
                if (found.IsCompletedSuccessfully)
                    _addresses = found.Result;
                Post(Resolved);
            },
            TaskScheduler.Default);
    }

    private void Connect()
    {
        var address = _addresses.Length == 0 ? IPAddress.None : _addresses[_tries % _addresses.Length];
        if (address.Equals(IPAddress.None) || !StreamSocket.TryConnect(new IPEndPoint(address, place.Port), out var socket))
        {
            Retry();
            return;
        }

        _phase = Phase.Connecting;
        _connection = certificate is null
            ? new PolledSocket(this, socket, NativeSocket.Out)
            : certificate.Connect(this, socket, place.Host);
        _until = EventLoop.Clock + PatienceMilliseconds;
        Loop.ScheduleTimer(this, _until);
    }

    private void Greet()
    {
        Span<byte> greeting = stackalloc byte[StreamFormat.GreetingBytes];
        StreamFormat.WriteGreeting(greeting, self, peer);
        if (_connection!.Send(greeting) != greeting.Length)
        {
            GiveUp((_connection as TlsConnection)?.HandshakeError);
            return;
        }

        _phase = Phase.Greeting;
        _connection.SetInterest(NativeSocket.In);
    }

    private void OnGreeted()
    {
        // It comes in one piece: nothing was sent before it.
        Span<byte> bytes = stackalloc byte[StreamFormat.GreetingBytes];
        var received = _connection!.Receive(bytes);
        if (received <= 0)
        {
            GiveUp(_connection is TlsConnection ? "it hangs up" : null);
            return;
        }

        if (StreamFormat.ReadGreeting(bytes[..received]) is not { Version: > 0 } greeting)
            Complain("is no server of AkkaKv");
        else if (greeting.Version != StreamFormat.Version)
            Complain($"speaks version {greeting.Version} between servers, and this server version {StreamFormat.Version}");
        else if (greeting.From != peer || greeting.To != self)
            Complain("is another server than akkakv.servers says here");
        else
            Open();
    }

    private void Open()
    {
        _phase = Phase.Open;
        _tries = 0;
        _unread = 0;
        _complaint = null;
        Send();
    }

    /// <returns>False when the stream has ended.</returns>
    private bool TryReadReceipts()
    {
        Span<byte> receipts = stackalloc byte[64];
        var count = _connection!.Receive(receipts);
        if (count is 0 or NativeSocket.Broken)
        {
            Retry();
            return false;
        }

        _unread -= Math.Max(count, 0) * (long)StreamFormat.ReceiptBytes;
        return true;
    }

    private void Send()
    {
        for (var packets = 0; packets < PacketsAtOnce; packets++)
        {
            if (_sent == _filled)
                (_sent, _filled) = (0, _outbox.Fill(_packet, _unread < UnreadBytesMax, _unread < UnreadBeforeBroadcastsMax));
            if (_filled == 0)
            {
                _connection!.SetInterest(NativeSocket.In);
                return;
            }

            var sent = _connection!.Send(_packet.AsSpan(_sent, _filled - _sent));
            if (sent == NativeSocket.WouldBlock)
                break;
            if (sent == NativeSocket.Broken)
            {
                Retry();
                return;
            }

            _sent += sent;
            _unread += sent;
        }

        _connection!.SetInterest(NativeSocket.In | NativeSocket.Out);
    }

    /// <summary>It has not greeted.</summary>
    /// <param name="problem">Why it may not be trusted, or not trust this server; null for no such reason.</param>
    private void GiveUp(string? problem)
    {
        if (problem is null || _tries == 0)
        {
            Retry(); // Once may be a server that has ended in that moment.
            return;
        }

        Complain($"is not trusted, or does not trust this server: {problem}");
        _until = EventLoop.Clock + DistrustMilliseconds;
    }

    private void Complain(string complaint)
    {
        if (_complaint != complaint)
            log.Warning("What listens at {0}:{1} {2}; it gets no mail", place.Host, place.Port, complaint);
        _complaint = complaint;
        Retry();
    }

    /// <summary>At once when the connection had been good: its server may be there again already.</summary>
    private void Retry()
    {
        Dispose();
        _until = EventLoop.Clock + Math.Min(_tries * PauseMillisecondsMin, PauseMillisecondsMax);
        _tries++;
    }
}
