using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// Sends one client's replies, and charges the memory that the client holds. Clients such as redis-py read no reply until they have sent
/// their whole pipeline, so the server must hold either the requests or their replies. It reads the input of such a client ahead, and
/// executes it where the replies are likely to take less memory: see <see cref="TrySetAside"/>.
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

    /// <summary>Replies that are longer than their requests are set aside up to the memory for clients, divided by this number.</summary>
    private const int AdvanceDivisor = 4;

    private readonly ClientState _client = processor.Client;
    private volatile bool _isReadAheadSuspended;

    /// <summary>When reading ahead begins, unless the client reads replies first.</summary>
    private long _readsAheadAt;

    /// <summary>True if input has been read ahead since the client last read replies. A client that only pauses has sent none.</summary>
    private bool _hasReadAhead;

    /// <summary>The <see cref="ExecutedBytes"/> when the client last read replies.</summary>
    private long _executedBefore;

    /// <summary>True if no command may run until all replies have been sent.</summary>
    private bool _mustFlush;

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
        !clientMemory.IsShort || (InputBytes + socket.SetAsideBytes < clientMemory.Limit / 16 && clientMemory.FreeBytes > 0);

    /// <summary>All input that the processor has consumed.</summary>
    private long ExecutedBytes => socket.BytesReceived - InputBytes;

    /// <summary>Sends the replies. A client that exceeds a limit counts as <see cref="SendOutcome.Broken"/>.</summary>
    public SendOutcome Send()
    {
        var replies = processor.Replies;
        var ownBytes = socket.SetAsideBytes + replies.Length - processor.Pushes.BorrowedBytes;
        if (ownBytes > UnlimitedReplyBytesMax && _client.OutputLimit.IsHardLimitReachedBy(ownBytes))
        {
            _client.DropForOutput();
            return SendOutcome.Broken;
        }

        var sentBefore = socket.BytesSent;
        var outcome = ownBytes == 0 ? SendOutcome.Complete : socket.Send(replies);
        if (outcome == SendOutcome.Partial)
        {
            if (UnsentBytes == 0 || socket.BytesSent > sentBefore)
                (_readsAheadAt, _hasReadAhead, _executedBefore) = (loop.Now + ReadAheadAfterMilliseconds, false, ExecutedBytes);
            UnsentBytes = socket.SetAsideBytes + replies.Length - processor.Pushes.BorrowedBytes;
        }

        if (outcome != SendOutcome.Complete)
            return outcome;
        UnsentBytes = 0;
        _mustFlush = false;
        _isReadAheadSuspended = false;
        processor.Pushes.Release();
        return SendOutcome.Complete;
    }

    /// <summary>Prevents <see cref="TrySetAside"/> until all replies have been sent.</summary>
    public void RequireFlush() => _mustFlush = true;

    /// <summary>
    /// Sets the unsent replies aside and returns true, if the client sends without reading and its next commands are to run.
    /// </summary>
    /// <remarks>
    /// Commands run while the unsent replies are shorter than the requests that they have replaced, so a pipeline of writes costs only its
    /// replies. Short replies may follow long ones, so commands also run while the replies are shorter than the requests that wait, up to
    /// a share of the memory for clients. A pipeline therefore takes at most that share more than its requests, plus one step's replies.
    /// </remarks>
    public bool TrySetAside()
    {
        if (!_hasReadAhead || _mustFlush || !_client.Authentication.IsKnown || processor.Waits.IsDraining || IsThrottled(loop.Now))
            return false;
        var replies = processor.Replies;
        var advanceBytes = Math.Min(InputBytes, clientMemory.Limit / AdvanceDivisor);
        if (socket.SetAsideBytes + replies.Length > Math.Max(ExecutedBytes - _executedBefore, advanceBytes))
            return false;

        processor.ReplaceReplies(socket.SetAside(replies));
        processor.Pushes.ReleaseBorrowed();
        UnsentBytes = socket.SetAsideBytes;
        return true;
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
        _hasReadAhead |= received > 0;
        if (received == NativeSocket.Broken)
            return false;
        RecordProgress();
        return true;
    }

    /// <summary>Watches the socket for writability, and for input if the client does not read.</summary>
    public void Watch()
    {
        socket.Watch(_client.Authentication.IsKnown && ShouldReadAhead(loop.Now) ? NativeSocket.In | NativeSocket.Out : NativeSocket.Out);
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

    private bool ShouldReadAhead(long now)
    {
        var wantsInput = now >= _readsAheadAt && !_isInputClosed;
        _isReadAheadSuspended = wantsInput && IsThrottled(now);
        return wantsInput && !_isReadAheadSuspended;
    }

    /// <summary>
    /// Without memory, the client is slowed down to the pace at which it reads. If it reads nothing at all, it may be waiting to send, so
    /// it is served until it is done or some client is evicted.
    /// </summary>
    private bool IsThrottled(long now) => !HasRoomForInput && now < Deadline.After(_readsAheadAt, settings.StallTime);
}
