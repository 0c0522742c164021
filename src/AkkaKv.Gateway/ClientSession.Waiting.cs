using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// What a session waits for beside its client: the replica's answer, and the end of what takes long, which runs on the thread pool so that
/// it keeps no other session waiting.
/// </summary>
internal sealed partial class ClientSession : IThreadPoolWorkItem
{
    /// <summary>Between two looks at what other servers do, in milliseconds: the leader tells of them that often.</summary>
    private const int LookAgainAfter = 50;

    /// <summary>The same for what is on its way to this server's disk.</summary>
    private const int LookAtDiskAfter = 5;

    private bool _wantsStore;
    private volatile bool _isHeldUp;
    private LogIndex? _waitsSince;
    private long _waitsUntil;

    /// <summary>When it must look again at the latest; <see cref="Never"/> while it waits for nothing, or for ever.</summary>
    private long _looksAt = Never;

    /// <summary>When the loop calls it, or did. One call is enough, however often it looks meanwhile.</summary>
    private long _calledAt;

    /// <summary>It waits for the end of a <see cref="Pause"/>. Read on all threads.</summary>
    public bool IsHeldUp => _isHeldUp;

    /// <summary>The last entry that was applied here when the current command came.</summary>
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
            _failure = failure; // The loop ends the session, as it does when this happens there.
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

    /// <summary>CLIENT PAUSE: whether the command has to wait. What ends a pause, or who may say so, never does.</summary>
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
        LeaveLine(); // Its turn may come again; others who ask for much do not wait for what it waits for.
        ListenMeanwhile();
        if (_looksAt - Loop.Now > NearTime || (_calledAt > Loop.Now && _calledAt <= _looksAt))
            return;
        _calledAt = _looksAt;
        Loop.CallAt(this, _calledAt);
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

    /// <summary>Hands the run of writes to the replica.</summary>
    /// <returns>False when there is an answer to wait for.</returns>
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

    /// <summary>The replica has answered, or the thread pool is done.</summary>
    private void Resume()
    {
        if (_isHungUp)
        {
            Finish(_failure);
            return;
        }

        var was = _phase;
        if (was is not (Phase.Asking or Phase.Away))
            return; // It was not waited for any more.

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
