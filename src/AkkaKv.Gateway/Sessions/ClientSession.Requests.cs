using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Replies;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>Parsing and dispatch of requests. This part decides the next <see cref="SessionStep"/> and never waits.</summary>
internal sealed partial class ClientSession
{
    private static readonly Action<KeyValueState, ClientSession> ReadStoreOfSession = static (state, session) => session.ReadStore(state);

    /// <summary>The bytes of replies at which the session sends them before executing more commands.</summary>
    private const int OutputBytesMax = 256 * 1024;

    /// <summary>The send threshold for unauthenticated clients, in bytes: enough for a few errors.</summary>
    private const int UnauthenticatedOutputBytesMax = 1024;

    /// <summary>The number of commands in a time slice, about 100 microseconds of work. The session then yields to the others.</summary>
    private const int CommandsPerTimeSlice = 512;

    /// <summary>The units of read work that count as one more command, about a microsecond.</summary>
    private const int WorkPerCommand = 4096;

    private readonly Action<Item?> _readKey;
    private CommandSpec? _current;
    private CommandSpec? _last;
    private int _currentBytes;
    private int _replyStart;

    /// <summary>The items that the current command reads, pinned while the slow part of the read runs on the thread pool.</summary>
    private ReadSet? _readSet;

    /// <summary>True if the current command is a read-only script that is too slow to run outside the log.</summary>
    private bool _belongsInLog;

    /// <summary>The error for commands of this write batch that need memory; null if they are allowed.</summary>
    private string? _growthError;
    private volatile bool _isClosing;
    private int _commandsLeft;

    /// <summary>True if the current reply already exceeds the size limit, so the rest need not be written.</summary>
    public bool IsReplyTooLarge => Replies.Length - _replyStart > Gateway.Settings.ReplyBytesMax;

    private RequestArguments CurrentArguments =>
        _resolvedArguments is null ? _parser.Arguments(_input.Unread) : _resolvedArguments.Arguments;

    /// <summary>Executes buffered requests until the session has to wait, and returns what for.</summary>
    private SessionStep Advance()
    {
        while (true)
        {
            if (Replies.Length >= SendThreshold)
                return SessionStep.Send;
            if (_batch.HasDeferred)
                return SessionStep.Submit;
            if (_isClosing)
                return _batch.IsEmpty ? SessionStep.Close : SessionStep.Submit;
            if (_commandsLeft <= 0)
                return _batch.IsEmpty ? SessionStep.Send : SessionStep.Submit;

            if (_current is null)
            {
                var status = _parser.Read(_input.Unread, out _currentBytes);
                if (status == RequestStatus.NeedMoreData && TryGather())
                    continue;
                if (status == RequestStatus.NeedMoreData)
                    return _batch.IsEmpty ? SessionStep.Receive : SessionStep.Submit;
                if (status == RequestStatus.Malformed)
                {
                    if (!_batch.IsEmpty)
                        return SessionStep.Submit;
                    Replies.Error("ERR " + _parser.Error);
                    Close();
                    return SessionStep.Close;
                }

                _requestBegan = Never;
                if (CurrentArguments.Count == 0)
                {
                    _input.Consume(_currentBytes);
                    _commandsLeft--; // Empty requests also use up the time slice.
                    continue;
                }

                _current = FindCommand();
            }

            var step = WaitForInvalidations(_current) ?? Execute(_current);
            if (step != SessionStep.Next)
                return step;
            FinishCommand();
        }
    }

