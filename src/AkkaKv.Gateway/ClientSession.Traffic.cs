using System.Diagnostics;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>The half of a session that receives and sends.</summary>
internal sealed partial class ClientSession
{
    /// <summary>Who was answered no longer ago is likely to go on.</summary>
    private const int BusyMilliseconds = 50;

    /// <summary>A run of writes with so many bytes is worth one more read to see whether its pipeline continues.</summary>
    private const int PipelineBytesMin = 2 * 1024;

    private int _sent;
    private long _heldBytes;
    private long _unsentBytes;
    private long _leavingBytes;
    private long _tookAt;

    /// <summary>What was sent when the time to take the replies began anew.</summary>
    private int _sentInTime;
    private long _requestBegan = Never;
    private long _restUntil = Never;
    private long _partUntil = Never;

    /// <summary>Until then a client that is in the middle of its work may say the next thing, although the server drains.</summary>
    private long _nextUntil;

    /// <summary>Input was announced and not taken yet.</summary>
    private bool _isReadable;

    /// <summary>In this turn input was taken: once is enough, or a client that never stops sending would keep the others waiting.</summary>
    private bool _hasReceived;

    /// <summary>
    /// Bytes of replies and messages that wait for the client, of commands that wait for its EXEC, of what it listens to, and of the
    /// requests that have arrived and wait. Readable from any thread.
    /// </summary>
    public long HeldBytes => Volatile.Read(ref _heldBytes) + (Client.Messages?.Bytes ?? 0);

    /// <summary>
    /// When the client last took some of what is held for it, or that began, in milliseconds of the loop's clock. Readable from any thread.
    /// </summary>
    public long TookAt => Volatile.Read(ref _tookAt);

    /// <summary>It was told to end, because it holds too much.</summary>
    public bool IsLeaving => Volatile.Read(ref _leavingBytes) != 0;

    /// <summary>Ends the connection for what it holds. False if that was said already. Callable from any thread.</summary>
    public bool TryDismiss(out long bytes)
    {
        bytes = Math.Max(1, Volatile.Read(ref _heldBytes));
        if (HeldBytes == 0 || Interlocked.CompareExchange(ref _leavingBytes, bytes, 0) != 0)
            return false;
        Gateway.Figures.CountOutputDisconnection();
        Client.Messages?.Close(); // They are let go of at once.
        Abort();
        return true;
    }

