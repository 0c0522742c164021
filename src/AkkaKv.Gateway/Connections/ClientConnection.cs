using AkkaKv.Core.State;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// One client's connection on its event loop. It feeds input to the <see cref="CommandProcessor"/>, performs the steps that the processor
/// asks for, and sends all replies of a time slice with one write. It knows nothing about commands, and never blocks its thread: its phase
/// records what it waits for.
/// </summary>
/// <remarks>Runs on the loop's thread. Other threads use <see cref="IClientConnection"/> and the members that say so.</remarks>
internal sealed class ClientConnection : LoopMember, IClientConnection, IThreadPoolWorkItem, IDisposable
{
    /// <summary>A client that got a reply within this many milliseconds is likely to send another request.</summary>
    private const int ActiveMilliseconds = 50;

    /// <summary>A wait that ends within this many milliseconds gets a loop timer. For longer ones, the periodic sweep is enough.</summary>
    private const int TimerHorizonMilliseconds = 1000;

    /// <summary>The maximum bytes of replies that wait for the rest of the <see cref="ConnectionBatch"/>.</summary>
    private const int HeldReplyBytesMax = 16 * 1024;

    /// <summary>The maximum input that is read ahead from a blocked client, which is how its disconnection is detected.</summary>
    private const int BlockedInputBytesMax = 1024 * 1024;

    /// <summary>Replies up to this size are sent whatever client-output-buffer-limit says, as in Redis.</summary>
    private const int UnlimitedReplyBytesMax = 16 * 1024;

    private readonly GatewayContext _gateway;
    private readonly ClientLoop _loop;
    private readonly ClientSocket _socket;
    private readonly CommandProcessor _processor;
    private readonly ConnectionDeadlines _deadlines;
    private readonly SendStall _stall = new();
    private readonly Action<ClientConnection, Exception?> _onEnded;
    private Phase _phase;

    /// <summary>True once input was received in this time slice. More would let a client that never stops starve the others.</summary>
    private bool _hasReceived;

    /// <summary>When a waiting command must be rechecked. The sweep reads it.</summary>
    private long _recheckAt = Deadline.Never;

    /// <summary>The time of the most recent loop timer for a wait or a stall. One timer at a time is enough.</summary>
    private long _timerAt;

    /// <summary>When a draining or lingering connection closes at the latest.</summary>
    private long _closeAt = Deadline.Never;

    /// <summary>While the server drains, an active client may send its next request until this time.</summary>
    private long _nextRequestDeadline;
    private bool _isClosed;
    private volatile bool _isAborted;
    private Exception? _failure;

    /// <summary>Creates a connection, which is inactive until <see cref="Begin"/>.</summary>
    /// <param name="onEnded">Called when the connection has ended, with the exception that ended it, if any.</param>
    public ClientConnection(
        GatewayContext gateway, ClientLoop loop, IncomingClient incoming, long id, Action<ClientConnection, Exception?> onEnded)
        : base(loop)
    {
        (_gateway, _loop, _onEnded) = (gateway, loop, onEnded);
        Client = new ClientState(gateway, this, id, incoming.Remote, incoming.Local);
        _socket = new ClientSocket(loop, incoming);
        _processor = new CommandProcessor(gateway, Client, loop);
        _deadlines = new ConnectionDeadlines(gateway.Settings, gateway.Runtime, Client);
    }

    /// <summary>The phases of a connection. Most name the event that it waits for.</summary>
    private enum Phase : byte
    {
        /// <summary>Waits for <see cref="Begin"/>.</summary>
        New,

        /// <summary>Executes commands.</summary>
        Running,

        /// <summary>Waits for input.</summary>
        Receiving,

        /// <summary>Has input, and waits for the <see cref="ConnectionBatch"/> to execute it.</summary>
        BatchedForInput,

        /// <summary>Has replies, and waits for the <see cref="ConnectionBatch"/> to send them.</summary>
        BatchedForOutput,

        /// <summary>Waits for the socket to accept the rest of the replies.</summary>
        Sending,

        /// <summary>Waits for the replica or for a permit.</summary>
        Suspended,

        /// <summary>Waits for slow work on the thread pool.</summary>
        OnThreadPool,

        /// <summary>Waits as <see cref="CommandProcessor.Wait"/> describes, and rechecks when woken or on a timer.</summary>
        Waiting,

        /// <summary>Has yielded to other clients, and waits for its next time slice.</summary>
        Yielded,

