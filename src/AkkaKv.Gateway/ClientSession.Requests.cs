using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>Parsing and dispatch of requests. This part decides the next <see cref="Step"/> and never waits.</summary>
internal sealed partial class ClientSession
{
    private static readonly Action<KeyValueState, ClientSession> ReadStoreOfSession = static (state, session) => session.ReadStore(state);

    /// <summary>The bytes of replies at which the session sends them before executing more commands.</summary>
    private const int OutputBytesMax = 256 * 1024;

    /// <summary>The send threshold for unauthenticated clients, in bytes: enough for a few errors.</summary>
    private const int StrangersOutputBytesMax = 1024;

    /// <summary>The number of commands in a time slice, about 100 microseconds of work. The session then yields to the others.</summary>
    private const int AnswersOfTurn = 512;

    /// <summary>The units of read work that count as one more command, about a microsecond.</summary>
    private const int WorkOfAnswer = 4096;

    private readonly Action<Item?> _readKey;
    private Declaration? _current;
    private Declaration? _last;
    private int _currentBytes;
    private int _mark;

    /// <summary>The items that the current command reads, pinned while the slow part of the read runs on the thread pool.</summary>
    private Findings? _findings;

    /// <summary>True if the current command is a read-only script that is too slow to run outside the log.</summary>
    private bool _belongsInLog;

    /// <summary>The error for commands of this write batch that need memory; null if they are allowed.</summary>
    private string? _refusal;
    private volatile bool _isClosing;
    private int _answersLeft;

    /// <summary>True if the current reply already exceeds the size limit, so the rest need not be written.</summary>
    public bool IsReplyTooLarge => Replies.Length - _mark > Gateway.Settings.ReplyBytesMax;

    private RequestArguments CurrentArguments => _fixed is null ? _parser.Arguments(_input.Unread) : _fixed.Arguments;

    /// <summary>Executes buffered requests until the session has to wait, and returns what for.</summary>
    private Step Advance()
    {
        while (true)
        {
            if (Replies.Length >= OutputRoom)
                return Step.Send;
            if (_run.HasRest)
                return Step.Submit;
            if (_isClosing)
                return _run.IsEmpty ? Step.Close : Step.Submit;
            if (_answersLeft <= 0)
                return _run.IsEmpty ? Step.Send : Step.Submit;

            if (_current is null)
            {
                var status = _parser.Read(_input.Unread, out _currentBytes);
                if (status == RequestStatus.NeedMoreData && TryGather())
                    continue;
                if (status == RequestStatus.NeedMoreData)
                    return _run.IsEmpty ? Step.Receive : Step.Submit;
                if (status == RequestStatus.Malformed)
                {
                    if (!_run.IsEmpty)
                        return Step.Submit;
                    Replies.Error("ERR " + _parser.Error);
                    Close();
                    return Step.Close;
                }

                _requestBegan = Never;
                if (CurrentArguments.Count == 0)
                {
                    _input.Consume(_currentBytes);
                    _answersLeft--; // Empty requests also use up the time slice.
                    continue;
                }

                _current = FindCommand();
            }

            var step = HearInvalidations(_current) ?? Execute(_current);
            if (step != Step.Next)
                return step;
            FinishCommand();
        }
    }

    private Step Execute(Declaration command)
    {
        if (_users is null && FindUser() is { } first)
            return first;
        var arguments = CurrentArguments;
        if (Gateway.Pause is { } pause && IsPaused(pause, command, arguments))
            return _run.IsEmpty ? Step.Wait : Step.Submit;
        var objection = Objection(command, arguments);
        _isRefused = objection is not null;
        if (command != _answered)
            CountTime();
        if (objection is null && command is LocalCommand { Compose: { } compose } && compose(this, arguments) is { } composed)
        {
            command = composed.Operation;
            arguments = composed.Arguments;
        }

        if ((Client.Transaction is not null || command == CommandTable.Multi) && Queue(command, arguments, objection) is { } queued)
            return queued;
        if (objection is null && command is IAwaiting awaiting && Await((Operation)command, awaiting, arguments) is { } awaited)
            return awaited;
        if (objection is null && command is Operation operation && GoesThroughLog(operation, arguments))
        {
            if (_run.IsFull(_currentBytes) || !IsObservedLikeRun())
                return Step.Submit;
            if (LacksRoom(_currentBytes))
                return Step.MakeRoom;
            if (_run.IsEmpty)
                _refusal = ReplyTable.RefusalOfGrowth(Gateway.View.Status);
            _run.Add(operation, arguments, Gateway.View.State.Level, _refusal, Client.Database, Client.TakeSilence(), Client.User!);
            return Step.Next;
        }

        if (!_run.IsEmpty)
            return Step.Submit; // Replies follow request order, and a read must see the preceding writes.

        if (Remembering is { } tracker && command is Operation read)
            Gateway.TrackedKeys!.Remember(tracker, read, arguments);
        _mark = Replies.Length;
        var step = Step.Next;
        if (objection is not null)
            Replies.Error(objection);
        else if (ChangeLog.IsReadBy(command, arguments))
            step = _isFixed || (IsAwaiting && !_isLastTry) || TryFix() ? Step.GoAway : Step.AskStore;
        else if (TakesLong(command, arguments) || (command == CommandTable.Exec && Client.Transaction?.Count > Findings.QuickKeysMax))
            step = Step.GoAway;
        else
            step = Answer(command, arguments);
        if (step != Step.Next)
            return step;
        if (_belongsInLog)
            return Execute(command);
        if (MustWaitAfterRead())
            return Step.Wait;
        Complete();
        if (Gateway.SlowLog.IsFine)
            CountTime();
        return Step.Next;
    }

