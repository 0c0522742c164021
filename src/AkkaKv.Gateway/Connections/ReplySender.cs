using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// Sends one client's replies, and charges the memory that the client holds. The input of a client that does not read is read ahead, which
/// prevents a deadlock with clients such as redis-py that read no reply until they have sent their whole pipeline. Redis buffers the
/// replies in that case; this server buffers the requests, which take no more memory than the client has sent.
/// </summary>
/// <remarks>Used on the loop's thread; any thread may read the properties. After a result of false, the connection must end.</remarks>
internal sealed class ReplySender(
    GatewaySettings settings, ClientMemory clientMemory, EventLoop loop, ClientSocket socket, CommandProcessor processor,
    ConnectionDeadlines deadlines, ConnectionTimer timer)
{
    /// <summary>Replies up to this size are sent whatever client-output-buffer-limit says, as in Redis.</summary>
    private const int UnlimitedReplyBytesMax = 16 * 1024;

    /// <summary>Reading ahead begins when a client has read no replies for this many milliseconds.</summary>
    private const int ReadAheadAfterMilliseconds = 10;

    private readonly ClientState _client = processor.Client;
    private volatile bool _isReadAheadSuspended;

    /// <summary>When reading ahead begins, unless the client reads replies first.</summary>
    private long _readsAheadAt;

    /// <summary>True once the client has shut down its side of the connection.</summary>
    private bool _isInputClosed;

    /// <summary>The memory of the replies that wait, excluding a message that is shared with other clients.</summary>
    public long UnsentBytes { get; private set; }

    /// <summary>The input that has not been processed, including what was read ahead.</summary>
    public long InputBytes => (long)processor.Requests.Input.UnreadBytes + socket.BacklogBytes;

    /// <summary>True if reading ahead waits for all clients together to hold less memory.</summary>
    public bool IsReadAheadSuspended => _isReadAheadSuspended;

    /// <summary>A short pipeline is read ahead while any memory is free, because its client may send all of it first.</summary>
    private bool HasRoomForInput =>
        !clientMemory.IsShort || (InputBytes < clientMemory.Limit / 16 && clientMemory.FreeBytes > 0);

    /// <summary>Sends the replies. A client that exceeds a limit counts as <see cref="SendOutcome.Broken"/>.</summary>
    public SendOutcome Send()
    {
        var replies = processor.Replies;
        var ownBytes = replies.Length - processor.Pushes.BorrowedBytes;
        if (ownBytes > UnlimitedReplyBytesMax && _client.OutputLimit.IsHardLimitReachedBy(ownBytes))
        {
            _client.DropForOutput();
            return SendOutcome.Broken;
        }

        var outcome = replies.Length == 0 ? SendOutcome.Complete : socket.Send(replies);
        if (outcome == SendOutcome.Partial)
        {
            _readsAheadAt = loop.Now + ReadAheadAfterMilliseconds;
            UnsentBytes = ownBytes;
        }

        if (outcome != SendOutcome.Complete)
            return outcome;
        UnsentBytes = 0;
        _isReadAheadSuspended = false;
        processor.Pushes.Release();
        return SendOutcome.Complete;
    }

    /// <summary>Waits for the client to read, after <see cref="SendOutcome.Partial"/>. It must not hold up others meanwhile.</summary>
    public void AwaitClient()
    {
        _client.Blocking.LeaveQueues();
        processor.Waits.ReleaseShared();
        processor.Requests.Input.Release();
        RecordProgress();
    }

    public bool TryReadAhead()
    {
        var received = socket.ReadAhead();
        _isInputClosed = received == 0;
        if (received == NativeSocket.Broken)
            return false;
        RecordProgress();
        return true;
    }

    /// <summary>Watches the socket for writability, and for input if the client does not read.</summary>
    public void Watch()
    {
        socket.Watch(_client.User is not null && ShouldReadAhead(loop.Now) ? NativeSocket.In | NativeSocket.Out : NativeSocket.Out);
        if (loop.Now < _readsAheadAt)
            timer.Schedule(_readsAheadAt);
    }

    /// <summary>Updates the memory held for the client, and the time from which it may count as stalled.</summary>
    public void ChargeBeforeAwaitingClient()
    {
        processor.Meter.Update();
        _client.Memory.OnAwaitingClient(socket.BytesReceived + socket.BytesSent, loop.Now);
    }

    private void RecordProgress()
    {
        ChargeBeforeAwaitingClient();
        deadlines.AwaitSend(loop.Now);
        Watch();
    }

    /// <summary>
    /// Returns true if input is to be read ahead now. Without memory, the client is slowed down to the pace at which it reads. If it
    /// reads nothing at all, it may be waiting to send, so reading continues until the client is done or some client is evicted.
    /// </summary>
    private bool ShouldReadAhead(long now)
    {
        var wantsInput = now >= _readsAheadAt && !_isInputClosed;
        _isReadAheadSuspended = wantsInput && !HasRoomForInput
            && now < Deadline.After(_readsAheadAt, settings.StallTime);
        return wantsInput && !_isReadAheadSuspended;
    }
}