        /// <summary>Has shut down its side of the connection, and waits for the client to disconnect.</summary>
        Lingering,

        Ended,
    }

    public ClientState Client { get; }

    /// <summary>The state that the client's commands read.</summary>
    public KeyValueState State => _gateway.View.State;

    public bool IsDisconnected => _isAborted || _isClosed;

    public ConnectionStatus Status => new(
        _phase == Phase.Waiting ? _processor.Wait.Reason : WaitReason.None, _socket.Descriptor, _socket.Interest, InputBytes, Input.Bytes,
        _processor.Requests.ParserBytes, _stall.UnsentBytes, _processor.Pushes.Borrowed, AwaitsClient, _socket.BytesReceived,
        _socket.BytesSent, _socket.LastReceivedAt);

    private bool AwaitsClient => _phase is Phase.Receiving or Phase.Sending;

    private ReceiveBuffer Input => _processor.Requests.Input;

    private long InputBytes => (long)Input.UnreadBytes + _socket.BacklogBytes;

    /// <summary>Serves the client until either side closes the connection. Call once, from any thread.</summary>
    public void Begin()
    {
        Loop.AddMember();
        Signal(ClientSignals.Begin);
    }

    public void Signal(ClientSignals signals)
    {
        if ((signals & ClientSignals.Abort) != 0)
            _isAborted = true;
        Post((int)signals);
    }

    /// <summary>Checks the deadlines. The gateway actor calls this periodically, on its own thread.</summary>
    /// <param name="now">Milliseconds of <see cref="EventLoop.Clock"/>.</param>
    public void Sweep(long now)
    {
        if (_deadlines.IsDue(now))
            Signal(ClientSignals.DeadlineDue);
        if (_deadlines.HasOutlastedSoftLimit(now))
            Client.DropForOutput();
        _processor.Call.GiveUpIfOverdue(now);
        if (Volatile.Read(ref _recheckAt) - now <= TimerHorizonMilliseconds || _stall.IsReadAheadSuspended)
            Signal(ClientSignals.Wake);
    }

    /// <inheritdoc cref="ReplicaCall.GiveUp"/>
    public void GiveUp() => _processor.Call.GiveUp();

    /// <inheritdoc cref="CommandProcessor.ScanAhead"/>
    public void ScanAhead() => _processor.ScanAhead();

    /// <summary>Runs one step of the <see cref="ConnectionBatch"/>, unless the connection left the batch in the previous step.</summary>
    public void RunInBatch(bool holdsReplies)
    {
        if (_phase == Phase.BatchedForInput)
            _processor.RestartClock();
        if (_phase is Phase.BatchedForInput or Phase.BatchedForOutput)
            Run(holdsReplies);
    }

    /// <summary>Sends the queued messages. A busy connection sends them when it has finished its current work.</summary>
    public void Deliver()
    {
        if (!Client.Authentication.IsCurrent)
            DisconnectIfUnauthorized();
        if (_phase is Phase.Receiving or Phase.Waiting)
            RunTimeSlice();
    }

    public override void OnReady(int ready)
    {
        switch (_phase)
        {
            case Phase.Receiving:
                OnInput();
                break;
            case Phase.Sending when ready == NativeSocket.In:
                ReadWhileSending();
                break;
            case Phase.Sending:
                if (TrySend())
                    RunTimeSlice();
                break;
            case Phase.Lingering:
                if (_socket.Discard(Input) is 0 or NativeSocket.Broken)
                    End(null);
                break;
            case Phase.Waiting:
                if ((ready & ~NativeSocket.In) != 0 || _socket.ReadAhead() is 0 or NativeSocket.Broken)
                    End(null); // The blocked client has disconnected.
                else if (TryChargeMemory())
                    WatchWhileWaiting();
                break;
            case Phase.Suspended or Phase.OnThreadPool when (ready & (NativeSocket.Error | NativeSocket.HangUp)) != 0:
                End(null); // The connection was reset, so no reply can be delivered.
                break;
            case Phase.Suspended or Phase.OnThreadPool:
                _socket.Watch(0); // Further input is not read until the pending replies are written.
                break;
            default:
                break;
        }
    }