    /// <summary>
    /// Returns true if a command joins the write batch. Writes do. Scripts do unless they can be tried locally; those of restricted users
    /// always do, because their permissions are checked in the log. A fast single-key read joins a non-empty batch unless it is tracked or
    /// may notify a miss; otherwise a mixed pipeline would wait for the disk before every read.
    /// </summary>
    private bool GoesThroughLog(Operation operation, RequestArguments arguments) => operation.OnlyReads(arguments)
        ? !_run.IsEmpty && operation.Is(CommandFlags.Fast) && IsOfOneKey(operation, arguments)
            && !TellsOfMisses && Remembering is null
        : operation is not ScriptOperation { IsTriedOutside: true } || _belongsInLog || !Client.User!.MayDoAll;

    /// <summary>Executes the current command on the thread pool.</summary>
    private Step AnswerLong()
    {
        var wasFound = _findings is not null;
        var step = wasFound ? Step.GoAway : Answer(_current!, CurrentArguments);
        if (!wasFound && _line is null && _findings?.IsLong == true)
            return step; // The read turned out to be expensive, and needs a permit first.
        if (step is Step.Next or Step.GoAway)
            FinishRead(ReplyStatus.Committed);
        return step;
    }

    /// <summary>Returns true if a request is too slow for the event loop's thread.</summary>
    private bool TakesLong(Declaration command, RequestArguments arguments) =>
        arguments.Count > Findings.QuickKeysMax || command.Is(CommandFlags.TakesLong)
        || (command is LocalCommand { IsLong: { } isLong } && isLong(this, arguments));

    /// <summary>
    /// Executes a command that does not write, or returns the step that it needs first: a replica read, the thread pool or a wait.
    /// </summary>
    private Step Answer(Declaration command, RequestArguments arguments)
    {
        if (ChangeLog.IsReadBy(command, arguments))
            return ReadLog(arguments);
        if (command == CommandTable.Watch)
            return TryWatch(arguments) ? Step.Next : Step.AskStore;
        if (command == CommandTable.Exec && Client.Transaction is { IsOpen: true })
        {
            _isExecLong = false;
            var isRead = Gateway.View.Reads.TryRead(this, ReadStoreOfSession);
            return _isExecLong ? Step.GoAway : isRead ? Step.Next : Step.AskStore;
        }

        if (command is LocalCommand { IsDone: { } isDone } && MustWait(isDone, arguments))
            return Step.Wait;
        if (command is not Operation operation)
            ((LocalCommand)command).Run(this, arguments);
        else if (operation.Check(arguments) is { } error)
            Replies.Error(error);
        else if (operation.Is(CommandFlags.Walks))
            return Step.AskStore; // Only the replica's thread can open a point-in-time view.
        else if (IsOfOneKey(operation, arguments))
            return StepAfter(Gateway.View.Reads.TryGet(FirstKey(operation, arguments), _readKey, Client.Database), Step.AskKey);
        else
            return StepAfter(Gateway.View.Reads.TryRead(this, ReadStoreOfSession), Step.AskStore);

        return Step.Next;
    }

    private Step StepAfter(bool isRead, Step otherwise)
    {
        if (isRead)
            return _findings is null ? Step.Next : Step.GoAway;
        _findings = null; // The read was not valid, so its result is discarded.
        return otherwise;
    }

    private static bool IsOfOneKey(Operation operation, RequestArguments arguments)
    {
        var first = operation.Keys.FirstIn(arguments);
        return first > 0 && first == operation.Keys.LastIn(arguments) && !operation.Keys.AreNotAll;
    }