    private SessionStep Execute(CommandSpec command)
    {
        if (_users is null && ResolveUser() is { } first)
            return first;
        var arguments = CurrentArguments;
        if (Gateway.Pause is { } pause && IsPaused(pause, command, arguments))
            return _batch.IsEmpty ? SessionStep.Wait : SessionStep.Submit;
        var validationError = Validate(command, arguments);
        _isRejected = validationError is not null;
        if (command != _completed)
            CountTime();
        if (validationError is null && command is LocalCommand { Compose: { } compose } && compose(this, arguments) is { } composed)
        {
            command = composed.Operation;
            arguments = composed.Arguments;
        }

        if ((Client.Transaction is not null || command == CommandTable.Multi)
            && HandleTransaction(command, arguments, validationError) is { } queued)
        {
            return queued;
        }

        if (validationError is null && command is IBlockingCommand blocking
            && ExecuteBlocking((Operation)command, blocking, arguments) is { } blockingStep)
        {
            return blockingStep;
        }

        if (validationError is null && command is Operation operation && GoesThroughLog(operation, arguments))
        {
            if (_batch.IsFull(_currentBytes) || !MatchesBatchTracking())
                return SessionStep.Submit;
            if (NeedsReservedBuffer(_currentBytes))
                return SessionStep.ReserveBuffer;
            if (_batch.IsEmpty)
                _growthError = StatusErrors.ForGrowth(Gateway.View.Status);
            _batch.Add(
                operation, arguments, Gateway.View.State.Level, _growthError, Client.Database, Client.TakeReplySuppression(), Client.User!);
            return SessionStep.Next;
        }

        if (!_batch.IsEmpty)
            return SessionStep.Submit; // Replies follow request order, and a read must see the preceding writes.

        if (ActiveTracker is { } tracker && command is Operation read)
            Gateway.TrackedKeys!.Track(tracker, read, arguments);
        _replyStart = Replies.Length;
        var step = SessionStep.Next;
        if (validationError is not null)
        {
            Replies.Error(validationError);
        }
        else if (ChangeLog.IsReadBy(command, arguments))
        {
            step = _isResolved || (IsBlocked && !_isLastAttempt) || TryResolveArguments()
                ? SessionStep.RunOnThreadPool
                : SessionStep.ReadStoreOnReplica;
        }
        else if (IsSlowRequest(command, arguments) || (command == CommandTable.Exec && Client.Transaction?.Count > ReadSet.InlineKeysMax))
        {
            step = SessionStep.RunOnThreadPool;
        }
        else
        {
            step = ExecuteLocally(command, arguments);
        }

        if (step != SessionStep.Next)
            return step;
        if (_belongsInLog)
            return Execute(command);
        if (StaysBlockedAfterRead())
            return SessionStep.Wait;
        Complete();
        if (Gateway.SlowLog.TimesEachCommand)
            CountTime();
        return SessionStep.Next;
    }

    /// <summary>
    /// Returns true if a command joins the write batch. Writes do. Scripts do unless they can be tried locally; those of restricted users
    /// always do, because their permissions are checked in the log. A fast single-key read joins a non-empty batch unless it is tracked or
    /// may notify a miss; otherwise a mixed pipeline would wait for the disk before every read.
    /// </summary>
    private bool GoesThroughLog(Operation operation, RequestArguments arguments) => operation.IsReadOnly(arguments)
        ? !_batch.IsEmpty && operation.Is(CommandFlags.Fast) && IsSingleKey(operation, arguments)
            && !NotifiesMisses && ActiveTracker is null
        : operation is not ScriptOperation { IsTriedOutside: true } || _belongsInLog || !Client.User!.IsUnrestricted;

    /// <summary>Executes the current command on the thread pool.</summary>
    private SessionStep ExecuteOnThreadPool()
    {
        var wasFound = _readSet is not null;
        var step = wasFound ? SessionStep.RunOnThreadPool : ExecuteLocally(_current!, CurrentArguments);
        if (!wasFound && _limiter is null && _readSet?.IsSlow == true)
            return step; // The read turned out to be expensive, and needs a permit first.
        if (step is SessionStep.Next or SessionStep.RunOnThreadPool)
            FinishRead(ReplyStatus.Committed);
        return step;
    }