    public override void OnSignals(int signals)
    {
        if (Has(ClientSignals.Begin) && _phase == Phase.New)
        {
            _socket.Open(this);
            AwaitInput();
        }

        if (Has(ClientSignals.Resume))
            Resume();
        if (Has(ClientSignals.Wake) && _phase == Phase.Waiting)
            RunTimeSlice();
        if (Has(ClientSignals.Wake) && _phase == Phase.Sending)
            WatchWhileSending();
        if (Has(ClientSignals.Message))
            _loop.Deliveries.Add(this);
        if (Has(ClientSignals.Drain) && !_isClosed)
            StartDraining();
        if (Has(ClientSignals.DeadlineDue) && _deadlines.IsExceeded(Loop.Now, AwaitsClient))
            End(null);
        if (Has(ClientSignals.UsersChanged))
            DisconnectIfUnauthorized();
        if (Has(ClientSignals.Abort))
            End(null);

        bool Has(ClientSignals signal) => (signals & (int)signal) != 0;
    }

    public override void OnTimer()
    {
        if (_phase == Phase.Lingering && Loop.Now >= _closeAt)
            End(null); // The client did not disconnect within the grace period.
        else if (_phase == Phase.Sending)
            WatchWhileSending();
        else if ((_phase == Phase.Waiting && Loop.Now >= _timerAt) || (_phase == Phase.Receiving && _processor.IsDraining))
            RunTimeSlice();
    }

    public override void OnTimeSlice()
    {
        if (_phase == Phase.Yielded)
            RunTimeSlice();
    }

    public override void OnFailure(Exception failure) => End(failure);