    private static ReadOnlySpan<byte> FirstKey(Declaration command, RequestArguments arguments) =>
        arguments[command.Keys.FirstIn(arguments)];

    /// <summary>Runs the current single-key read, or its fast part. May run several times.</summary>
    private void ReadKey(Item? item)
    {
        Replies.Truncate(_mark);
        _findings = null;
        _keys = (1, item is null ? 0 : 1);
        var operation = (Operation)_current!;
        if (Findings.IsQuickFor(operation, CurrentArguments, item))
        {
            var isDone = operation.TryReadQuickly(CurrentArguments, item, Replies, CircumstancesOf(operation), out var work);
            CountWork(work);
            if (isDone)
                return;
            Replies.Truncate(_mark);
        }

        _findings = Findings.Of(operation, item!);
    }

    /// <summary>
    /// Runs the current read, or its fast part: either on the session's thread, possibly several times, or on the replica's thread, which
    /// also uses this method for single-key reads.
    /// </summary>
    private void ReadStore(KeyValueState state)
    {
        Debug.Assert(_current is not null);
        if (_asksForUsers)
            return;
        if (_isFixing)
        {
            Fix(state);
            return;
        }

        if (_current is not Operation operation)
        {
            Replies.Truncate(_mark);
            ReadForTransaction(state);
            return;
        }

        var arguments = CurrentArguments;
        if (IsOfOneKey(operation, arguments))
        {
            ReadKey(state.Peek(FirstKey(operation, arguments), Client.Database));
            return;
        }

        Replies.Truncate(_mark);
        _belongsInLog = false;
        var findings = Findings.Of(operation, arguments, state, Client.Database);
        _keys = findings.CountKeys();
        if (findings.IsQuick)
        {
            var isDone = operation.TryReadQuickly(arguments, findings, Replies, CircumstancesOf(operation), out var work);
            CountWork(work);
            _findings = null;
            if (isDone)
                return;
            Replies.Truncate(_mark);
        }

        _belongsInLog = operation is ScriptOperation;
        if (!_belongsInLog)
            _findings = findings;
    }

    /// <summary>Charges read work to the time slice, so that expensive commands with short replies also yield.</summary>
    private void CountWork(long work) => _answersLeft -= (int)Math.Min(work / WorkOfAnswer, AnswersOfTurn);

    private Circumstances CircumstancesOf(Operation operation) => operation.Is(CommandFlags.Varies)
        ? AllCircumstances
        : new(Gateway.Settings.ReplyBytesMax, 0, Random.Shared.NextInt64(), Gateway.View.State.UsageClock, Client.NoTouch);

    private Circumstances AllCircumstances => new(
        Gateway.Settings.ReplyBytesMax, Gateway.View.UnixMicroseconds / 1000, Random.Shared.NextInt64(), Gateway.View.State.UsageClock,
        Client.NoTouch, Gateway.View.Status.EvictionPolicy, Remembering);

    private void FinishRead(ReplyStatus status)
    {
        if ((EndFixing() || _belongsInLog) && status == ReplyStatus.Committed)
            return;
        if (status != ReplyStatus.Committed)
        {
            Replies.Truncate(_mark);
            Replies.Error(ReplyTable.Refusal(status));
        }

        if (_findings is { } findings)
        {
            var operation = (Operation)_current!;
            _findings = null;
            using (findings)
                operation.Read(CurrentArguments, findings, Replies, CircumstancesOf(operation));
        }

        if (MustWaitAfterRead())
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
        _answersLeft--;
        if (TellsOfMisses && _keys.Sought > _keys.Found)
            TellOfMisses();
        if (IsReplyTooLarge)
        {
            Replies.Truncate(_mark);
            Replies.Error(ReplyTable.ReplyTooLarge);
        }

        CountAnswer();
        if (Client.TakeSilence() && !IsMessage)
            Replies.Truncate(_mark);
    }

    private void FinishCommand()
    {
        if (_current == CommandTable.Exec)
            Client.Transaction = null;
        if (_line is not null && _run.Frame.IsEmpty)
            LeaveLine(); // A large write holds its permit until the replica replies.
        if (!_isCounted)
            CountWrite(_current!);
        _isCounted = false;
        if (Gateway.Monitors.AreThereAny && !_isRefused)
            Gateway.Monitors.Tell(this, _current!, CurrentArguments);
        if (Client.Tracker is { } tracker && !IsAboutClients(_current!) && Client.Transaction is not { IsOpen: true })
            tracker.EndCommand();
        _waitsSince = null;
        _last = _current;
        _commandsServed++;
        _input.Consume(_currentBytes);
        _current = null;
        (_fixed, _isFixed, _belongsInLog) = (null, false, false);
    }
}
