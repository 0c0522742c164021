using System.Net;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// The stream on which this server sends to one peer. It connects on demand. While the peer is unreachable, messages are dropped and the
/// protocol retransmits, so nothing accumulates for a server that may never return.
/// </summary>
/// <param name="loop">The event loop that owns the socket. All methods must be called on its thread.</param>
/// <param name="self">This server's ordinal.</param>
/// <param name="peer">The peer's ordinal.</param>
/// <param name="endpoint">The peer's stream endpoint.</param>
/// <param name="certificate">The certificate for mutual TLS; null for plain TCP.</param>
/// <param name="log">Receives the problems that an operator must fix.</param>
/// <param name="heap">Limits the queued messages.</param>
internal sealed class OutgoingStream(
    EventLoop loop, ReplicaId self, ReplicaId peer, DnsEndPoint endpoint, PeerCertificate? certificate, ILoggingAdapter log,
    HeapTable heap)
    : LoopMember(loop), IDisposable
{
    private const int Resolved = 1;

    /// <summary>The timeout for connecting, and again for receiving the peer's greeting.</summary>
    private const long ConnectTimeoutMilliseconds = 1000;

    /// <summary>The maximum back-off between connection attempts, which bounds the time to reach a restarted server.</summary>
    private const long BackoffMillisecondsMax = 100;
    private const long BackoffMillisecondsMin = 10;

    /// <summary>The back-off after a TLS failure. Fixing that takes an operator, and each handshake costs both sides CPU time.</summary>
    private const long TlsFailureBackoffMilliseconds = 1000;

    /// <summary>The maximum packets (1 MiB) per call, so that a fast reader cannot monopolize the thread.</summary>
    private const int PacketsPerSend = 16;

    /// <summary>
    /// Bulk data is sent only while fewer bytes than this are in flight. The kernel buffers would hold ten times as much, and a heartbeat
    /// queued after that would reach a busy peer too late to renew its lease.
    /// </summary>
    private const long InFlightBytesMax = 4 * 1024 * 1024;

    /// <summary>The in-flight limit for broadcasts. It is lower, so that bulk data does not queue behind them.</summary>
    private const long BroadcastInFlightBytesMax = InFlightBytesMax / 4;

    /// <summary>The packet that is being sent. It contains only complete frames.</summary>
    private readonly byte[] _packet = GC.AllocateUninitializedArray<byte>(StreamFormat.PacketBytes);
    private int _sent;
    private int _filled;

    /// <summary>The bytes sent that the peer has not acknowledged with a receipt.</summary>
    private long _inFlightBytes;

    private Phase _phase;
    private PolledConnection? _connection;
    private IPAddress[] _addresses = [];
    private int _attempts;

    /// <summary>The greetings that have timed out, and the TLS handshakes that have failed, since the stream was last open.</summary>
    private int _lateGreetings, _failedHandshakes;

    /// <summary>The deadline of the current phase, or the end of the back-off.</summary>
    private long _until;
    private string? _lastWarning;

    private enum Phase
    {
        /// <summary>The first message after the back-off starts a connection attempt.</summary>
        Disconnected,

        /// <summary>Waiting for the DNS lookup.</summary>
        Resolving,
        Connecting,

        /// <summary>Waiting for the peer's greeting, which confirms its identity.</summary>
        Greeting,
        Open,
    }

    public Outbox Outbox { get; } = new(heap);

    /// <summary>Answers a refusal; null to close the connection without an answer.</summary>
    public StreamClaims? Claims { get; init; }

    /// <summary>Queues a message for the next <see cref="Flush"/>. During a back-off the message is dropped.</summary>
    public void Add(Part to, PeerMessage message)
    {
        if (_phase != Phase.Disconnected || EventLoop.Clock >= _until)
            Outbox.Add(to, message);
        else
            message.Message.Release();
    }

    /// <summary>Queues a gateway broadcast for the next <see cref="Flush"/>. During a back-off the broadcast is dropped.</summary>
    public void AddBroadcast(ReadOnlyMemory<byte> bytes)
    {
        if (_phase != Phase.Disconnected || EventLoop.Clock >= _until)
            Outbox.AddBroadcast(bytes);
    }

    /// <summary>Sends as many queued messages as possible, connecting first if necessary.</summary>
    public void Flush()
    {
        try
        {
            if (_phase == Phase.Open)
                Send();
            else if (_phase == Phase.Disconnected && EventLoop.Clock >= _until)
                Resolve();
        }
        catch (Exception failure)
        {
            OnFailure(failure); // A stream failure must not propagate to the running actor.
        }
    }

    /// <summary>
    /// Closes the connection and discards queued messages. Bytes already written to the socket are normally still delivered.
    /// </summary>
    public void Dispose()
    {
        _phase = Phase.Disconnected;
        Outbox.Clear();
        _sent = _filled = 0;
        _connection?.Dispose();
        _connection = null;
    }

    /// <summary>Closes the connection for good, because the peer has another address or has left the cluster.</summary>
    public void Retire()
    {
        Dispose();
        _until = long.MaxValue;
    }

    /// <inheritdoc/>
    public override void OnReady(int ready)
    {
        switch (_phase)
        {
            case Phase.Connecting:
                SendGreeting();
                break;
            case Phase.Greeting:
                ReceiveGreeting();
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
        if (_phase == Phase.Greeting && ++_lateGreetings > 1)
            Warn("does not respond (it is frozen, or not an AkkaKv server)");
        else if (_phase is Phase.Greeting or Phase.Connecting)
            Retry(); // A single late greeting may just be a busy peer that verifies its first certificate.
    }

    /// <inheritdoc/>
    public override void OnFailure(Exception failure)
    {
        log.Error(failure, "The stream to {0}:{1} failed", endpoint.Host, endpoint.Port);
        Retry();
    }

    private void Resolve()
    {
        _phase = Phase.Resolving;
        if (IPAddress.TryParse(endpoint.Host, out var address))
        {
            _addresses = [address];
            Connect();
            return;
        }

        // Resolve for every connection, because a server's address can change. If DNS fails, use the previous addresses.
        Dns.GetHostAddressesAsync(endpoint.Host).ContinueWith(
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
        var address = _addresses.Length == 0 ? IPAddress.None : _addresses[_attempts % _addresses.Length];
        if (address.Equals(IPAddress.None) || !StreamSocket.TryConnect(new IPEndPoint(address, endpoint.Port), out var socket))
        {
            Retry();
            return;
        }

        _phase = Phase.Connecting;
        _connection = certificate is null
            ? new PolledSocket(this, socket, NativeSocket.Out)
            : certificate.Connect(this, socket, endpoint.Host);
        StartTimeout();
    }

    private void StartTimeout()
    {
        _until = EventLoop.Clock + ConnectTimeoutMilliseconds;
        Loop.ScheduleTimer(this, _until);
    }

    private void SendGreeting()
    {
        Span<byte> greeting = stackalloc byte[StreamFormat.GreetingBytes];
        StreamFormat.WriteGreeting(greeting, self, peer);
        if (_connection!.Send(greeting) != greeting.Length)
        {
            OnHandshakeFailed((_connection as TlsConnection)?.HandshakeError);
            return;
        }

        _phase = Phase.Greeting;
        _connection.SetInterest(NativeSocket.In);
        StartTimeout();
    }

    private void ReceiveGreeting()
    {
        // The greeting is the first data on the connection, so it arrives in a single read.
        Span<byte> bytes = stackalloc byte[StreamFormat.RefusalBytes];
        var received = _connection!.Receive(bytes);
        if (received <= 0)
        {
            OnHandshakeFailed(_connection is TlsConnection ? "it closed the connection" : null);
            return;
        }

        if (StreamFormat.ReadGreeting(bytes[..received]) is not { Version: > 0 } greeting)
            Warn("is not an AkkaKv server");
        else if (greeting.Version != StreamFormat.Version)
            Warn($"uses stream version {greeting.Version}, but this server uses {StreamFormat.Version}");
        else if (greeting.From != peer || greeting.To != self)
            OnRefused(greeting, bytes[StreamFormat.GreetingBytes..received]);
        else
            Open();
    }

    /// <param name="greeting">The peer's greeting.</param>
    /// <param name="cluster">The peer's cluster; empty if its release does not send it.</param>
    private void OnRefused(StreamFormat.Greeting greeting, ReadOnlySpan<byte> cluster)
    {
        string? problem = null;
        if (Claims is not null && cluster.Length == StreamFormat.RefusalBytes - StreamFormat.GreetingBytes)
        {
            _ = _connection!.Send(Claims.ClaimOn(peer));
            problem = Claims.ExplainRefusal(new ClusterId(new Guid(cluster)));
        }

        Warn(problem ?? (greeting.To == StreamFormat.NoMember
            ? "does not list this server as a member (it was recovered into a new cluster, one of the two has missed a change, or this "
                + "server's certificate is for another host)"
            : "is not the server that akkakv.servers lists for this address"));
    }

    private void Open()
    {
        _phase = Phase.Open;
        (_attempts, _lateGreetings, _failedHandshakes) = (0, 0, 0);
        _inFlightBytes = 0;
        _lastWarning = null;
        Send();
    }

    /// <returns>False if the connection is closed.</returns>
    private bool TryReadReceipts()
    {
        Span<byte> receipts = stackalloc byte[64];
        var count = _connection!.Receive(receipts);
        if (count is 0 or NativeSocket.Broken)
        {
            Retry();
            return false;
        }

        _inFlightBytes -= Math.Max(count, 0) * (long)StreamFormat.ReceiptBytes;
        return true;
    }

    private void Send()
    {
        for (var packets = 0; packets < PacketsPerSend; packets++)
        {
            if (_sent == _filled)
            {
                (_sent, _filled) =
                    (0, Outbox.Fill(_packet, _inFlightBytes < InFlightBytesMax, _inFlightBytes < BroadcastInFlightBytesMax));
            }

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
            _inFlightBytes += sent;
        }

        _connection!.SetInterest(NativeSocket.In | NativeSocket.Out);
    }

    /// <summary>Handles a connection that closed before the peer's greeting.</summary>
    /// <param name="problem">The possible TLS failure, or null.</param>
    private void OnHandshakeFailed(string? problem)
    {
        if (problem is null || ++_failedHandshakes == 1)
        {
            Retry(); // A single failure may just be a peer that exited during the handshake.
            return;
        }

        Warn($"is not trusted, or does not trust this server: {problem}");
        _until = EventLoop.Clock + TlsFailureBackoffMilliseconds;
    }

    private void Warn(string problem)
    {
        if (_lastWarning != problem)
            log.Warning("The process at {0}:{1} {2}; messages to it are dropped", endpoint.Host, endpoint.Port, problem);
        _lastWarning = problem;
        Retry();
    }

    /// <summary>
    /// Closes the connection and backs off. The first retry after a working connection is immediate, because the peer may have restarted
    /// already.
    /// </summary>
    private void Retry()
    {
        Dispose();
        _until = EventLoop.Clock + Math.Min(_attempts * BackoffMillisecondsMin, BackoffMillisecondsMax);
        _attempts++;
    }
}
