using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// Waiting for anything but the client: the replica's reply, other servers, and slow work, which runs on the thread pool so that it does
/// not delay other sessions.
/// </summary>
internal sealed partial class ClientSession : IThreadPoolWorkItem
{
    /// <summary>The interval for polling the progress of other servers, in milliseconds. The leader reports it at that rate.</summary>
    private const int LookAgainAfter = 50;

    /// <summary>The interval for polling entries that are being written to the local disk, in milliseconds.</summary>
    private const int LookAtDiskAfter = 5;

    private bool _wantsStore;
    private volatile bool _isHeldUp;
    private LogIndex? _waitsSince;
    private long _waitsUntil;

    /// <summary>
    /// The latest time at which the session must recheck its condition; <see cref="Never"/> if it is not waiting or has no timeout.
    /// </summary>
    private long _looksAt = Never;

    /// <summary>
    /// The time of the most recently scheduled loop timer. One timer is enough, however often the session rechecks meanwhile.
    /// </summary>
    private long _calledAt;

    /// <summary>True while the client waits for the end of CLIENT PAUSE. Readable from any thread.</summary>
    public bool IsHeldUp => _isHeldUp;

    /// <summary>The applied index of this server when the current command arrived.</summary>
    public LogIndex Since => _waitsSince ?? Gateway.View.State.AppliedIndex;

    /// <summary>Runs on the thread pool.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            if (_roomWanted > 0)
                MakeRoom();
            else if (_call.Results.Length > 0)
                WriteResults();
            else
                _wantsStore = AnswerLong() is Step.AskStore or Step.AskKey;
        }
        catch (Exception failure)
        {
            _failure = failure; // The loop ends the session, as for a failure on its own thread.
        }

        Post(Signals.Returned);
    }

    private bool MustWait(WaitPredicate isDone, RequestArguments arguments)
    {
        if (_waitsSince is null)
        {
            _waitsSince = Since;
            _waitsUntil = ((LocalCommand)_current!).PatienceIn(arguments) is not { } timeout ? Loop.Now
                : timeout == 0 || timeout > Never - Loop.Now ? Never
                : Loop.Now + timeout;
        }

        _looksAt = Math.Min(_waitsUntil, Loop.Now + LookAgainAfter);
        return !isDone(this, arguments, Since) && Loop.Now < _waitsUntil && !_isDraining;
    }

    /// <summary>
    /// Returns true if CLIENT PAUSE delays the command. CLIENT and authentication commands are exempt, so that a pause can always be ended.
    /// </summary>
    private bool IsPaused(Pause pause, Declaration command, RequestArguments arguments)
    {
        if (Loop.Now >= pause.Until || _isDraining || !command.Accepts(arguments.Count))
            return false;
        var isQueued = Client.Transaction is { IsOpen: true } && command != CommandTable.Exec;
        var writes = command == CommandTable.Exec ? Client.Transaction is { Writes: true } : !isQueued && Pause.IsWrite(command, arguments);
        if (!writes && (!pause.IsOfAll || IsAboutClients(command) || command.Is(CommandFlags.NoAuth)))
            return false;
        Volatile.Write(ref _looksAt, pause.Until);
        _isHeldUp = true;
        return true;
    }

    private void WaitForOthers()
    {
        _loop.Replies.Return(Replies);
        _replies = null;
        _phase = Phase.Waiting;
        LeaveLine(); // A blocked session must not hold a permit that others need.
        ListenMeanwhile();
        if (_looksAt - Loop.Now > NearTime || (_calledAt > Loop.Now && _calledAt <= _looksAt))
            return;
        _calledAt = _looksAt;
        Loop.ScheduleTimer(this, _calledAt);
    }

    private void LookAgain()
    {
        Volatile.Write(ref _looksAt, Never);
        _isHeldUp = false;
        if (_isEarly)
            _waiter?.Wake(0);
        _isEarly = false;
        BeginTurn();
        Continue();
    }

    private void GoAway()
    {
        if (MayGoOn())
            GoOnElsewhere();
    }

    private void GoOnElsewhere()
    {
        _phase = Phase.Away;
        _wantsStore = false;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Submits the write batch to the replica.</summary>
    /// <returns>False if the session must wait for the replica's reply.</returns>
    private bool Submit()
    {
        if (_run.Count == 0)
        {
            _run.WriteReplies(Replies, ReplyStatus.Committed, default);
            CountRun(default);
            return true;
        }

        _phase = Phase.Asking;
        Volatile.Write(ref _giveUpAt, Loop.Now + _giveUpMilliseconds);
        var (count, frame) = (_run.Count, _run.Frame);
        _call.Submit(Gateway.KeyValue, _run.Take(), count, frame);
        if (_waiter is { } waiter)
            Gateway.Waiting.Pass(waiter);
        return false;
    }

    private ReadOnlyMemory<byte> CurrentKey(ReadScope scope) =>
        scope == ReadScope.Key ? FirstKey(_current!, CurrentArguments).ToArray() : default;

    private void Ask(ReadScope scope)
    {
        _phase = Phase.Asking;
        Volatile.Write(ref _giveUpAt, Loop.Now + _giveUpMilliseconds);
        _call.Read(Gateway.KeyValue, scope, CurrentKey(scope));
    }

    /// <summary>Continues after the replica has replied or the thread pool has finished.</summary>
    private void Resume()
    {
        if (_isHungUp)
        {
            Finish(_failure);
            return;
        }

        var was = _phase;
        if (was is not (Phase.Asking or Phase.Away))
            return; // The session is no longer waiting for this signal.

        BeginTurn();
        _phase = Phase.Running;
        if (was == Phase.Away)
        {
            if (_failure is not null)
                End(_failure);
            else if (_wantsStore)
                Ask(ReadScope.WholeStore);
            else if (_findings is not null)
                GoAway();
            else
                Continue();
            return;
        }

        Volatile.Write(ref _giveUpAt, Never);
        if (!_call.IsRead)
            LeaveLine();
        if (_findings is not null)
        {
            GoAway();
            return;
        }

        if (_call.IsRead)
        {
            if (!_asksForUsers || _call.Status != ReplyStatus.Committed)
                FinishRead(_call.Status);
        }
        else if (_call.Results.Length > CopiedAtOnceMax)
        {
            GoOnElsewhere();
            return;
        }
        else
        {
            WriteResults();
        }

        Continue();
    }

    private void WriteResults()
    {
        if (IsAwaiting)
        {
            FinishTry();
        }
        else
        {
            var submitted = _run.Submitted;
            _run.WriteReplies(Replies, _call.Status, _call.Results.Span);
            CountRun(submitted);
        }

        _call.Forget();
        MarkChanges();
    }
}
