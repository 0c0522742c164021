using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// The part of a session that waits until a key holds something. The command stays in the input meanwhile; whenever there may be something
/// it is sent to the log, and answered with what it finds there. So a client that hangs up while it waits costs no element.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>The loop calls at the end of a time that is so near, in milliseconds; before, the gateway's rounds are enough.</summary>
    private const int NearTime = 1000;

    private volatile Waiter? _waiter;

    /// <summary>The error, or "" for none, with which somebody else ends the waiting.</summary>
    private volatile string? _unblocked;

    /// <summary>The time is over, and the log has the last word.</summary>
    private bool _isLastTry;

    /// <summary>It has given up its places, and comes back.</summary>
    private bool _isAside;

    /// <summary>The current command as it means for all time what it meant when it came; null where that is no matter.</summary>
    private KeptArguments? _fixed;

    /// <summary>It has been asked what the command means, or what the end of the log is that it reads.</summary>
    private bool _isFixed;

    /// <summary>That is being asked.</summary>
    private bool _isFixing;

    /// <summary>What the client waits for is on its way to the disk: nobody will say when it is there.</summary>
    private volatile bool _isEarly;
    private Item? _found;

    /// <summary>The client waits for a key.</summary>
    public bool IsAwaiting => _waiter is not null;

    /// <summary>There may be something for who waits. Callable from any thread.</summary>
    public void Wake() => Post(Signals.Woken);

    /// <summary>Ends the waiting before its time. Callable from any thread.</summary>
    /// <param name="error">What the client is told; null for what it is told when its time is over.</param>
    /// <returns>False if it does not wait.</returns>
    public bool Unblock(string? error)
    {
        if (!IsAwaiting)
            return false;
        _unblocked = error ?? "";
        Wake();
        return true;
    }

    /// <summary>What to do next with a command that may wait; null to treat it like any other.</summary>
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
                return Step.Send; // Who does not take his replies must not stand in front of others.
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

    /// <summary>Notes what the command means at this moment. False when the replica must be asked.</summary>
    private bool TryFix()
    {
        (_isFixing, _mark) = (true, Replies.Length);
        if (!Gateway.View.Reads.TryRead(this, ReadStoreOfSession))
            return false;
        (_isFixing, _isFixed) = (false, true);
        return true;
    }

    /// <summary>What it means is what it means for this state. May run several times, and the last one counts.</summary>
    private void Fix(KeyValueState state)
    {
        if (_current is not IAwaiting awaiting)
            return;
        if (!IsAwaiting)
            _fixed = null;
        _fixed = awaiting.Fix(CurrentArguments, state, Client.Database);
    }

    /// <summary>The replica has answered. False if it was asked for something else.</summary>
    private bool EndFixing()
    {
        var wasFixing = _isFixing;
        _isFixing = false;
        _isFixed |= wasFixing;
        return wasFixing;
    }

    /// <summary>Reads the log, on a thread of the pool.</summary>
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

    /// <summary>Sends it to the log. Null for what only reads: that is done like any other read.</summary>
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

    /// <summary>The log has answered. Who got nothing, and has time left, goes on waiting.</summary>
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

    /// <summary>A read is done. True if it found nothing, and the client goes on waiting.</summary>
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

    /// <summary>Who does not take his messages must not stand in front of others. He stands behind them when he has taken them.</summary>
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
    /// That there was nothing is an answer like any other: it must be true of all servers. Under a lease this one can say so by itself.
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
