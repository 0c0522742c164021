using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// One client connection. The session parses the input, executes all complete requests in order, and sends the replies with one write.
/// Reads are served on the event loop's thread from the replica's memory; consecutive writes go to the replica as one message. No further
/// command is executed while the session waits for the replica or for the client to read its replies.
/// </summary>
/// <remarks>
/// A session never blocks its thread: it records in its phase what it waits for, and returns to the loop. Its buffers belong to one thread
/// at a time: the replica's in <see cref="Phase.Asking"/>, because the replica may run a read, a pool thread's in <see cref="Phase.Away"/>,
/// and otherwise the loop's.
/// </remarks>
internal sealed partial class ClientSession : LoopMember, IDisposable
{
    private const long Never = long.MaxValue;

    private readonly Caller _caller;
    private PolledConnection? _connection;
    private readonly Action<ClientSession, Exception?> _ended;
    private readonly ReceiveBuffer _input = new();
    private readonly RequestParser _parser;
    private readonly WriteRun _run;
    private ReplyWriter? _replies;
    private readonly ReplicaCall _call;
    private readonly long _giveUpMilliseconds;
    private Phase _phase;
    private long _abortAt = Never;
    private long _giveUpAt = Never;
    private bool _isDraining;
    private bool _isHungUp;
    private volatile bool _isAborted;
    private int _commandsServed;
    private Exception? _failure;

    /// <summary>Creates a session, which is inactive until <see cref="Begin"/>.</summary>
    /// <param name="loop">The loop that runs the session.</param>
    /// <param name="caller">The client to serve.</param>
    /// <param name="ended">Called when the connection is closed, with the exception that ended the session, if any.</param>
    public ClientSession(GatewayContext gateway, ClientLoop loop, Caller caller, long id, Action<ClientSession, Exception?> ended)
        : base(loop)
    {
        Gateway = gateway;
        _caller = caller;
        _loop = loop;
        _ended = ended;
        Client = new ClientInfo(id, caller.Remote, caller.Local, gateway.FirstUser);
        _strangeSince = Client.Connected;
        _parser = new RequestParser(Client.User is null ? RespLimits.BeforeAuthentication : gateway.Settings.RespLimits);
        _run = new WriteRun(gateway, CountError, CountSearch);
        _readKey = ReadKey;
        _call = new ReplicaCall(ReadStore, () => Post(Signals.Answered));

        // The replica replies within its request timeout, or within two for a read. Well beyond that, no reply will come.
        var deadline = gateway.Settings.AnswerDeadline ?? ((3 * gateway.Settings.RequestTimeout) + TimeSpan.FromSeconds(5));
        _giveUpMilliseconds = (long)deadline.TotalMilliseconds;
    }

    /// <summary>What a session is waiting for.</summary>
    private enum Phase : byte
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
        Asking,

        /// <summary>Waits for a permit from a <see cref="LongLine"/>.</summary>
        InLine,

        /// <summary>Waits for slow work on the thread pool.</summary>
        Away,

        /// <summary>Waits for a key, other servers or the end of a pause, and rechecks when woken or on a timer.</summary>
        Waiting,

        /// <summary>Has yielded to other sessions, and waits for its next time slice.</summary>
        Queueing,

        /// <summary>Has shut down its side of the connection, and waits for the client to disconnect.</summary>
        Parting,