    /// <summary>Runs on the thread pool.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            _processor.RunSlowWork();
        }
        catch (Exception failure)
        {
            _failure = failure; // The loop ends the connection, as for a failure on its own thread.
        }

        Signal(ClientSignals.Resume);
    }

    /// <summary>Releases everything that the client holds. The socket is closed, and no other thread uses the processor.</summary>
    public void Dispose()
    {
        if (_phase == Phase.Ended)
            return;
        _phase = Phase.Ended;
        StopMessages();
        Client.Transaction = null;
        _gateway.ClientMemory.Remove(Client.Memory);
        _processor.Dispose();
        Loop.RemoveMember();
        _onEnded(this, _failure);
    }

    private void OnInput()
    {
        BeginTimeSlice();
        if (!(_processor.IsDraining ? TryReceiveWhileDraining() : TryReceive()))
            return;
        _phase = Phase.BatchedForInput;
        if (Loop.IsDispatchingBatch)
            _loop.Batch.Add(this);
        else
            RunInBatch(holdsReplies: false);
    }

    private void BeginTimeSlice()
    {
        _processor.BeginTimeSlice();
        _hasReceived = false;
    }

    /// <summary>Continues after a wait that does not count toward the latency of a command.</summary>
    private void RunTimeSlice()
    {
        Volatile.Write(ref _recheckAt, Deadline.Never);
        BeginTimeSlice();
        _processor.RestartClock();
        Run();
    }

    /// <summary>Continues after another thread has given the processor back.</summary>
    private void Resume()
    {
        if (_phase is not (Phase.Suspended or Phase.OnThreadPool))
            return; // The connection has ended meanwhile.
        _phase = Phase.Running;
        if (_isClosed || _failure is not null)
        {
            End(null);
            return;
        }

        BeginTimeSlice();
        Run();
    }

    /// <summary>Executes commands until the connection has to wait, and sets the phase accordingly.</summary>
    /// <param name="holdsReplies">True to stop before sending short replies, and remain in the <see cref="ConnectionBatch"/>.</param>
    private void Run(bool holdsReplies = false)
    {
        _phase = Phase.Running;
        while (true)
        {
            switch (_processor.Advance())
            {
                case ProcessorStep.Receive when holdsReplies && _processor.Replies.Length <= HeldReplyBytesMax:
                    _phase = Phase.BatchedForOutput;
                    return;
                case ProcessorStep.Receive:
                    if (TrySendWithMessages() && TryReceiveMore())
                        continue;
                    return;
                case ProcessorStep.Gather:
                    // A closed or broken connection is reported again by the next receive, after the pending writes have their replies.
                    _processor.OnGathered(_processor.ExpectsMoreInput || _socket.BacklogBytes > 0 ? Math.Max(0, Receive()) : 0);
                    continue;
                case ProcessorStep.Suspend:
                    _phase = Phase.Suspended;
                    return;
                case ProcessorStep.RunOnThreadPool:
                    _phase = Phase.OnThreadPool;
                    ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                    return;
                case ProcessorStep.Wait:
                    if (!TrySendWithMessages())
                        return;
                    _processor.ReleaseReplies();
                    WaitUntilWoken();
                    return;
                case ProcessorStep.Hold:
                    WaitUntilWoken();
                    return;
                case ProcessorStep.Send:
                    if (TrySend())
                        Yield();
                    return;
                default:
                    if (TrySend())
                        CloseGracefully();
                    return;
            }
        }
    }

    private void Yield()
    {
        _phase = Phase.Yielded;
        Loop.ScheduleSlice(this);
    }

    private void WaitUntilWoken()
    {
        _phase = Phase.Waiting;
        WatchWhileWaiting();
        Volatile.Write(ref _recheckAt, _processor.Wait.Until);
        if (_recheckAt - Loop.Now <= TimerHorizonMilliseconds)
            ScheduleTimer(_recheckAt);
    }

    /// <summary>
    /// Paused clients are not read ahead, since a pause is short and would buffer the input of all clients. A client that only waits for
    /// invalidations, for messages or for a slot gets its replies even after a half-close. If the slot's move has stalled, the client has
    /// more likely given up, and its command must not be executed later.
    /// </summary>
    private void WatchWhileWaiting() => _socket.Watch(_processor.Wait.Reason switch
    {
        WaitReason.Invalidations or WaitReason.Messages => 0,
        WaitReason.Slot when !_processor.IsSlotStalled => 0,
        WaitReason.Command when InputBytes < BlockedInputBytesMax => NativeSocket.In | NativeSocket.PeerClosed,
        _ => NativeSocket.PeerClosed,
    });

    private void ScheduleTimer(long time)
    {
        if (_timerAt <= Loop.Now || _timerAt > time)
            Loop.ScheduleTimer(this, _timerAt = time);
    }

    /// <summary>
    /// Continues with the backlog, or waits for input. The socket is read once per readiness event: any remaining input raises another.
    /// </summary>
    /// <returns>False if there is no input to process.</returns>
    private bool TryReceiveMore()
    {
        _processor.FlushStatistics();
        if (_processor.IsDraining)
            return TryReceiveWhileDraining();
        if (_socket.BacklogBytes == 0)
            WaitForInput();
        else if (_hasReceived)
            Yield();
        else
            return TryReceive();
        return false;
    }

    private bool TryReceive()
    {
        var received = Receive();
        if (received == NativeSocket.WouldBlock)
            WaitForInput();
        else if (received <= 0)
            End(null);
        return received > 0;
    }

    /// <summary>Receives input while the server drains: what has already arrived, and the rest of a partial request.</summary>
    private bool TryReceiveWhileDraining()
    {
        if (_closeAt == Deadline.Never)
            Loop.ScheduleTimer(this, _closeAt = Deadline.After(Loop.Now, _gateway.Settings.DrainGrace));
        if (_hasReceived && Loop.Now < _closeAt)
        {
            Yield();
            return false;
        }

        switch (Loop.Now < _closeAt ? Receive() : 0)
        {
            case > 0:
                _nextRequestDeadline = 0;
                return true;
            case NativeSocket.WouldBlock when !Input.IsEmpty || Loop.Now < _nextRequestDeadline:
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

    private int Receive()
    {
        _hasReceived = true;
        var received = _socket.Receive(Input);
        if (received > 0)
            _processor.OnReceived();
        return received;
    }

    private void WaitForInput()
    {
        _processor.Requests.Trim();
        _processor.ReleaseReplies();
        _socket.Watch(NativeSocket.In);
        AwaitInput();
    }

    private void AwaitInput()
    {
        _phase = Phase.Receiving;
        if (Input.IsEmpty)
            _deadlines.AwaitRequest(Loop.Now);
        else
            _deadlines.AwaitRestOfRequest(Loop.Now, _processor.Requests.Position);
    }

    private bool TrySendWithMessages()
    {
        if (_processor.WriteMessages())
            _loop.Deliveries.Add(this);
        return TrySend();
    }

    /// <summary>Sends the replies. Returns false if the rest has to wait, or the connection has ended.</summary>
    private bool TrySend()
    {
        var replies = _processor.Replies;
        var ownBytes = replies.Length - _processor.Pushes.BorrowedBytes;
        if (ownBytes > UnlimitedReplyBytesMax && Client.OutputLimit.IsHardLimitReachedBy(ownBytes))
        {
            Client.DropForOutput();
            End(null);
            return false;
        }

        switch (replies.Length == 0 ? SendOutcome.Complete : _socket.Send(replies))
        {
            case SendOutcome.Complete:
                _stall.End();
                _processor.Pushes.Release();
                return TryChargeMemory();
            case SendOutcome.Partial:
                WaitUntilWritable(ownBytes);
                return false;
            default:
                End(null);
                return false;
        }
    }

    private void WaitUntilWritable(int unsentBytes)
    {
        _stall.OnPartialSend(Loop.Now, unsentBytes);
        _phase = Phase.Sending;

        // A client that does not read must not hold up the others.
        Client.Blocking.LeaveQueues();
        _processor.ReleaseShared();
        OnProgressWhileSending();
    }

    private void OnProgressWhileSending()
    {
        if (!TryChargeMemory())
            return;
        _deadlines.AwaitSend(Loop.Now);
        WatchWhileSending();
    }

    /// <summary>Watches the socket for writability, and for input if the client does not read.</summary>
    private void WatchWhileSending()
    {
        var readsAhead = Client.User is not null
            && _stall.ShouldReadAhead(Loop.Now, _gateway.ClientMemory.HasRoomForInput(InputBytes), _gateway.Settings.StallTime);
        _socket.Watch(readsAhead ? NativeSocket.In | NativeSocket.Out : NativeSocket.Out);
        if (Loop.Now < _stall.ReadsAheadAt)
            ScheduleTimer(_stall.ReadsAheadAt);
    }

    private void ReadWhileSending()
    {
        var received = _socket.ReadAhead();
        _stall.IsInputClosed = received == 0;
        if (received == NativeSocket.Broken)
            End(null);
        else
            OnProgressWhileSending();
    }

    /// <summary>Updates the memory held for this client. Returns false if that exceeded the limit and ended this connection.</summary>
    private bool TryChargeMemory()
    {
        var bytes = _stall.UnsentBytes + InputBytes + _processor.Requests.ParserBytes + _processor.PendingWriteBytes
            + (Client.Transaction?.Bytes ?? 0);
        var change = Client.Memory.Set(bytes, Client.Subscriptions?.Bytes ?? 0, _socket.BytesReceived + _socket.BytesSent, Loop.Now);
        if (change == 0)
            return true;
        _gateway.ClientMemory.Add(change);
        if (change > 0)
            _gateway.ClientMemory.EvictIfShort();
        if (Client.DropReason is null)
            return true;
        End(null);
        return false;
    }

    private void DisconnectIfUnauthorized()
    {
        if (_phase is Phase.Receiving or Phase.Waiting or Phase.Sending && !Client.IsStillAuthorized())
            End(null);
    }

    /// <summary>
    /// Starts a graceful shutdown. An active client gets one more reply, and the connection closes with it. Otherwise a request sent during
    /// the close would be lost, and the client could not know whether it was executed.
    /// </summary>
    private void StartDraining()
    {
        _processor.IsDraining = true;
        _socket.Cork();
        if (_phase == Phase.Receiving && _processor.IdleTime.TotalMilliseconds < ActiveMilliseconds)
            Loop.ScheduleTimer(this, _nextRequestDeadline = Loop.Now + (2 * ActiveMilliseconds));
        if (_phase is Phase.Receiving or Phase.Waiting)
            RunTimeSlice();
    }

    /// <summary>
    /// Closes the connection gracefully. Unread input on a closed socket makes TCP reset the connection, which can destroy replies already
    /// sent. All further input is therefore discarded, without executing it, until the client disconnects.
    /// </summary>
    private void CloseGracefully()
    {
        _phase = Phase.Lingering;
        Client.Blocking.LeaveQueues();
        StopMessages();
        _socket.ShutdownSend();
        _socket.Watch(NativeSocket.In);
        _deadlines.Clear();
        Loop.ScheduleTimer(this, _closeAt = Deadline.After(Loop.Now, _gateway.Settings.LingerTimeout));
    }

    private void StopMessages()
    {
        Client.StopMessages();
        _processor.Pushes.Release();
    }

    /// <summary>Closes the socket now, and ends the connection as soon as no other thread uses the processor.</summary>
    private void End(Exception? failure)
    {
        if (!_isClosed)
        {
            _isClosed = true;
            Client.Blocking.LeaveQueues();
            _socket.Open(this); // A connection that never began still owns its socket.
            _socket.Dispose();
        }

        _failure ??= failure;
        if (_phase != Phase.OnThreadPool && (_phase != Phase.Suspended || _processor.Call.TryCancel()))
            Dispose();
    }
}