    /// <summary>Sends the replies, all at once as far as there is room.</summary>
    /// <returns>False when room for the rest must be waited for, or the client is gone.</returns>
    private bool TrySend()
    {
        if (Replies.Length == 0)
            return HoldOrEnd(0);

        for (var left = _loop.MaySend(); _sent < Replies.Length;)
        {
            var piece = Replies.From(_sent).Span;
            var sent = left <= 0 ? LibC.WouldBlock : _connection!.Send(piece[..Math.Min(piece.Length, left)]);
            if (sent == LibC.WouldBlock)
            {
                WaitForRoom();
                return false;
            }

            if (sent == LibC.Broken)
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
        _lacksRoom = false;
        Replies.Clear();
        LetLongMessageGo();
        return HoldOrEnd(0);
    }

    /// <summary>
    /// The time to take the replies runs from when they were ready, and anew with every quarter of a megabyte: a slow link gets what is
    /// long, and taking a few bytes now and then prolongs nothing.
    /// </summary>
    private void WaitForRoom()
    {
        if (_phase != Phase.Sending || _sent - _sentInTime >= OutputBytesMax)
        {
            _sentInTime = _sent;
            Volatile.Write(ref _tookAt, Loop.Now);
            SetSendDeadline();
        }

        _phase = Phase.Sending;
        _stuckAt = Loop.Now + StuckAfter;
        StepAside();
        if (HoldOrEnd(Replies.Length - (_long?.Rest.Length ?? 0))) // That is counted once for all who get it.
            ListenWhileSending();
    }

    private void SetSendDeadline() =>
        Volatile.Write(ref _abortAt, Math.Min(Loop.Now + (long)Gateway.Settings.OutputDeadline.TotalMilliseconds, LoginLimit));

    /// <summary>Says how many bytes of replies wait. False when all clients together hold too much, and this one had to go.</summary>
    private bool HoldOrEnd(long replyBytes)
    {
        _unsentBytes = replyBytes;
        var request = UnusedBytes + _parser.Bytes;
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
            Volatile.Write(ref _tookAt, Loop.Now);
        Volatile.Write(ref _heldBytes, bytes);
        return Gateway.MayHold(this, change);
    }

    /// <summary>
    /// Takes input that was announced; who has none to take waits for an announcement. After a short read there is nothing left, and if
    /// there is, it is announced at once.
    /// </summary>
    /// <returns>False when there is nothing to go on with.</returns>
    private bool TryReceive()
    {
        CountTurn();
        if (_isDraining)
            return TryReceiveRest();
        if (_ahead.Bytes > 0 && _hasReceived)
        {
            Queue();
            return false;
        }

        if (!_isReadable && _ahead.Bytes == 0)
        {
            WaitForInput();
            return false;
        }

        _isReadable = false;
        switch (Receive())
        {
            case > 0:
                return true;
            case LibC.WouldBlock:
                WaitForInput();
                return false;
            default:
                End(null);
                return false;
        }
    }

    /// <summary>While the server drains: takes what has arrived, and what a request that has begun still lacks.</summary>
    /// <returns>False when there is nothing to go on with.</returns>
    private bool TryReceiveRest()
    {
        if (_restUntil == Never)
        {
            _restUntil = Loop.Now + (long)Gateway.Settings.DrainGrace.TotalMilliseconds;
            Loop.CallAt(this, _restUntil);
        }

        if (Loop.Now >= _restUntil)
        {
            Part();
            return false;
        }

        if (_hasReceived)
        {
            Queue();
            return false;
        }

        switch (Receive())
        {
            case > 0:
                _nextUntil = 0;
                return true;
            case LibC.WouldBlock when !_input.IsEmpty || Loop.Now < _nextUntil:
                WaitForInput();
                return false;
            case LibC.Broken:
                End(null);
                return false;
            default:
                Part();
                return false;
        }
    }

    /// <summary>Takes more of a pipeline that has already arrived, so that its writes share one commit. Never waits for input.</summary>
    private bool TryGather()
    {
        // A read under TLS ends with its record, so a short read does not prove that nothing waits.
        var isMoreLikely = !_input.IsEmpty || _input.WasFilled || _ahead.Bytes > 0 || _run.Bytes >= PipelineBytesMin;
        if (!isMoreLikely || !_run.MayGather || _isDraining)
            return false;

        // A closed or broken connection is reported again by the next receive, after the run has been answered.
        var received = Receive();
        _run.CountGathered(Math.Max(0, received));
        return received > 0;
    }

    private int Receive()
    {
        _hasReceived = true;
        var received = _ahead.Bytes > 0 ? _ahead.Take(_input.Room()) : CountReceived(_connection!.Receive(_input.Room()));
        if (received <= 0)
            return received;

        _input.Filled(received);
        ForgetUsers();
        MarkChanges();
        return received;
    }

    private int CountReceived(int received)
    {
        if (received <= 0)
            return received;
        BytesReceived += received;
        _loop.Figures.BytesReceived += received;
        Client.LastActive = Loop.Now;
        return received;
    }

    private void WaitForInput()
    {
        _input.Release();
        _parser.Release();
        _loop.Replies.Return(Replies);
        _replies = null;
        _phase = Phase.Receiving;
        Watch(LibC.In);
        SetReceiveDeadline();
    }

    private void Watch(int interest) => _connection!.Watch(interest);

    private void SetReceiveDeadline()
    {
        if (_input.IsEmpty)
        {
            _requestBegan = Never;
            var idle = IsListener ? 0 : Gateway.IdleTimeoutMilliseconds; // Who listens need not speak.
            Volatile.Write(ref _abortAt, Math.Min(idle > 0 ? Loop.Now + idle : Never, LoginLimit));
            return;
        }

        // The request has begun. Its time runs from the first byte, so a trickle of bytes does not prolong it.
        _requestBegan = _requestBegan == Never ? Loop.Now : _requestBegan;
        Volatile.Write(ref _abortAt, Math.Min(_requestBegan + (long)Gateway.Settings.RequestDeadline.TotalMilliseconds, LoginLimit));
    }

    /// <summary>
    /// Who asks one thing after the other is answered once more, and the end comes with that answer: what it said while it was hung up on
    /// would be lost, and it could not know whether it was done.
    /// </summary>
    private void StartDraining()
    {
        _isDraining = true;
        if (_connection is { } connection)
            connection.IsNearTheEnd = true;
        if (_phase == Phase.Receiving && Stopwatch.GetElapsedTime(_since).TotalMilliseconds < BusyMilliseconds)
        {
            _nextUntil = Loop.Now + (2 * BusyMilliseconds);
            Loop.CallAt(this, _nextUntil);
        }

        if (_phase == Phase.Waiting)
            Wake();
        GoOnDraining();
    }

    private void GoOnDraining()
    {
        if (_phase != Phase.Receiving)
            return;

        BeginTurn();
        Continue();
    }

    /// <summary>
    /// Ends the connection in good order. Input that a closed socket has not read, or gets afterwards, makes TCP reset the
    /// connection, and the client may lose replies that were sent to it; so whatever it still sends is taken, and thrown away, until it
    /// hangs up. None of that was executed, and none is answered.
    /// </summary>
    private void Part()
    {
        _phase = Phase.Parting;
        LetMessagesGo();
        _connection!.EndSending();
        Watch(LibC.In);
        Volatile.Write(ref _abortAt, Never);
        _partUntil = Loop.Now + (long)Gateway.Settings.PartingGrace.TotalMilliseconds;
        Loop.CallAt(this, _partUntil);
    }

    private void Discard()
    {
        _input.Consume(_input.Unread.Length);
        if (_connection!.Receive(_input.Room()) is 0 or LibC.Broken)
            End(null);
    }
}
