using System.Diagnostics;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Sessions;

/// <summary>Socket I/O: receiving, sending, deadlines and closing.</summary>
internal sealed partial class ClientSession
{
    /// <summary>A client that got a reply within this many milliseconds is likely to send another request.</summary>
    private const int ActiveMilliseconds = 50;

    /// <summary>A write batch of this many bytes is worth one more read to see whether its pipeline continues.</summary>
    private const int PipelineBytesMin = 2 * 1024;

    private int _sent;
    private long _heldBytes;
    private long _unsentBytes;
    private long _evictedBytes;
    private long _lastProgressAt;

    /// <summary>The value of <see cref="_sent"/> when the send deadline was last restarted.</summary>
    private int _sentAtDeadlineStart;
    private long _requestBegan = Never;
    private long _drainDeadline = Never;
    private long _lingerDeadline = Never;

    /// <summary>While the server drains, an active client may send its next request until this time.</summary>
    private long _nextRequestDeadline;

    /// <summary>True if the socket was reported readable and has not been read since.</summary>
    private bool _isReadable;

    /// <summary>
    /// True once input was received in this time slice. A second receive would let a client that never stops sending starve the others.
    /// </summary>
    private bool _hasReceived;

    /// <summary>
    /// The bytes held for this client: unsent replies and messages, queued transaction commands, subscriptions and unprocessed input.
    /// Readable from any thread.
    /// </summary>
    public long HeldBytes => Volatile.Read(ref _heldBytes) + (Client.Messages?.Bytes ?? 0);

    /// <summary>
    /// When the client last made progress reading its output, or when memory was first held for it, in milliseconds of the loop's clock.
    /// Readable from any thread.
    /// </summary>
    public long LastProgressAt => Volatile.Read(ref _lastProgressAt);

    /// <summary>True if the client has been evicted for holding too much memory.</summary>
    public bool IsEvicted => Volatile.Read(ref _evictedBytes) != 0;

    /// <summary>
    /// Evicts the client to free the memory that it holds. Returns false if it holds none or is already evicted. Callable from any thread.
    /// </summary>
    public bool TryEvict(out long bytes)
    {
        bytes = Math.Max(1, Volatile.Read(ref _heldBytes));
        if (HeldBytes == 0 || Interlocked.CompareExchange(ref _evictedBytes, bytes, 0) != 0)
            return false;
        Gateway.Statistics.CountOutputDisconnection();
        Client.Messages?.Close(); // Frees the queued messages immediately.
        Abort();
        return true;
    }

    /// <summary>Sends as much of the replies as the socket and the send budget allow.</summary>
    /// <returns>False if the rest has to wait, or the connection has ended.</returns>
    private bool TrySend()
    {
        if (Replies.Length == 0)
            return HoldOrEnd(0);

        for (var left = _loop.GetSendBudget(); _sent < Replies.Length;)
        {
            var chunk = Replies.From(_sent).Span;
            var sent = left <= 0 ? NativeSocket.WouldBlock : _connection!.Send(chunk[..Math.Min(chunk.Length, left)]);
            if (sent == NativeSocket.WouldBlock)
            {
                WaitUntilWritable();
                return false;
            }

            if (sent == NativeSocket.Broken)
            {
                End(null);
                return false;
            }

            _sent += sent;
            BytesSent += sent;
            _loop.CountSent(sent);
            left -= sent;
        }

        _sent = 0;
        _isReadAheadSuspended = false;
        Replies.Clear();
        ReleaseLargeMessage();
        return HoldOrEnd(0);
    }

    /// <summary>
    /// Waits for the socket to become writable. The send deadline starts when the replies are ready and restarts after every 256 KiB, so a
    /// slow link can receive a large reply but reading a few bytes at a time does not extend it.
    /// </summary>
    private void WaitUntilWritable()
    {
        if (_phase != SessionPhase.Sending || _sent - _sentAtDeadlineStart >= OutputBytesMax)
        {
            _sentAtDeadlineStart = _sent;
            Volatile.Write(ref _lastProgressAt, Loop.Now);
            SetSendDeadline();
        }

        _phase = SessionPhase.Sending;
        _stalledAt = Loop.Now + StalledAfterMilliseconds;
        SuspendBlocking();
        if (HoldOrEnd(Replies.Length - (_largeMessage?.Body.Length ?? 0))) // A shared message is counted only once.
            WatchWhileSending();
    }

    private void SetSendDeadline() =>
        Volatile.Write(ref _abortAt, Math.Min(Loop.Now + (long)Gateway.Settings.OutputDeadline.TotalMilliseconds, LoginDeadline));

    /// <summary>
    /// Updates the memory held for this client. Returns false if the total exceeds the limit and this client was disconnected.
    /// </summary>
    private bool HoldOrEnd(long replyBytes)
    {
        _unsentBytes = replyBytes;
        var request = PendingInputBytes + _parser.ExcessBytes;
        if (TryHold(replyBytes + request + (Client.Transaction?.Bytes ?? 0) + (Client.Subscriptions?.Bytes ?? 0)))
            return true;
        End(null);
        return false;
    }

    private bool TryHold(long bytes)
    {
        var change = bytes - _heldBytes;
        if (change == 0)
            return true;
        if (_heldBytes == 0)
            Volatile.Write(ref _lastProgressAt, Loop.Now);
        Volatile.Write(ref _heldBytes, bytes);
        return Gateway.TryHold(this, change);
    }

