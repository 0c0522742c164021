using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Waiting for anything but the client: the replica's reply, other servers, and slow work, which runs on the thread pool so that it does
/// not delay other sessions.
/// </summary>
internal sealed partial class ClientSession : IThreadPoolWorkItem
{
    /// <summary>The interval for polling the progress of other servers, in milliseconds. The leader reports it at that rate.</summary>
    private const int PeerPollMilliseconds = 50;

    /// <summary>The interval for polling entries that are being written to the local disk, in milliseconds.</summary>
    private const int DiskPollMilliseconds = 5;

    private bool _needsReplicaRead;
    private volatile bool _isHeldByPause;
    private LogIndex? _waitIndex;
    private long _waitDeadline;

    /// <summary>
    /// The latest time at which the session must recheck its condition; <see cref="Never"/> if it is not waiting or has no timeout.
    /// </summary>
    private long _recheckAt = Never;

    /// <summary>
    /// The time of the most recently scheduled loop timer. One timer is enough, however often the session rechecks meanwhile.
    /// </summary>
    private long _timerAt;

    /// <summary>True while the client waits for the end of CLIENT PAUSE. Readable from any thread.</summary>
    public bool IsHeldByPause => _isHeldByPause;

    /// <summary>The applied index of this server when the current command arrived.</summary>
    public LogIndex WaitIndex => _waitIndex ?? Gateway.View.State.AppliedIndex;

    /// <summary>Runs on the thread pool.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            if (_bytesToReserve > 0)
                ReserveBuffer();
            else if (_call.Results.Length > 0)
                WriteResults();
            else
                _needsReplicaRead = ExecuteOnThreadPool() is SessionStep.ReadStoreOnReplica or SessionStep.ReadKeyOnReplica;
        }
        catch (Exception failure)
        {
            _failure = failure; // The loop ends the session, as for a failure on its own thread.
        }

        Post(Signals.ThreadPoolDone);
    }

    private bool MustWait(WaitPredicate isDone, RequestArguments arguments)
    {
        if (_waitIndex is null)
        {
            _waitIndex = WaitIndex;
            _waitDeadline = ((LocalCommand)_current!).GetTimeout(arguments) is not { } timeout ? Loop.Now
                : timeout == 0 || timeout > Never - Loop.Now ? Never
                : Loop.Now + timeout;
        }

        _recheckAt = Math.Min(_waitDeadline, Loop.Now + PeerPollMilliseconds);
        return !isDone(this, arguments, WaitIndex) && Loop.Now < _waitDeadline && !_isDraining;
    }

    /// <summary>
    /// Returns true if CLIENT PAUSE delays the command. CLIENT and authentication commands are exempt, so that a pause can always be ended.
    /// </summary>
    private bool IsPaused(ClientPause pause, CommandSpec command, RequestArguments arguments)
    {
        if (Loop.Now >= pause.Until || _isDraining || !command.Accepts(arguments.Count))
            return false;
        var isQueued = Client.Transaction is { IsOpen: true } && command != CommandTable.Exec;
        var writes = command == CommandTable.Exec
            ? Client.Transaction is { Writes: true }
            : !isQueued && ClientPause.IsWrite(command, arguments);
        if (!writes && (!pause.IncludesReads || IsClientSubcommand(command) || command.Is(CommandFlags.NoAuth)))
            return false;
        Volatile.Write(ref _recheckAt, pause.Until);
        _isHeldByPause = true;
        return true;
    }

    private void WaitUntilWoken()
    {
        _loop.Replies.Return(Replies);
        _replies = null;
        _phase = SessionPhase.Blocked;
        ReleasePermit(); // A blocked session must not hold a permit that others need.
        WatchWhileBlocked();
        if (_recheckAt - Loop.Now > TimerHorizonMilliseconds || (_timerAt > Loop.Now && _timerAt <= _recheckAt))
            return;
        _timerAt = _recheckAt;
        Loop.ScheduleTimer(this, _timerAt);
    }

    private void Recheck()
    {
        Volatile.Write(ref _recheckAt, Never);
        _isHeldByPause = false;
        if (_isWaitingForDisk)
            _blocked?.Wake(0);
        _isWaitingForDisk = false;
        BeginTimeSlice();
        Continue();
    }

    private void RunReadOnThreadPool()
    {
        if (TryAdmitRead())
            RunOnThreadPool();
    }

    private void RunOnThreadPool()
    {
        _phase = SessionPhase.OnThreadPool;
        _needsReplicaRead = false;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Submits the write batch to the replica.</summary>
    /// <returns>False if the session must wait for the replica's reply.</returns>
    private bool Submit()
    {
        if (_batch.Count == 0)
        {
            _batch.WriteReplies(Replies, ReplyStatus.Committed, default);
            CountBatch(default);
            return true;
        }

        _phase = SessionPhase.WaitingForReplica;
        Volatile.Write(ref _giveUpAt, Loop.Now + _giveUpMilliseconds);
        var (count, frame) = (_batch.Count, _batch.Frame);
        _call.Submit(Gateway.KeyValue, _batch.Take(), count, frame);
        if (_blocked is { } blocked)
            Gateway.BlockedClients.WakeNext(blocked);
        return false;
    }

    private ReadOnlyMemory<byte> CurrentKey(ReadScope scope) =>
        scope == ReadScope.Key ? FirstKey(_current!, CurrentArguments).ToArray() : default;

    private void RequestRead(ReadScope scope)
    {
        _phase = SessionPhase.WaitingForReplica;
        Volatile.Write(ref _giveUpAt, Loop.Now + _giveUpMilliseconds);
        _call.Read(Gateway.KeyValue, scope, CurrentKey(scope));
    }

    /// <summary>Continues after the replica has replied or the thread pool has finished.</summary>
    private void Resume()
    {
        if (_isDisconnected)
        {
            Finish(_failure);
            return;
        }

        var previous = _phase;
        if (previous is not (SessionPhase.WaitingForReplica or SessionPhase.OnThreadPool))
            return; // The session is no longer waiting for this signal.

        BeginTimeSlice();
        _phase = SessionPhase.Running;
        if (previous == SessionPhase.OnThreadPool)
        {
            if (_failure is not null)
                End(_failure);
            else if (_needsReplicaRead)
                RequestRead(ReadScope.WholeStore);
            else if (_readSet is not null)
                RunReadOnThreadPool();
            else
                Continue();
            return;
        }

        Volatile.Write(ref _giveUpAt, Never);
        if (!_call.IsRead)
            ReleasePermit();
        if (_readSet is not null)
        {
            RunReadOnThreadPool();
            return;
        }

        if (_call.IsRead)
        {
            if (!_isSyncingUsers || _call.Status != ReplyStatus.Committed)
                FinishRead(_call.Status);
        }
        else if (_call.Results.Length > InlineCopyBytesMax)
        {
            RunOnThreadPool();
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
        if (IsBlocked)
        {
            FinishAttempt();
        }
        else
        {
            var submitted = _batch.Submitted;
            _batch.WriteReplies(Replies, _call.Status, _call.Results.Span);
            CountBatch(submitted);
        }

        _call.ClearResults();
        MarkChanges();
    }
}