    /// <summary>Returns true if a request is too slow for the event loop's thread.</summary>
    private bool IsSlowRequest(CommandSpec command, RequestArguments arguments) =>
        arguments.Count > ReadSet.InlineKeysMax || command.Is(CommandFlags.Slow)
        || (command is LocalCommand { IsSlow: { } isSlow } && isSlow(this, arguments));

    /// <summary>
    /// Executes a command that does not write, or returns the step that it needs first: a replica read, the thread pool or a wait.
    /// </summary>
    private SessionStep ExecuteLocally(CommandSpec command, RequestArguments arguments)
    {
        if (ChangeLog.IsReadBy(command, arguments))
            return ReadLog(arguments);
        if (command == CommandTable.Watch)
            return TryWatch(arguments) ? SessionStep.Next : SessionStep.ReadStoreOnReplica;
        if (command == CommandTable.Exec && Client.Transaction is { IsOpen: true })
        {
            _isExecSlow = false;
            var isRead = Gateway.View.Reads.TryRead(this, ReadStoreOfSession);
            return _isExecSlow ? SessionStep.RunOnThreadPool : isRead ? SessionStep.Next : SessionStep.ReadStoreOnReplica;
        }

        if (command is LocalCommand { IsDone: { } isDone } && MustWait(isDone, arguments))
            return SessionStep.Wait;
        if (command is not Operation operation)
        {
            ((LocalCommand)command).Run(this, arguments);
        }
        else if (operation.Check(arguments) is { } error)
        {
            Replies.Error(error);
        }
        else if (operation.Is(CommandFlags.IteratesKeys))
        {
            return SessionStep.ReadStoreOnReplica; // Only the replica's thread can open a point-in-time view.
        }
        else if (IsSingleKey(operation, arguments))
        {
            return StepAfter(
                Gateway.View.Reads.TryGet(FirstKey(operation, arguments), _readKey, Client.Database), SessionStep.ReadKeyOnReplica);
        }
        else
        {
            return StepAfter(Gateway.View.Reads.TryRead(this, ReadStoreOfSession), SessionStep.ReadStoreOnReplica);
        }

        return SessionStep.Next;
    }

    private SessionStep StepAfter(bool isRead, SessionStep otherwise)
    {
        if (isRead)
            return _readSet is null ? SessionStep.Next : SessionStep.RunOnThreadPool;
        _readSet = null; // The read was not valid, so its result is discarded.
        return otherwise;
    }

    private static bool IsSingleKey(Operation operation, RequestArguments arguments)
    {
        var first = operation.Keys.FirstIn(arguments);
        return first > 0 && first == operation.Keys.LastIn(arguments) && !operation.Keys.IsIncomplete;
    }

    private static ReadOnlySpan<byte> FirstKey(CommandSpec command, RequestArguments arguments) =>
        arguments[command.Keys.FirstIn(arguments)];

    /// <summary>Runs the current single-key read, or its fast part. May run several times.</summary>
    private void ReadKey(Item? item)
    {
        Replies.Truncate(_replyStart);
        _readSet = null;
        _keys = (1, item is null ? 0 : 1);
        var operation = (Operation)_current!;
        if (ReadSet.CanRunInline(operation, CurrentArguments, item))
        {
            var isDone = operation.TryReadInline(CurrentArguments, item, Replies, EnvironmentFor(operation), out var work);
            CountWork(work);
            if (isDone)
                return;
            Replies.Truncate(_replyStart);
        }

        _readSet = ReadSet.Of(operation, item!);
    }

