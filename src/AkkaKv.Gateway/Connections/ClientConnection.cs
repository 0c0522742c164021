using AkkaKv.Core;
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
    /// <summary>The maximum bytes of replies that wait for the rest of the <see cref="ConnectionBatch"/>.</summary>
    private const int HeldReplyBytesMax = 16 * 1024;

    /// <summary>The maximum input that is read ahead from a blocked client, which is how its disconnection is detected.</summary>
    private const int BlockedInputBytesMax = 1024 * 1024;

    /// <summary>The objects of an idle connection, and what TLS adds to them. The kernel and OpenSSL hold more, outside the heap.</summary>
    public const int ObjectBytes = 4928;
    private const int TlsObjectBytes = 1792;

    private readonly IReplicaView _view;
    private readonly TimeSpan _lingerTimeout;
    private readonly ClientLoop _loop;
    private readonly ClientSocket _socket;
    private readonly CommandProcessor _processor;
    private readonly ConnectionDeadlines _deadlines;
    private readonly ConnectionTimer _timer;
    private readonly RequestReceiver _receiver;
    private readonly ReplySender _sender;
    private readonly Action<ClientConnection, Exception?> _onEnded;
    private ConnectionPhase _phase;

    /// <summary>When a lingering connection closes at the latest.</summary>
    private long _closeAt = Deadline.Never;
    private bool _isClosed;
    private volatile bool _isAborted;
    private Exception? _failure;

    /// <summary>Creates a connection, which is inactive until <see cref="Begin"/>.</summary>
    /// <param name="onEnded">Called when the connection has ended, with the exception that ended it, if any.</param>
    public ClientConnection(GatewayContext gateway, ClientLoop loop, IncomingClient incoming, Action<ClientConnection, Exception?> onEnded)
        : base(loop)
    {
        _view = gateway.View;
        _lingerTimeout = gateway.Settings.LingerTimeout;
        _loop = loop;
        _onEnded = onEnded;
        Client = gateway.CreateClient(this, incoming.Remote, incoming.Local);
        Client.Memory.Begin(ObjectBytes + (gateway.Settings.Certificate is null ? 0 : TlsObjectBytes));
        _socket = new ClientSocket(loop, incoming, Client.Memory.Socket, Client.ConnectedAt);
        _processor = new CommandProcessor(gateway, Client, loop);
        _deadlines = new ConnectionDeadlines(gateway.Settings, gateway.Runtime, Client);
        _timer = new ConnectionTimer(this);
        _receiver = new RequestReceiver(this, _socket, _processor, gateway.ClientMemory, gateway.Settings.DrainGrace);
        _sender = new ReplySender(gateway.Settings, gateway.ClientMemory, loop, _socket, _processor, _deadlines, _timer);
    }

    public ClientState Client { get; }

    /// <summary>The state that the client's commands read.</summary>
    public KeyValueState State => _view.State;

    public bool IsDisconnected => _isAborted || _isClosed;

    public ConnectionStatus Status => new(
        _phase == ConnectionPhase.Waiting ? _processor.Waits.Current.Reason : WaitReason.None, _socket.Descriptor, _socket.Interest,
        _sender.InputBytes, Input.Bytes, _processor.Requests.ParserBytes, _sender.UnsentBytes, _processor.Pushes.Borrowed, AwaitsClient,
        _socket.BytesReceived, _socket.BytesSent, _socket.LastReceivedAt);

    public long BacklogBytes => _socket.BacklogMemoryBytes;

    private bool AwaitsClient => _phase is ConnectionPhase.Receiving or ConnectionPhase.Sending or ConnectionPhase.Lingering;

    /// <summary>The kernel would keep the unsent output of a closed socket for minutes, where nothing counts or evicts it.</summary>
    private bool MustStayOpen => !_processor.Waits.IsDraining && Client.Memory.Socket.HasUnsent;

    private ReceiveBuffer Input => _processor.Requests.Input;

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
    /// <param name="now">Milliseconds of <see cref="GatewaySettings.Now"/>.</param>
    public void Sweep(long now)
    {
        if (_deadlines.IsDue(now))
            Signal(ClientSignals.DeadlineDue);
        if (_deadlines.HasOutlastedSoftLimit(now))
            Client.DropForOutput();
        _processor.Call.GiveUpIfOverdue(now);
        Client.Memory.Socket.Sweep();
        if (_timer.IsRecheckNear(now) || _sender.IsReadAheadSuspended)
            Signal(ClientSignals.Wake);
    }

    /// <inheritdoc cref="ReplicaCall.GiveUp"/>
    public void GiveUp() => _processor.Call.GiveUp();

    /// <inheritdoc cref="RequestCursor.ScanAhead"/>
    public void ScanAhead() => _processor.Requests.ScanAhead(_loop.Lookahead);

    /// <summary>Runs one step of the <see cref="ConnectionBatch"/>, unless the connection left the batch in the previous step.</summary>
    public void RunInBatch(bool holdsReplies)
    {
        if (_phase == ConnectionPhase.BatchedForInput)
            _processor.Recorder.RestartClock();
        if (_phase is ConnectionPhase.BatchedForInput or ConnectionPhase.BatchedForOutput)
            Run(holdsReplies);
    }

    /// <summary>Sends the queued messages. A busy connection sends them when it has finished its current work.</summary>
    public void Deliver()
    {
        if (_phase is ConnectionPhase.Receiving or ConnectionPhase.Waiting)
            RunTimeSlice();
    }

    public override void OnReady(int ready)
    {
        switch (_phase)
        {
            case ConnectionPhase.Receiving:
                OnInput();
                break;
            case ConnectionPhase.Sending when ready == NativeSocket.In:
                if (!_sender.TryReadAhead())
                    End(null);
                else if (_sender.TrySetAside())
                    RunTimeSlice();
                break;
            case ConnectionPhase.Sending:
                if (TrySend())
                    RunTimeSlice();
                break;
            case ConnectionPhase.Lingering:
                if (_socket.Discard(Input) is 0 or NativeSocket.Broken)
                    OnInputEnded();
                break;
            case ConnectionPhase.Waiting when ready == NativeSocket.Out:
                RunTimeSlice(); // The client reads the replies that were set aside.
                break;
            case ConnectionPhase.Waiting:
                if ((ready & ~NativeSocket.In) != 0 || _socket.ReadAhead() is 0 or NativeSocket.Broken)
                    OnInputEnded(); // The blocked client has disconnected.
                else
                    WatchWhileWaiting();
                break;
            case ConnectionPhase.Suspended or ConnectionPhase.OnThreadPool when (ready & (NativeSocket.Error | NativeSocket.HangUp)) != 0:
                End(null); // The connection was reset, so no reply can be delivered.
                break;
            case ConnectionPhase.Suspended or ConnectionPhase.OnThreadPool:
                _socket.Watch(0); // Further input is not read until the pending replies are written.
                break;
            default:
                break;
        }
    }

    public override void OnSignals(int signals)
    {
        if (Has(ClientSignals.Begin) && _phase == ConnectionPhase.New)
        {
            _socket.Open(this);
            AwaitInput();
        }

        if (Has(ClientSignals.Resume))
            Resume();
        if (Has(ClientSignals.Wake) && _phase == ConnectionPhase.Waiting)
            RunTimeSlice();
        if (Has(ClientSignals.Wake) && _phase == ConnectionPhase.Sending)
            _sender.Watch();
        if (Has(ClientSignals.Message))
            _loop.Deliveries.Add(this);
        if (Has(ClientSignals.Drain) && !_isClosed)
            StartDraining();
        if (Has(ClientSignals.DeadlineDue) && _deadlines.IsExceeded(Loop.Now, AwaitsClient))
            End(null);
        if (Has(ClientSignals.UsersChanged))
            RefreshUser();
        if (Has(ClientSignals.Abort))
            End(null);

        bool Has(ClientSignals signal) => (signals & (int)signal) != 0;
    }

    public override void OnTimer()
    {
        if (_phase == ConnectionPhase.Lingering && Loop.Now >= _closeAt)
            EndUnlessUnsent(); // The client did not disconnect within the grace period.
        else if (_phase == ConnectionPhase.Sending)
            _sender.Watch();
        else if (_phase == ConnectionPhase.Waiting && _timer.IsDue)
            RunTimeSlice();
        else if (_phase == ConnectionPhase.Receiving && _processor.Waits.IsDraining)
            RunTimeSlice();
    }

    public override void OnTimeSlice()
    {
        if (_phase == ConnectionPhase.Yielded)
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
        if (_phase == ConnectionPhase.Ended)
            return;
        _phase = ConnectionPhase.Ended;
        if (_failure is OutOfMemoryException)
            Loop.OnOutOfMemory?.Invoke(_failure);
        StopMessages();
        Client.Transaction = null;
        _processor.Dispose();
        Loop.RemoveMember();
        _onEnded(this, _failure);
    }

    private void OnInput()
    {
        BeginTimeSlice();
        if (!Follow(_receiver.Receive()))
            return;
        _phase = ConnectionPhase.BatchedForInput;
        if (Loop.IsDispatchingBatch)
            _loop.Batch.Add(this);
        else
            RunInBatch(holdsReplies: false);
    }

    private void BeginTimeSlice()
    {
        _processor.BeginTimeSlice();
        _receiver.BeginTimeSlice();
    }

    /// <summary>Continues after a wait. Only one for cold values counts toward the latency of a command.</summary>
    private void RunTimeSlice()
    {
        _timer.EndWait();
        BeginTimeSlice();
        if (_phase != ConnectionPhase.Waiting || _processor.Waits.Current.Reason != WaitReason.Values)
            _processor.Recorder.RestartClock();
        Run();
    }

    /// <summary>Continues after another thread has given the processor back.</summary>
    private void Resume()
    {
        if (_phase is not (ConnectionPhase.Suspended or ConnectionPhase.OnThreadPool))
            return; // The connection has ended meanwhile.
        _phase = ConnectionPhase.Running;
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
        _phase = ConnectionPhase.Running;
        while (true)
        {
            switch (_processor.Advance())
            {
                case ProcessorStep.Receive when holdsReplies && _processor.Replies.Length <= HeldReplyBytesMax:
                    _phase = ConnectionPhase.BatchedForOutput;
                    return;
                case ProcessorStep.Receive:
                    if (TrySendWithMessages() && TryReceiveMore())
                        continue;
                    return;
                case ProcessorStep.Gather:
                    _receiver.Gather();
                    continue;
                case ProcessorStep.Suspend:
                    _phase = ConnectionPhase.Suspended;
                    return;
                case ProcessorStep.RunOnThreadPool:
                    _phase = ConnectionPhase.OnThreadPool;
                    ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                    return;
                case ProcessorStep.Wait:
                    if (_processor.Waits.Current.Reason == WaitReason.Command)
                        _sender.RequireFlush(); // This wait has no bound, and a waiting client is neither read ahead nor found stalled.
                    if (!TrySendWithMessages())
                        return;
                    _processor.ReleaseReplies();
                    Input.Release();
                    WaitUntilWoken();
                    if (_socket.SetAsideBytes > 0)
                        _socket.Watch(NativeSocket.Out); // The end of the input must not end the connection before these are sent.
                    return;
                case ProcessorStep.Hold:
                    WaitUntilWoken();
                    return;
                case ProcessorStep.Send:
                    if (TrySend())
                        Yield();
                    return;
                case ProcessorStep.Flush:
                    if (TryFlush())
                        Yield();
                    return;
                default:
                    if (TryFlush())
                        CloseGracefully();
                    return;
            }
        }
    }

    private void Yield()
    {
        _phase = ConnectionPhase.Yielded;
        _processor.Meter.Update();
        Loop.ScheduleSlice(this);
    }

    private void WaitUntilWoken()
    {
        _phase = ConnectionPhase.Waiting;
        Client.Memory.OnAwaitingServer();
        if (Client.Memory.IsWaiting)
            Client.Memory.Socket.Measure(); // The rest of a long request waits in the socket.
        WatchWhileWaiting();
        _timer.BeginWait(_processor.Waits.Current.Until);
    }

    /// <summary>
    /// Paused clients are not read ahead, since a pause is short and would buffer the input of all clients. A client that only waits for
    /// invalidations, messages, an index, the disk, memory or a slot gets its replies even after a half-close. If the slot's move has
    /// stalled, the client has more likely given up, and its command must not be executed later.
    /// </summary>
    private void WatchWhileWaiting()
    {
        _processor.Meter.Update();
        _socket.Watch(_processor.Waits.Current.Reason switch
        {
            WaitReason.Command when _sender.InputBytes < BlockedInputBytesMax => NativeSocket.In | NativeSocket.PeerClosed,
            WaitReason.Command or WaitReason.Pause => NativeSocket.PeerClosed,
            WaitReason.Slot when _processor.IsSlotStalled => NativeSocket.PeerClosed,
            _ => 0,
        });
    }

    /// <summary>Returns true if there is input to process. Otherwise sets the phase accordingly.</summary>
    private bool Follow(ReceiveOutcome outcome)
    {
        if (outcome == ReceiveOutcome.WaitForInput && _socket.SetAsideBytes > 0)
            WaitForClientToRead();
        else if (outcome == ReceiveOutcome.WaitForInput)
            WaitForInput();
        else if (outcome == ReceiveOutcome.Yield)
            Yield();
        else if (outcome == ReceiveOutcome.Close)
            CloseGracefully();
        else if (outcome == ReceiveOutcome.End)
            OnInputEnded();
        return outcome == ReceiveOutcome.Received;
    }

    private bool TryReceiveMore()
    {
        _processor.Recorder.Flush();
        return Follow(_receiver.ReceiveMore());
    }

    private void WaitForInput()
    {
        _processor.Requests.Trim();
        _processor.ReleaseReplies();
        _sender.ChargeBeforeAwaitingClient();
        _socket.Watch(NativeSocket.In);
        AwaitInput();
    }

    private void AwaitInput()
    {
        _phase = ConnectionPhase.Receiving;
        if (Input.IsEmpty)
            _deadlines.AwaitRequest(Loop.Now);
        else
            _deadlines.AwaitRestOfRequest(Loop.Now, _processor.Requests.Position);
    }

    private bool TrySendWithMessages()
    {
        if (_processor.Gates.WriteMessages())
            _loop.Deliveries.Add(this);
        return TrySend();
    }

    /// <summary>Sends the replies, or sets them aside. Returns false if the client must read first, or the connection has ended.</summary>
    private bool TrySend()
    {
        var outcome = _sender.Send();
        if (outcome == SendOutcome.Complete || (outcome == SendOutcome.Partial && _sender.TrySetAside()))
            return true;
        if (outcome == SendOutcome.Partial)
            WaitForClientToRead();
        else
            End(null);
        return false;
    }

    /// <summary>Like <see cref="TrySend"/>, but sets nothing aside.</summary>
    private bool TryFlush()
    {
        _sender.RequireFlush();
        return TrySend();
    }

    private void WaitForClientToRead()
    {
        _sender.AwaitClient();
        _phase = ConnectionPhase.Sending;
    }

    private void RefreshUser()
    {
        if (_phase is not (ConnectionPhase.Receiving or ConnectionPhase.Waiting or ConnectionPhase.Sending))
            return;
        if (!Client.TryRefreshUser(Client.Authentication.CanBeConfirmed))
            End(null);
        else if (Client.Messages?.Count > 0)
            _loop.Deliveries.Add(this); // The messages may have waited for this check.
        else if (_phase == ConnectionPhase.Receiving && Client.Authentication.IsPending)
            AwaitInput(); // A client that has just been logged out gets a login deadline.
    }

    private void StartDraining()
    {
        _receiver.StartDraining(isAwaitingInput: _phase == ConnectionPhase.Receiving);
        if (_phase is ConnectionPhase.Receiving or ConnectionPhase.Waiting)
            RunTimeSlice();
    }

    /// <summary>
    /// Closes the connection gracefully. Unread input on a closed socket makes TCP reset the connection, which can destroy replies already
    /// sent. All further input is therefore discarded, without executing it, until the client disconnects.
    /// </summary>
    private void CloseGracefully()
    {
        _phase = ConnectionPhase.Lingering;
        Client.Blocking.LeaveQueues();
        StopMessages();
        _processor.Waits.ReleaseShared();
        _socket.ShutdownSend();
        _socket.Watch(NativeSocket.In);
        _deadlines.AwaitSend(Loop.Now);
        Linger();
    }

    private void Linger()
    {
        _closeAt = Deadline.After(Loop.Now, _lingerTimeout);
        Loop.ScheduleTimer(this, _closeAt);
    }

    /// <summary>A client that has only shut down its sending side still gets its replies.</summary>
    private void OnInputEnded()
    {
        if (!MustStayOpen)
        {
            End(null);
            return;
        }

        if (_phase != ConnectionPhase.Lingering)
            CloseGracefully();
        _socket.Watch(NativeSocket.Edge); // Hang-ups cannot be masked. Edge triggering reports them only once.
    }

    private void EndUnlessUnsent()
    {
        if (!MustStayOpen)
        {
            End(null);
            return;
        }

        Input.Release();
        _processor.ReleaseReplies();
        _processor.Meter.Update();
        Linger();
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
            if (MustStayOpen || (Client.Memory.IsEvicted && Client.Memory.Socket.Bytes > 0))
                _socket.DropOutput();
            _socket.Dispose();
        }

        _failure ??= failure;
        if (_phase != ConnectionPhase.OnThreadPool && (_phase != ConnectionPhase.Suspended || _processor.Call.TryCancel()))
            Dispose();
    }
}
