using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Pipelining;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Connections;

/// <summary>The result of <see cref="ClientSocket.Send(ReplyWriter)"/>.</summary>
internal enum SendOutcome
{
    Complete,

    /// <summary>The socket's buffer, its part of the kernel's memory, or the loop's send budget is exhausted.</summary>
    Partial,
    Broken,
}

/// <summary>
/// Moves bytes between one client's TCP or TLS connection and its buffers. Used only on the loop's thread; any thread may read the
/// properties.
/// </summary>
internal sealed class ClientSocket(ClientLoop loop, IncomingClient incoming, SocketCharge charge, long connectedAt) : IDisposable
{
    private readonly InputBacklog _backlog = new();
    private PolledConnection? _connection;

    /// <summary>The output that precedes the processor's; null if there is none.</summary>
    private ReplyBacklog? _setAside;

    /// <summary>How much of the oldest output has been sent.</summary>
    private int _sendOffset;
    private bool _dropsOutput;

    public long Descriptor => _connection?.Descriptor ?? -1;

    /// <summary>The socket events that the loop reports, as <see cref="NativeSocket"/> flags.</summary>
    public int Interest => _connection?.Interest ?? 0;

    /// <summary>The input that <see cref="ReadAhead"/> has stored.</summary>
    public int BacklogBytes => _backlog.Bytes;

    /// <summary>The output that <see cref="SetAside"/> has stored.</summary>
    public long SetAsideBytes => _setAside?.Bytes ?? 0;

    /// <summary>The memory of the input that was read ahead, and of the output that was set aside.</summary>
    public long BacklogMemoryBytes => _backlog.MemoryBytes + (_setAside?.MemoryBytes ?? 0);

    public long BytesReceived { get; private set; }

    public long BytesSent { get; private set; }

    public long LastReceivedAt { get; private set; } = connectedAt;

    /// <summary>Registers the socket with the loop, unless that has been done.</summary>
    public void Open(LoopMember member)
    {
        if (_connection is not null)
            return;
        _connection = incoming.Connect(member);
        charge.Begin(_connection);
    }

    public void Watch(int interest) => _connection!.SetInterest(interest);

    /// <summary>Makes the last reply leave in the same packet as the end of the connection.</summary>
    public void Cork() => _connection?.IsCorked = true;

    public void ShutdownSend() => _connection!.ShutdownSend();

    /// <summary>Adds input to a buffer, from the backlog if there is one. Returns as <see cref="PolledConnection.Receive"/> does.</summary>
    /// <param name="isFrugal">See <see cref="ReceiveBuffer.GetSpan"/>.</param>
    public int Receive(ReceiveBuffer input, bool isFrugal)
    {
        var free = input.GetSpan(isFrugal);
        var received = _backlog.Bytes > 0 ? _backlog.Take(free) : ReceiveInto(free);
        if (received > 0)
            input.Advance(received);
        return received;
    }

    /// <summary>Adds input to the backlog. Returns as <see cref="PolledConnection.Receive"/> does.</summary>
    public int ReadAhead()
    {
        var received = Count(_backlog.Fill(_connection!));
        charge.OnTraffic(Math.Max(0, received));
        return received;
    }

    /// <summary>Drops input, using a buffer as scratch space. Returns as <see cref="PolledConnection.Receive"/> does.</summary>
    public int Discard(ReceiveBuffer input)
    {
        input.Consume(input.Unread.Length);
        return _connection!.Receive(input.GetSpan());
    }

    /// <summary>Sends as much as possible of what was set aside and then of the output, and clears the output once all is sent.</summary>
    public SendOutcome Send(ReplyWriter output)
    {
        var left = loop.GetSendBudget();
        while (_setAside?.First is { } earlier)
        {
            if (Send(earlier, ref left) is not SendOutcome.Complete and var unfinished)
                return unfinished;
            _setAside.RemoveFirst();
        }

        _setAside = null;
        var outcome = Send(output, ref left);
        if (outcome == SendOutcome.Complete)
            output.Clear();
        return outcome;
    }

    /// <summary>
    /// Stores the unsent part of the output for a later <see cref="Send(ReplyWriter)"/>. Returns the writer for further replies: the same
    /// one, now empty, or another if the socket has kept it.
    /// </summary>
    public ReplyWriter SetAside(ReplyWriter output)
    {
        var isOldest = SetAsideBytes == 0;
        _setAside ??= new ReplyBacklog();
        if (output.Length > ReplyBacklog.CopiedBytesMax)
        {
            _setAside.Add(output);
            return loop.Replies.Take();
        }

        _setAside.Copy(output, isOldest ? _sendOffset : 0);
        if (isOldest)
            _sendOffset = 0;
        output.Clear();
        return output;
    }

    /// <summary>Makes <see cref="Dispose"/> drop the output that the kernel holds.</summary>
    public void DropOutput() => _dropsOutput = true;

    public void Dispose()
    {
        charge.End();
        if (_dropsOutput)
            _connection?.Reset();
        else
            _connection?.Dispose();
        _backlog.Dispose();
        _setAside?.Dispose();
    }

    /// <param name="left">The rest of the loop's send budget, in bytes.</param>
    private SendOutcome Send(ReplyWriter output, ref int left)
    {
        while (_sendOffset < output.Length)
        {
            var chunk = output.From(_sendOffset).Span;
            var count = left <= 0 ? 0 : Math.Min(Math.Min(chunk.Length, left), charge.GetSendableBytes());
            var sent = count == 0 ? NativeSocket.WouldBlock : _connection!.Send(chunk[..count]);
            if (sent is NativeSocket.WouldBlock or NativeSocket.Broken)
                return sent == NativeSocket.Broken ? SendOutcome.Broken : SendOutcome.Partial;
            _sendOffset += sent;
            BytesSent += sent;
            loop.CountSent(sent);
            charge.OnSent(sent);
            left -= sent;
        }

        _sendOffset = 0;
        return SendOutcome.Complete;
    }

    private int ReceiveInto(Span<byte> free)
    {
        var received = Count(_connection!.Receive(free));
        if (received == free.Length)
            charge.OnTraffic(received);
        return received;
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