    /// <summary>
    /// Runs the current read, or its fast part: either on the session's thread, possibly several times, or on the replica's thread, which
    /// also uses this method for single-key reads.
    /// </summary>
    private void ReadStore(KeyValueState state)
    {
        Debug.Assert(_current is not null);
        if (_isSyncingUsers)
            return;
        if (_isResolving)
        {
            ResolveArguments(state);
            return;
        }

        if (_current is not Operation operation)
        {
            Replies.Truncate(_replyStart);
            ReadForTransaction(state);
            return;
        }

        var arguments = CurrentArguments;
        if (IsSingleKey(operation, arguments))
        {
            ReadKey(state.Peek(FirstKey(operation, arguments), Client.Database));
            return;
        }

        Replies.Truncate(_replyStart);
        _belongsInLog = false;
        var readSet = ReadSet.Of(operation, arguments, state, Client.Database);
        _keys = readSet.CountKeys();
        if (readSet.IsInline)
        {
            var isDone = operation.TryReadInline(arguments, readSet, Replies, EnvironmentFor(operation), out var work);
            CountWork(work);
            _readSet = null;
            if (isDone)
                return;
            Replies.Truncate(_replyStart);
        }

        _belongsInLog = operation is ScriptOperation;
        if (!_belongsInLog)
            _readSet = readSet;
    }

    /// <summary>Charges read work to the time slice, so that expensive commands with short replies also yield.</summary>
    private void CountWork(long work) => _commandsLeft -= (int)Math.Min(work / WorkPerCommand, CommandsPerTimeSlice);

    private ReadEnvironment EnvironmentFor(Operation operation) => operation.Is(CommandFlags.Nondeterministic)
        ? FullEnvironment
        : new(Gateway.Settings.ReplyBytesMax, 0, Random.Shared.NextInt64(), Gateway.View.State.UsageClock, Client.NoTouch);

    private ReadEnvironment FullEnvironment => new(
        Gateway.Settings.ReplyBytesMax, Gateway.View.UnixMicroseconds / 1000, Random.Shared.NextInt64(), Gateway.View.State.UsageClock,
        Client.NoTouch, Gateway.View.Status.EvictionPolicy, ActiveTracker);

    private void FinishRead(ReplyStatus status)
    {
        if ((EndResolving() || _belongsInLog) && status == ReplyStatus.Committed)
            return;
        if (status != ReplyStatus.Committed)
        {
            Replies.Truncate(_replyStart);
            Replies.Error(StatusErrors.For(status));
        }

        if (_readSet is { } readSet)
        {
            var operation = (Operation)_current!;
            _readSet = null;
            using (readSet)
                operation.Read(CurrentArguments, readSet, Replies, EnvironmentFor(operation));
        }

        if (StaysBlockedAfterRead())
            return;
        Complete();
        CountTime();
        FinishCommand();
    }

    /// <summary>
    /// Finalizes the reply: replaces it with an error if it is too large, counts it, and removes it if replies are suppressed.
    /// </summary>
    private void Complete()
    {
        _commandsLeft--;
        if (NotifiesMisses && _keys.LookedUp > _keys.Found)
            NotifyMisses();
        if (IsReplyTooLarge)
        {
            Replies.Truncate(_replyStart);
            Replies.Error(StatusErrors.ReplyTooLarge);
        }

        CountReply();
        if (Client.TakeReplySuppression() && !IsSubscriptionReply)
            Replies.Truncate(_replyStart);
    }

    private void FinishCommand()
    {
        if (_current == CommandTable.Exec)
            Client.Transaction = null;
        if (_limiter is not null && _batch.Frame.IsEmpty)
            ReleasePermit(); // A large write holds its permit until the replica replies.
        if (!_isCounted)
            CountWrite(_current!);
        _isCounted = false;
        if (Gateway.Monitors.IsActive && !_isRejected)
            Gateway.Monitors.Publish(this, _current!, CurrentArguments);
        if (Client.Tracker is { } tracker && !IsClientSubcommand(_current!) && Client.Transaction is not { IsOpen: true })
            tracker.EndCommand();
        _waitIndex = null;
        _last = _current;
        _commandsServed++;
        _input.Consume(_currentBytes);
        _current = null;
        (_resolvedArguments, _isResolved, _belongsInLog) = (null, false, false);
    }
}
