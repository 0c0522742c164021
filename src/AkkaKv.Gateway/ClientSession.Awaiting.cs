using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// Blocking commands. A blocked command stays in the input buffer. Whenever one of its keys may have data, the command is submitted to the
/// log as an ordinary attempt, so a client that disconnects while blocked consumes no element.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>
    /// A timeout within this many milliseconds gets a loop timer. For later ones, the gateway's periodic sweep is enough.
    /// </summary>
    private const int NearTime = 1000;

    private volatile Waiter? _waiter;

    /// <summary>Set by CLIENT UNBLOCK: the error to reply with, or "" to reply as on a timeout.</summary>
    private volatile string? _unblocked;

    /// <summary>The blocking timeout has expired. One last attempt goes through the log before the reply is nil.</summary>
    private bool _isLastTry;

    /// <summary>True if the client has left its wait queues temporarily. Its timeout keeps running.</summary>
    private bool _isAside;

    /// <summary>
    /// The current command with relative arguments, such as the <c>$</c> of XREAD, replaced by absolute ones; null if it has none.
    /// </summary>
    private OwnedArguments? _fixed;

    /// <summary>True once the relative arguments, or the end of the change log that the command reads, have been resolved.</summary>
    private bool _isFixed;

    /// <summary>True while the replica is resolving the arguments.</summary>
    private bool _isFixing;

    /// <summary>
    /// True if the entries that the client waits for are still being written to disk. No notification follows, so the session polls.
    /// </summary>
    private volatile bool _isEarly;
    private Item? _found;

    /// <summary>True while the client is blocked on keys.</summary>
    public bool IsAwaiting => _waiter is not null;

    /// <summary>Makes a waiting session recheck its condition. Callable from any thread.</summary>
    public void Wake() => Post(Signals.Woken);

    /// <summary>Unblocks the client before its timeout. Callable from any thread.</summary>
    /// <param name="error">The error to reply with; null to reply as on a timeout.</param>
    /// <returns>False if the client is not blocked.</returns>
    public bool Unblock(string? error)
    {
        if (!IsAwaiting)
            return false;
        _unblocked = error ?? "";
        Wake();
        return true;
    }

    /// <summary>Returns the next step for a blocking command, or null to execute it like any other command.</summary>
    private Step? Await(Operation operation, IAwaiting awaiting, RequestArguments arguments)
    {
        if (_waiter is null)
        {
            var settings = Gateway.Settings;
            if (operation.Objection(arguments, settings.KeyBytesMax, settings.ValueBytesMax, Gateway.View.State.Level) is not null)
                return null;
            if (awaiting.PatienceIn(arguments) is not { } patience)
                return null;
            if (!_run.IsEmpty)
                return Step.Submit;
            if (Replies.Length > 0)
                return Step.Send; // A client that does not read its replies must not hold up a wait queue.
            if (!_isFixed && awaiting.MeansNow(arguments) && !TryFix())
                return Step.AskStore;

            arguments = CurrentArguments;
            BeginToWait(awaiting, arguments, patience);
        }

        if (Gateway.Waiting.HasTurn(_waiter!, arguments, Gateway.View.State))
            return Try(operation, arguments);
        if (_unblocked is null && Loop.Now < _waitsUntil && !_isDraining)
        {
            Volatile.Write(ref _looksAt, _isEarly ? Math.Min(_waitsUntil, Loop.Now + LookAtDiskAfter) : _waitsUntil);
            return Step.Wait;
        }

        if (_unblocked is null or "" && !_isLastTry && !IsSurelyNothingThere())
        {
            _isLastTry = true;
            _isFixed = false;
            return Try(operation, arguments);
        }

        if (_unblocked is { Length: > 0 } error)
            return AnswerAwaiting(error);
        _mark = Replies.Length;
        Replies.NullArray();
        return EndAwaiting();
    }

    /// <summary>Resolves the command's relative arguments under the lease. Returns false if the replica must do it.</summary>
    private bool TryFix()
    {
        (_isFixing, _mark) = (true, Replies.Length);
        if (!Gateway.View.Reads.TryRead(this, ReadStoreOfSession))
            return false;
        (_isFixing, _isFixed) = (false, true);
        return true;
    }

    /// <summary>Resolves the command's relative arguments against a state. May run several times; the last result counts.</summary>
    private void Fix(KeyValueState state)
    {
        if (_current is not IAwaiting awaiting)
            return;
        if (!IsAwaiting)
            _fixed = null;
        _fixed = awaiting.Fix(CurrentArguments, state, Client.Database);
    }

    /// <summary>Completes the resolution after the replica has replied. Returns false if the reply is for another kind of read.</summary>
    private bool EndFixing()
    {
        var wasFixing = _isFixing;
        _isFixing = false;
        _isFixed |= wasFixing;
        return wasFixing;
    }

    /// <summary>Reads the change log. Runs on the thread pool.</summary>
    private Step ReadLog(RequestArguments arguments)
    {
        var log = new ChangeLog(Gateway.View.State, Gateway.Log);
        var rest = ((ILogReading)_current!).ReadLog(arguments, log, Replies, Gateway.Settings.ReplyBytesMax);
        _fixed = rest ?? _fixed;
        _isEarly = log.IsEarly;
        if (log.IsAtEnd && (!log.IsEarly || IsAwaiting))
            return Step.Next;
        Replies.Truncate(_mark);
        if (log.IsEarly)
            Thread.Sleep(1);
        _waiter?.Wake(0);
        return Step.Again;
    }

    private void BeginToWait(IAwaiting awaiting, RequestArguments arguments, long patience)
    {
        var places = awaiting.AwaitedKeys;
        var first = places.FirstIn(arguments);
        var keys = new byte[((places.LastIn(arguments) - first) / places.Step) + 1][];
        for (var i = 0; i < keys.Length; i++)
            keys[i] = arguments[first + (i * places.Step)].ToArray();
        if (!_isAside)
            _waitsUntil = patience == 0 || patience > Never - Loop.Now ? Never : Loop.Now + patience;
        _isAside = _isLastTry = false;
        _unblocked = null;
        var waiter = new Waiter(this, awaiting, ChangeLog.IsReadBy(_current!, arguments) ? 0 : Client.Database, keys);
        Gateway.Waiting.Enter(waiter, arguments);
        _waiter = waiter;
    }

    /// <summary>Submits one attempt to the log. Returns null for a read-only command, which is executed like any other read.</summary>
    private Step? Try(Operation operation, RequestArguments arguments)
    {
        if (operation.OnlyReads(arguments))
            return null;
        var refusal = operation.Is(CommandFlags.DenyOutOfMemory) ? ReplyTable.RefusalOfGrowth(Gateway.View.Status) : null;
        if (refusal is not null)
            return AnswerAwaiting(refusal);
        _run.Add(operation, arguments, Gateway.View.State.Level, null, Client.Database, isMuted: false, Client.User!);
        return Step.Submit;
    }

    /// <summary>Handles the result of an attempt. If it found nothing and the timeout has not expired, the client stays blocked.</summary>
    private void FinishTry()
    {
        var results = _call.Results.Span;
        var hasNothing = _call.Status == ReplyStatus.Committed && IsNull(results);
        _mark = Replies.Length;
        _run.WriteReplies(Replies, _call.Status, results);
        if (hasNothing)
            Replies.Truncate(_mark);
        if (hasNothing || _run.HasRest)
            return;
        EndAwaiting();
        FinishCommand();
    }

    /// <summary>Returns true if the completed read found nothing and the client stays blocked.</summary>
    private bool MustWaitAfterRead()
    {
        if (!IsAwaiting)
            return false;
        if (!_isLastTry && IsNull(Replies.From(_mark).Span))
        {
            Replies.Truncate(_mark);
            Volatile.Write(ref _looksAt, _waitsUntil);
            return true;
        }

        LeaveWaitingRoom();
        return false;
    }

    private static bool IsNull(ReadOnlySpan<byte> reply) => reply.SequenceEqual("*-1\r\n"u8) || reply.SequenceEqual("_\r\n"u8);

    private Step AnswerAwaiting(string error)
    {
        _mark = Replies.Length;
        Replies.Error(error);
        return EndAwaiting();
    }

    private Step EndAwaiting()
    {
        LeaveWaitingRoom();
        Complete();
        return Step.Next;
    }

    /// <summary>
    /// Leaves the wait queues, so that a client that does not read its messages does not hold up others. The client rejoins at the back
    /// once it has read them.
    /// </summary>
    private void StepAside()
    {
        _isAside |= IsAwaiting;
        LeaveWaitingRoom();
    }

    private void LeaveWaitingRoom()
    {
        if (Interlocked.Exchange(ref _waiter, null) is { } waiter)
            Gateway.Waiting.Leave(waiter);
    }

    /// <summary>
    /// Returns true if the lease proves that no key has data. A nil reply must be linearizable like any other, so without that proof it
    /// goes through the log.
    /// </summary>
    private bool IsSurelyNothingThere()
    {
        var waiter = _waiter!;
        if (waiter.Keys.Length > Findings.QuickKeysMax || ChangeLog.IsReadBy(_current!, CurrentArguments))
            return false;
        for (var i = 0; i < waiter.Keys.Length; i++)
        {
            if (!Gateway.View.Reads.TryGet(waiter.Keys[i], NoteItem, waiter.Database))
                return false;
            var offer = waiter.Awaiting.OfferIn(CurrentArguments, i, _found, Gateway.View.State.AppliedIndex);
            _found = null;
            if (offer > 0)
                return false;
        }

        return true;
    }

    private void NoteItem(Item? item) => _found = item?.Keep();
}
