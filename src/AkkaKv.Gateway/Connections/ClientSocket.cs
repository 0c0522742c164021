using AkkaKv.Gateway.Pipelining;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Connections;

/// <summary>The result of <see cref="ClientSocket.Send"/>.</summary>
internal enum SendOutcome
{
    Complete,

    /// <summary>The socket's buffer or the loop's send budget is exhausted.</summary>
    Partial,
    Broken,
}

/// <summary>
/// Moves bytes between one client's TCP or TLS connection and its buffers. Used only on the loop's thread; any thread may read the
/// properties.
/// </summary>
internal sealed class ClientSocket(ClientLoop loop, IncomingClient incoming, long connectedAt) : IDisposable
{
    private readonly InputBacklog _backlog = new();
    private PolledConnection? _connection;

    /// <summary>How much of the current output has been sent.</summary>
    private int _sendOffset;

    public long Descriptor => _connection?.Descriptor ?? -1;

    /// <summary>The socket events that the loop reports, as <see cref="NativeSocket"/> flags.</summary>
    public int Interest => _connection?.Interest ?? 0;

    /// <summary>The input that <see cref="ReadAhead"/> has stored.</summary>
    public int BacklogBytes => _backlog.Bytes;

    /// <inheritdoc cref="InputBacklog.MemoryBytes"/>
    public int BacklogMemoryBytes => _backlog.MemoryBytes;

    public long BytesReceived { get; private set; }

    public long BytesSent { get; private set; }

    public long LastReceivedAt { get; private set; } = connectedAt;

    /// <summary>Registers the socket with the loop, unless that has been done.</summary>
    public void Open(LoopMember member) => _connection ??= incoming.Connect(member);

    public void Watch(int interest) => _connection!.SetInterest(interest);

    /// <summary>Makes the last reply leave in the same packet as the end of the connection.</summary>
    public void Cork() => _connection?.IsCorked = true;

    public void ShutdownSend() => _connection!.ShutdownSend();

    /// <summary>Adds input to a buffer, from the backlog if there is one. Returns as <see cref="PolledConnection.Receive"/> does.</summary>
    /// <param name="isFrugal">See <see cref="ReceiveBuffer.GetSpan"/>.</param>
    public int Receive(ReceiveBuffer input, bool isFrugal)
    {
        var free = input.GetSpan(isFrugal);
        var received = _backlog.Bytes > 0 ? _backlog.Take(free) : Count(_connection!.Receive(free));
        if (received > 0)
            input.Advance(received);
        return received;
    }

    /// <summary>Adds input to the backlog. Returns as <see cref="PolledConnection.Receive"/> does.</summary>
    public int ReadAhead() => Count(_backlog.Fill(_connection!));

    /// <summary>Drops input, using a buffer as scratch space. Returns as <see cref="PolledConnection.Receive"/> does.</summary>
    public int Discard(ReceiveBuffer input)
    {
        input.Consume(input.Unread.Length);
        return _connection!.Receive(input.GetSpan());
    }

    /// <summary>Sends as much of the output as possible, and clears it once all is sent.</summary>
    public SendOutcome Send(ReplyWriter output)
    {
        var left = loop.GetSendBudget();
        while (_sendOffset < output.Length)
        {
            var chunk = output.From(_sendOffset).Span;
            var sent = left <= 0 ? NativeSocket.WouldBlock : _connection!.Send(chunk[..Math.Min(chunk.Length, left)]);
            if (sent is NativeSocket.WouldBlock or NativeSocket.Broken)
                return sent == NativeSocket.Broken ? SendOutcome.Broken : SendOutcome.Partial;
            _sendOffset += sent;
            BytesSent += sent;
            loop.CountSent(sent);
            left -= sent;
        }

        _sendOffset = 0;
        output.Clear();
        return SendOutcome.Complete;
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _backlog.Dispose();
    }

    private int Count(int received)
    {
        if (received <= 0)
            return received;
        BytesReceived += received;
        loop.Statistics.BytesReceived += received;
        LastReceivedAt = loop.Now;
        return received;
    }
}
