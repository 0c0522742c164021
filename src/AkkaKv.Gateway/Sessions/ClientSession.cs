using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Gateway.Connections;
using AkkaKv.Gateway.Pipelining;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// One client connection. The session parses the input, executes all complete requests in order, and sends the replies with one write.
/// Reads are served on the event loop's thread from the replica's memory; consecutive writes go to the replica as one message. No further
/// command is executed while the session waits for the replica or for the client to read its replies.
/// </summary>
/// <remarks>
/// A session never blocks its thread: it records in its phase what it waits for, and returns to the loop. Its buffers belong to one thread
/// at a time: the replica's in <see cref="SessionPhase.WaitingForReplica"/>, because the replica may run a read, a pool thread's in
/// <see cref="SessionPhase.OnThreadPool"/>, and otherwise the loop's.
/// </remarks>
internal sealed partial class ClientSession : LoopMember, IDisposable
{
    private const long Never = long.MaxValue;

    private readonly IncomingClient _incoming;
    private PolledConnection? _connection;
    private readonly Action<ClientSession, Exception?> _onEnded;
    private readonly ReceiveBuffer _input = new();
    private readonly RequestParser _parser;
    private readonly WriteBatch _batch;
    private ReplyWriter? _replies;
    private readonly ReplicaCall _call;
    private readonly long _giveUpMilliseconds;
    private SessionPhase _phase;
    private long _abortAt = Never;
    private long _giveUpAt = Never;
    private bool _isDraining;
    private bool _isDisconnected;
    private volatile bool _isAborted;
    private int _commandsServed;
    private Exception? _failure;

    /// <summary>Creates a session, which is inactive until <see cref="Begin"/>.</summary>
    /// <param name="loop">The loop that runs the session.</param>
    /// <param name="incoming">The client to serve.</param>
    /// <param name="onEnded">Called when the connection is closed, with the exception that ended the session, if any.</param>
    public ClientSession(
        GatewayContext gateway, ClientLoop loop, IncomingClient incoming, long id, Action<ClientSession, Exception?> onEnded)
        : base(loop)
    {
        Gateway = gateway;
        _incoming = incoming;
        _loop = loop;
        _onEnded = onEnded;
        Client = new ClientInfo(id, incoming.Remote, incoming.Local, gateway.ImplicitUser);
        _unauthenticatedSince = Client.ConnectedAt;
        _parser = new RequestParser(Client.User is null ? RespLimits.BeforeAuthentication : gateway.Settings.RespLimits);
        _batch = new WriteBatch(gateway, CountError, CountLookup);
        _readKey = ReadKey;
        _call = new ReplicaCall(ReadStore, () => Post(Signals.ReplicaReplied));

        // The replica replies within its request timeout, or within two for a read. Well beyond that, no reply will come.
        var deadline = gateway.Settings.ReplicaReplyDeadline ?? ((3 * gateway.Settings.RequestTimeout) + TimeSpan.FromSeconds(5));
        _giveUpMilliseconds = (long)deadline.TotalMilliseconds;
    }

    /// <summary>The phases of a session. Most name the event that the session waits for.</summary>
    private enum SessionPhase : byte
    {
        /// <summary>Waits for <see cref="Begin"/>.</summary>
        New,

        /// <summary>Executes commands.</summary>
        Running,

        /// <summary>Waits for input.</summary>
        Receiving,

        /// <summary>Waits for the socket to accept the rest of the replies.</summary>
        Sending,

        /// <summary>Waits for the replica's reply.</summary>
        WaitingForReplica,

        /// <summary>Waits for a permit from a <see cref="ConcurrencyLimiter"/>.</summary>
        WaitingForPermit,

        /// <summary>Waits for slow work on the thread pool.</summary>
        OnThreadPool,

        /// <summary>Waits for a key, other servers or the end of a pause, and rechecks when woken or on a timer.</summary>
        Blocked,

        /// <summary>Has yielded to other sessions, and waits for its next time slice.</summary>
        Yielded,

        /// <summary>Has shut down its side of the connection, and waits for the client to disconnect.</summary>
        Lingering,

        /// <summary>Has ended.</summary>
        Ended,
    }

    /// <summary>True if the connection is closed or is being aborted.</summary>
    public bool IsDisconnected => _isAborted || _isDisconnected;

    /// <summary>True if the connection closes after the replies written so far.</summary>
    public bool IsClosing => _isClosing;

    public GatewayContext Gateway { get; }

    public ClientInfo Client { get; }

    /// <summary>The reply writer. The session has one during every time slice, and until its content is sent.</summary>
    public ReplyWriter Replies => _replies!;

