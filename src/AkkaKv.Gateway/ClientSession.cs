using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// One client's connection. It reads what the client sent, answers all complete requests in their order, and sends the replies
/// with one write. Reads are served on this thread, its event loop's, from the replica's memory; writes that follow each other go to the
/// replica as one message. While an answer is awaited or replies are not taken, nothing more is carried out.
/// </summary>
/// <remarks>
/// It never waits: it does what it can, notes in its phase what it needs to go on, and returns to the loop. At any moment its buffers
/// belong to one thread: the loop's, or while the phase is <see cref="Phase.Asking"/> the replica's, which may run a read, or while it is
/// <see cref="Phase.Away"/> one of the pool's.
/// </remarks>
internal sealed partial class ClientSession : LoopMember, IDisposable
{
    private const long Never = long.MaxValue;

    private readonly Caller _caller;
    private Connection? _connection;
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

    /// <param name="loop">Where it will live, once it was told to <see cref="Begin"/>.</param>
    /// <param name="caller">Whom it serves.</param>
    /// <param name="ended">Called when the connection is closed, with what was wrong with the session if anything was.</param>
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

        // The replica answers within its own timeout, a read perhaps after two. Far beyond that no answer is coming.
        var deadline = gateway.Settings.AnswerDeadline ?? ((3 * gateway.Settings.RequestTimeout) + TimeSpan.FromSeconds(5));
        _giveUpMilliseconds = (long)deadline.TotalMilliseconds;
    }

    /// <summary>What it needs to go on.</summary>
    private enum Phase : byte
    {
        /// <summary>To be told to begin.</summary>
        New,

        /// <summary>Nothing: it is going on.</summary>
        Running,

        /// <summary>Input.</summary>
        Receiving,

        /// <summary>Room for the rest of the replies.</summary>
        Sending,

        /// <summary>The replica's answer.</summary>
        Asking,

        /// <summary>Its turn among those who ask for very much.</summary>
        InLine,

        /// <summary>The end of something long that runs on the thread pool.</summary>
        Away,

        /// <summary>Something that other servers do: it looks now and then.</summary>
        Waiting,

        /// <summary>Its next turn: the others come first.</summary>
        Queueing,

        /// <summary>The client to hang up.</summary>
        Parting,

        /// <summary>Nothing: it is over.</summary>
        Ended,
    }

    /// <summary>The connection has ended, or will at once.</summary>
    public bool IsGone => _isAborted || _isHungUp;

    /// <summary>Nothing more reaches the client than the replies so far.</summary>
    public bool IsClosing => _isClosing;

    public GatewayContext Gateway { get; }

    public ClientInfo Client { get; }

    /// <summary>Where replies are written; there is one in every turn, and until its content is sent.</summary>
    public ReplyWriter Replies => _replies!;

    /// <summary>Serves the client until it leaves, errs, or is sent away. Callable from any thread, once.</summary>
    public void Begin()
    {
        Loop.Expect();
        Post(Signals.Begin);
    }

    /// <summary>Ends the connection at once, whatever it is doing. Callable from any thread.</summary>
    public void Abort()
    {
        _isAborted = true;
        Post(Signals.Abort);
    }

    /// <summary>
    /// Takes no more requests than have arrived or begun to: the client sees its replies, then the end. Callable from any thread.
    /// </summary>
    public void Drain() => Post(Signals.Drain);

    /// <summary>Looks at the deadlines. Called now and then by the gateway, on its own thread.</summary>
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

    /// <summary>Waits for no answer: the client is told what is known, and the connection ends. Callable from any thread.</summary>
    public void GiveUp() => _call.GiveUp();

    /// <summary>The connection ends when the replies so far are sent.</summary>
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
            case Phase.Sending when ready == LibC.In:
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
            case Phase.Waiting when (ready & ~LibC.In) != 0:
                End(null); // Nobody waits any more.
                break;
            case Phase.Waiting:
                ReadWhileWaiting();
                break;
            case Phase.Asking or Phase.Away or Phase.InLine when (ready & (LibC.Error | LibC.HangUp)) != 0:
                End(null); // Reset: nobody is left to be told.
                break;
            case Phase.Asking or Phase.Away or Phase.InLine:
                Watch(0); // It goes on sending, and is not read before it has its answers.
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
            End(null); // It has had its time. A stranger may be busy all the time: that gives him no more of it.
        if ((signals & Signals.Users) != 0)
            LeaveIfUnwanted();
        if ((signals & Signals.Abort) != 0)
            End(null);
    }

    public override void OnTime()
    {
        if (_phase == Phase.Parting && Loop.Now >= _partUntil)
            End(null); // It reads replies later, or never.
        else if (_phase == Phase.Waiting && Loop.Now >= _calledAt)
            LookAgain();
        else if (_phase == Phase.Sending)
            ListenWhileSending();
        else if (_isDraining)
            GoOnDraining();
    }

    public override void OnTurn()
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
            return; // It was ended before it could begin.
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

    /// <summary>Goes on until something must be waited for, and notes for what.</summary>
    /// <param name="holdsReplies">It stops in front of sending short replies, and is still among the <see cref="Arrivals"/> then.</param>
    private void Continue(bool holdsReplies = false)
    {
        if (_phase != Phase.Running)
            _since = Stopwatch.GetTimestamp(); // It waited for the client, or for its turn.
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
        Loop.CallAgain(this);
    }

    /// <summary>Closes the connection, here and nowhere else: it belongs to the loop's thread.</summary>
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
            Finish(_failure); // Otherwise as soon as the other thread lets go of the buffers.
    }

    /// <summary>Lets go of the buffers, once no thread uses them.</summary>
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
            LeaveLine(); // Otherwise when its turn comes.
        _phase = Phase.Ended;
        Client.Transaction = null;
        CountTurn();
        TryHold(0);
        Gateway.CountLeft(Interlocked.Exchange(ref _leavingBytes, -1)); // From now on it cannot be dismissed.
        Dispose();
        Loop.Leave();
        _ended(this, failure);
    }

    /// <summary>What other threads tell a session.</summary>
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