        /// <summary>Has ended.</summary>
        Ended,
    }

    /// <summary>True if the connection is closed or is being aborted.</summary>
    public bool IsGone => _isAborted || _isHungUp;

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
            Post(Signals.Late);
        if (now >= Volatile.Read(ref _giveUpAt))
            _call.GiveUp();
        if (Volatile.Read(ref _looksAt) - now <= NearTime || (_lacksRoom && Gateway.HasRoomAhead))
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
            case Phase.Receiving:
                BeginTurn();
                _isReadable = true;
                if (TryReceive())
                    Arrive();
                break;
            case Phase.Sending when ready == NativeSocket.In:
                ReadWhileSending();
                break;
            case Phase.Sending:
                BeginTurn();
                if (TrySend())
                    Continue();
                break;
            case Phase.Parting:
                Discard();
                break;
            case Phase.Waiting when (ready & ~NativeSocket.In) != 0:
                End(null); // The blocked client has disconnected.
                break;
            case Phase.Waiting:
                ReadWhileWaiting();
                break;
            case Phase.Asking or Phase.Away or Phase.InLine when (ready & (NativeSocket.Error | NativeSocket.HangUp)) != 0:
                End(null); // The connection was reset, so no reply can be delivered.
                break;
            case Phase.Asking or Phase.Away or Phase.InLine:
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
        if ((signals & (Signals.Answered | Signals.Returned)) != 0)
            Resume();
        if ((signals & Signals.Woken) != 0 && _phase == Phase.Waiting)
            LookAgain();
        if ((signals & Signals.Woken) != 0 && _phase == Phase.Sending)
            ListenWhileSending();
        if ((signals & Signals.Turn) != 0)
            TakeTurn();
        if ((signals & Signals.Message) != 0)
            _loop.Deliveries.Add(this);
        if ((signals & Signals.Drain) != 0)
            StartDraining();
        var isWaitedFor = _phase is Phase.Receiving or Phase.Sending;
        if ((signals & Signals.Late) != 0 && ((isWaitedFor && Loop.Now >= _abortAt) || Loop.Now >= LoginLimit))
            End(null); // Deadline exceeded. Activity does not extend the authentication timeout.
        if ((signals & Signals.Users) != 0)
            LeaveIfUnwanted();
        if ((signals & Signals.Abort) != 0)
            End(null);
    }

    public override void OnTimer()
    {
        if (_phase == Phase.Parting && Loop.Now >= _partUntil)
            End(null); // The client did not disconnect within the grace period.
        else if (_phase == Phase.Waiting && Loop.Now >= _calledAt)
            LookAgain();
        else if (_phase == Phase.Sending)
            ListenWhileSending();
        else if (_isDraining)
            GoOnDraining();
    }

    public override void OnTimeSlice()
    {
        if (_phase != Phase.Queueing)
            return;

        BeginTurn();
        Continue();
    }

    public override void OnFailure(Exception failure) => End(failure);

    private void Join()
    {
        if (_phase != Phase.New)
            return; // The session was aborted before it began.
        _connection = _caller.Connect(this);
        _phase = Phase.Receiving;
        SetReceiveDeadline();
    }

    private void BeginTurn()
    {
        if (_replies is null)
        {
            _replies = _loop.Replies.Take();
            _replies.IsResp3 = Client.IsResp3;
        }

        ForgetUsers();
        _answersLeft = AnswersOfTurn;
        _hasReceived = false;
    }

    /// <summary>Executes commands until the session has to wait, and sets the phase accordingly.</summary>
    /// <param name="holdsReplies">True to stop before sending short replies and remain in the <see cref="Arrivals"/>.</param>
    private void Continue(bool holdsReplies = false)
    {
        if (_phase != Phase.Running)
            _since = Stopwatch.GetTimestamp(); // Time spent waiting does not count toward the next command's latency.
        _phase = Phase.Running;
        while (true)
        {
            if (_call.IsAbandoned)
                Close();

            var step = Advance();
            CountTime();
            switch (step)
            {
                case Step.Submit:
                    if (!Submit())
                        return;
                    break;
                case Step.AskKey:
                    Ask(ReadScope.Key);
                    return;
                case Step.AskStore:
                    if (MayGoOn())
                        Ask(ReadScope.WholeStore);
                    return;
                case Step.GoAway:
                    GoAway();
                    return;
                case Step.MakeRoom:
                    if (HasTurnIn(Gateway.LongWrites))
                        GoOnElsewhere();
                    return;
                case Step.Wait:
                    WriteMessages();
                    if (TrySend())
                        WaitForOthers();
                    return;
                case Step.Send:
                    if (TrySend())
                        Queue();
                    return;
                case Step.Receive when holdsReplies && Replies.Length <= HeldRepliesMax:
                    _hasArrived = true;
                    return;
                case Step.Receive:
                    WriteMessages();
                    if (!TrySend() || !TryReceive())
                        return;
                    break;
                default:
                    if (TrySend())
                        Part();
                    return;
            }
        }
    }

    private void Queue()
    {
        _phase = Phase.Queueing;
        Loop.ScheduleSlice(this);
    }

    /// <summary>Closes the connection. No other method does, because the connection belongs to the loop's thread.</summary>
    private void End(Exception? failure)
    {
        if (_phase == Phase.Ended)
            return;

        if (!_isHungUp)
        {
            _isHungUp = true;
            LeaveWaitingRoom();
            (_connection ?? _caller.Connect(this)).Dispose();
        }

        _failure ??= failure;
        var isBusy = _phase == Phase.Away || (_phase == Phase.Asking && !_call.TryCancel());
        if (!isBusy)
            Finish(_failure); // Otherwise the session finishes when the other thread releases the buffers.
    }

    /// <summary>Releases the buffers. No other thread may still be using them.</summary>
    public void Dispose()
    {
        _input.Dispose();
        _ahead.Dispose();
        _replies?.Dispose();
        _findings?.Dispose();
    }

    private void Finish(Exception? failure)
    {
        if (_phase == Phase.Ended)
            return;

        if (_phase != Phase.Parting)
            LetMessagesGo();
        if (_phase != Phase.InLine)
            LeaveLine(); // Otherwise the permit is released when it is granted.
        _phase = Phase.Ended;
        Client.Transaction = null;
        CountTurn();
        TryHold(0);
        Gateway.CountLeft(Interlocked.Exchange(ref _leavingBytes, -1)); // The value -1 prevents a later eviction.
        Dispose();
        Loop.RemoveMember();
        _ended(this, failure);
    }

    /// <summary>The signals that other threads post to a session.</summary>
    private static class Signals
    {
        public const int Begin = 1;
        public const int Answered = 2;
        public const int Returned = 4;
        public const int Message = 8;
        public const int Drain = 16;
        public const int Late = 32;
        public const int Abort = 64;
        public const int Woken = 128;
        public const int Turn = 256;
        public const int Users = 512;
    }
}