    /// <summary>Serves the client until either side closes the connection. Call once, from any thread.</summary>
    public void Begin()
    {
        Loop.AddMember();
        Post(Signals.Begin);
    }

    /// <summary>Closes the connection immediately, in any phase. Callable from any thread.</summary>
    public void Abort()
    {
        _isAborted = true;
        Post(Signals.Abort);
    }

    /// <summary>
    /// Completes the requests that have fully or partly arrived, sends their replies, and closes the connection. Callable from any thread.
    /// </summary>
    public void Drain() => Post(Signals.Drain);

    /// <summary>Checks the deadlines. The gateway actor calls this periodically, on its own thread.</summary>
    /// <param name="now">Milliseconds of <see cref="EventLoop.Clock"/>.</param>
    public void CheckDeadlines(long now)
    {
        if (now >= Volatile.Read(ref _abortAt))
            Post(Signals.DeadlineExceeded);
        if (now >= Volatile.Read(ref _giveUpAt))
            _call.GiveUp();
        if (Volatile.Read(ref _recheckAt) - now <= TimerHorizonMilliseconds || (_isReadAheadSuspended && Gateway.CanReadAhead))
            Wake();
    }

    /// <summary>
    /// Stops waiting for the replica: the client gets TRYAGAIN or UNCERTAIN, and the connection closes. Callable from any thread.
    /// </summary>
    public void GiveUp() => _call.GiveUp();

    /// <summary>Closes the connection once the replies written so far are sent.</summary>
    public void Close() => _isClosing = true;

    public override void OnReady(int ready)
    {
        switch (_phase)
        {
            case SessionPhase.Receiving:
                BeginTimeSlice();
                _isReadable = true;
                if (TryReceive())
                    ProcessInput();
                break;
            case SessionPhase.Sending when ready == NativeSocket.In:
                ReadWhileSending();
                break;
            case SessionPhase.Sending:
                BeginTimeSlice();
                if (TrySend())
                    Continue();
                break;
            case SessionPhase.Lingering:
                Discard();
                break;
            case SessionPhase.Blocked when (ready & ~NativeSocket.In) != 0:
                End(null); // The blocked client has disconnected.
                break;
            case SessionPhase.Blocked:
                ReadWhileBlocked();
                break;
            case SessionPhase.WaitingForReplica or SessionPhase.OnThreadPool
                or SessionPhase.WaitingForPermit when (ready & (NativeSocket.Error | NativeSocket.HangUp)) != 0:
                End(null); // The connection was reset, so no reply can be delivered.
                break;
            case SessionPhase.WaitingForReplica or SessionPhase.OnThreadPool or SessionPhase.WaitingForPermit:
                Watch(0); // Further input is not read until the pending replies are written.
                break;
            default:
                break;
        }
    }

    public override void OnSignals(int signals)
    {
        if ((signals & Signals.Begin) != 0)
            Join();
        if ((signals & (Signals.ReplicaReplied | Signals.ThreadPoolDone)) != 0)
            Resume();
        if ((signals & Signals.Woken) != 0 && _phase == SessionPhase.Blocked)
            Recheck();
        if ((signals & Signals.Woken) != 0 && _phase == SessionPhase.Sending)
            WatchWhileSending();
        if ((signals & Signals.PermitGranted) != 0)
            OnPermitGranted();
        if ((signals & Signals.Message) != 0)
            _loop.Deliveries.Add(this);
        if ((signals & Signals.Drain) != 0)
            StartDraining();
        var isWaitingForClient = _phase is SessionPhase.Receiving or SessionPhase.Sending;
        if ((signals & Signals.DeadlineExceeded) != 0 && ((isWaitingForClient && Loop.Now >= _abortAt) || Loop.Now >= LoginDeadline))
            End(null); // Deadline exceeded. Activity does not extend the authentication timeout.
        if ((signals & Signals.UsersChanged) != 0)
            DisconnectIfUnauthorized();
        if ((signals & Signals.Abort) != 0)
            End(null);
    }

    public override void OnTimer()
    {
        if (_phase == SessionPhase.Lingering && Loop.Now >= _lingerDeadline)
            End(null); // The client did not disconnect within the grace period.
        else if (_phase == SessionPhase.Blocked && Loop.Now >= _timerAt)
            Recheck();
        else if (_phase == SessionPhase.Sending)
            WatchWhileSending();
        else if (_isDraining)
            ContinueDraining();
    }

    public override void OnTimeSlice()
    {
        if (_phase != SessionPhase.Yielded)
            return;

        BeginTimeSlice();
        Continue();
    }