    /// <summary>
    /// Receives input if the socket is readable, and otherwise waits for it. The socket is read once per readiness event: any remaining
    /// input raises another event immediately.
    /// </summary>
    /// <returns>False if there is no input to process.</returns>
    private bool TryReceive()
    {
        CountTimeSlice();
        if (_isDraining)
            return TryReceiveWhileDraining();
        if (_backlog.Bytes > 0 && _hasReceived)
        {
            Yield();
            return false;
        }

        if (!_isReadable && _backlog.Bytes == 0)
        {
            WaitForInput();
            return false;
        }

        _isReadable = false;
        switch (Receive())
        {
            case > 0:
                return true;
            case NativeSocket.WouldBlock:
                WaitForInput();
                return false;
            default:
                End(null);
                return false;
        }
    }

    /// <summary>Receives input while the server drains: what has already arrived, and the rest of a partial request.</summary>
    /// <returns>False if there is no input to process.</returns>
    private bool TryReceiveWhileDraining()
    {
        if (_drainDeadline == Never)
        {
            _drainDeadline = Loop.Now + (long)Gateway.Settings.DrainGrace.TotalMilliseconds;
            Loop.ScheduleTimer(this, _drainDeadline);
        }

        if (Loop.Now >= _drainDeadline)
        {
            CloseGracefully();
            return false;
        }

        if (_hasReceived)
        {
            Yield();
            return false;
        }

        switch (Receive())
        {
            case > 0:
                _nextRequestDeadline = 0;
                return true;
            case NativeSocket.WouldBlock when !_input.IsEmpty || Loop.Now < _nextRequestDeadline:
                WaitForInput();
                return false;
            case NativeSocket.Broken:
                End(null);
                return false;
            default:
                CloseGracefully();
                return false;
        }
    }

    /// <summary>Takes more of a pipeline that has already arrived, so that its writes share one commit. Never waits for input.</summary>
    private bool TryGather()
    {
        // A read under TLS ends with its record, so a short read does not prove that nothing waits.
        var isMoreLikely = !_input.IsEmpty || _input.WasFilled || _backlog.Bytes > 0 || _batch.Bytes >= PipelineBytesMin;
        if (!isMoreLikely || !_batch.MayGather || _isDraining)
            return false;

        // A closed or broken connection is reported again by the next receive, after the run has been answered.
        var received = Receive();
        _batch.CountGathered(Math.Max(0, received));
        return received > 0;
    }

    private int Receive()
    {
        _hasReceived = true;
        var received = _backlog.Bytes > 0 ? _backlog.Take(_input.GetSpan()) : CountReceived(_connection!.Receive(_input.GetSpan()));
        if (received <= 0)
            return received;

        _input.Advance(received);
        InvalidateUserIfChanged();
        MarkChanges();
        return received;
    }

    private int CountReceived(int received)
    {
        if (received <= 0)
            return received;
        BytesReceived += received;
        _loop.Statistics.BytesReceived += received;
        Client.LastActive = Loop.Now;
        return received;
    }

    private void WaitForInput()
    {
        _input.Release();
        _parser.TrimExcess();
        _loop.Replies.Return(Replies);
        _replies = null;
        _phase = SessionPhase.Receiving;
        Watch(NativeSocket.In);
        SetReceiveDeadline();
    }

    private void Watch(int interest) => _connection!.SetInterest(interest);

    private void SetReceiveDeadline()
    {
        if (_input.IsEmpty)
        {
            _requestBegan = Never;
            var idle = IsSubscriberOrMonitor ? 0 : Gateway.IdleTimeoutMilliseconds; // Subscribers have no idle timeout.
            Volatile.Write(ref _abortAt, Math.Min(idle > 0 ? Loop.Now + idle : Never, LoginDeadline));
            return;
        }

        // The deadline of a partial request runs from its first byte, so a trickle of bytes does not extend it.
        _requestBegan = _requestBegan == Never ? Loop.Now : _requestBegan;
        Volatile.Write(ref _abortAt, Math.Min(_requestBegan + (long)Gateway.Settings.RequestDeadline.TotalMilliseconds, LoginDeadline));
    }

    /// <summary>
    /// Starts a graceful shutdown. An active client gets one more reply, and the connection closes with it. Otherwise a request sent during
    /// the close would be lost, and the client could not know whether it was executed.
    /// </summary>
    private void StartDraining()
    {
        _isDraining = true;
        if (_connection is { } connection)
            connection.IsCorked = true;
        if (_phase == SessionPhase.Receiving && Stopwatch.GetElapsedTime(_since).TotalMilliseconds < ActiveMilliseconds)
        {
            _nextRequestDeadline = Loop.Now + (2 * ActiveMilliseconds);
            Loop.ScheduleTimer(this, _nextRequestDeadline);
        }

        if (_phase == SessionPhase.Blocked)
            Wake();
        ContinueDraining();
    }

    private void ContinueDraining()
    {
        if (_phase != SessionPhase.Receiving)
            return;

        BeginTimeSlice();
        Continue();
    }

    /// <summary>
    /// Closes the connection gracefully. Unread input on a closed socket makes TCP reset the connection, which can destroy replies already
    /// sent. The session therefore discards all further input, without executing it, until the client disconnects.
    /// </summary>
    private void CloseGracefully()
    {
        _phase = SessionPhase.Lingering;
        ReleaseMessaging();
        _connection!.ShutdownSend();
        Watch(NativeSocket.In);
        Volatile.Write(ref _abortAt, Never);
        _lingerDeadline = Loop.Now + (long)Gateway.Settings.LingerTimeout.TotalMilliseconds;
        Loop.ScheduleTimer(this, _lingerDeadline);
    }

    private void Discard()
    {
        _input.Consume(_input.Unread.Length);
        if (_connection!.Receive(_input.GetSpan()) is 0 or NativeSocket.Broken)
            End(null);
    }
}