    public override void OnFailure(Exception failure) => End(failure);

    private void Join()
    {
        if (_phase != SessionPhase.New)
            return; // The session was aborted before it began.
        _connection = _incoming.Connect(this);
        _phase = SessionPhase.Receiving;
        SetReceiveDeadline();
    }

    private void BeginTimeSlice()
    {
        if (_replies is null)
        {
            _replies = _loop.Replies.Take();
            _replies.IsResp3 = Client.IsResp3;
        }

        InvalidateUserIfChanged();
        _commandsLeft = CommandsPerTimeSlice;
        _hasReceived = false;
    }

    /// <summary>Executes commands until the session has to wait, and sets the phase accordingly.</summary>
    /// <param name="holdsReplies">True to stop before sending short replies and remain in the <see cref="SessionBatch"/>.</param>
    private void Continue(bool holdsReplies = false)
    {
        if (_phase != SessionPhase.Running)
            _since = Stopwatch.GetTimestamp(); // Time spent waiting does not count toward the next command's latency.
        _phase = SessionPhase.Running;
        while (true)
        {
            if (_call.IsAbandoned)
                Close();

            var step = Advance();
            CountTime();
            switch (step)
            {
                case SessionStep.Submit:
                    if (!Submit())
                        return;
                    break;
                case SessionStep.ReadKeyOnReplica:
                    RequestRead(ReadScope.Key);
                    return;
                case SessionStep.ReadStoreOnReplica:
                    if (TryAdmitRead())
                        RequestRead(ReadScope.WholeStore);
                    return;
                case SessionStep.RunOnThreadPool:
                    RunReadOnThreadPool();
                    return;
                case SessionStep.ReserveBuffer:
                    if (TryAcquirePermit(Gateway.LargeWrites))
                        RunOnThreadPool();
                    return;
                case SessionStep.Wait:
                    WriteMessages();
                    if (TrySend())
                        WaitUntilWoken();
                    return;
                case SessionStep.Send:
                    if (TrySend())
                        Yield();
                    return;
                case SessionStep.Receive when holdsReplies && Replies.Length <= HeldReplyBytesMax:
                    _isInSessionBatch = true;
                    return;
                case SessionStep.Receive:
                    WriteMessages();
                    if (!TrySend() || !TryReceive())
                        return;
                    break;
                default:
                    if (TrySend())
                        CloseGracefully();
                    return;
            }
        }
    }

    private void Yield()
    {
        _phase = SessionPhase.Yielded;
        Loop.ScheduleSlice(this);
    }

    /// <summary>Closes the connection. No other method does, because the connection belongs to the loop's thread.</summary>
    private void End(Exception? failure)
    {
        if (_phase == SessionPhase.Ended)
            return;

        if (!_isDisconnected)
        {
            _isDisconnected = true;
            LeaveWaitQueues();
            (_connection ?? _incoming.Connect(this)).Dispose();
        }

        _failure ??= failure;
        var isBusy = _phase == SessionPhase.OnThreadPool || (_phase == SessionPhase.WaitingForReplica && !_call.TryCancel());
        if (!isBusy)
            Finish(_failure); // Otherwise the session finishes when the other thread releases the buffers.
    }

    /// <summary>Releases the buffers. No other thread may still be using them.</summary>
    public void Dispose()
    {
        _input.Dispose();
        _backlog.Dispose();
        _replies?.Dispose();
        _readSet?.Dispose();
    }

    private void Finish(Exception? failure)
    {
        if (_phase == SessionPhase.Ended)
            return;

        if (_phase != SessionPhase.Lingering)
            ReleaseMessaging();
        if (_phase != SessionPhase.WaitingForPermit)
            ReleasePermit(); // Otherwise the permit is released when it is granted.
        _phase = SessionPhase.Ended;
        Client.Transaction = null;
        CountTimeSlice();
        TryHold(0);
        Gateway.ReleaseEvicted(Interlocked.Exchange(ref _evictedBytes, -1)); // The value -1 prevents a later eviction.
        Dispose();
        Loop.RemoveMember();
        _onEnded(this, failure);
    }

    /// <summary>The signals that other threads post to a session.</summary>
    private static class Signals
    {
        public const int Begin = 1;
        public const int ReplicaReplied = 2;
        public const int ThreadPoolDone = 4;
        public const int Message = 8;
        public const int Drain = 16;
        public const int DeadlineExceeded = 32;
        public const int Abort = 64;
        public const int Woken = 128;
        public const int PermitGranted = 256;
        public const int UsersChanged = 512;
    }
}
