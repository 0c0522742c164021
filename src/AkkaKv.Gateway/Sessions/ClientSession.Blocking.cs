using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Blocking;
using AkkaKv.Gateway.Replies;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Blocking commands. A blocked command stays in the input buffer. Whenever one of its keys may have data, the command is submitted to the
/// log as an ordinary attempt, so a client that disconnects while blocked consumes no element.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>
    /// A timeout within this many milliseconds gets a loop timer. For later ones, the gateway's periodic sweep is enough.
    /// </summary>
    private const int TimerHorizonMilliseconds = 1000;

    private volatile BlockedClient? _blocked;

    /// <summary>Set by CLIENT UNBLOCK: the error to reply with, or "" to reply as on a timeout.</summary>
    private volatile string? _unblockError;

    /// <summary>The blocking timeout has expired. One last attempt goes through the log before the reply is nil.</summary>
    private bool _isLastAttempt;

    /// <summary>True if the client has left its wait queues temporarily. Its timeout keeps running.</summary>
    private bool _hasLeftQueues;

    /// <summary>
    /// The current command with relative arguments, such as the <c>$</c> of XREAD, replaced by absolute ones; null if it has none.
    /// </summary>
    private OwnedArguments? _resolvedArguments;

    /// <summary>True once the relative arguments, or the end of the change log that the command reads, have been resolved.</summary>
    private bool _isResolved;

    /// <summary>True while the replica is resolving the arguments.</summary>
    private bool _isResolving;

    /// <summary>
    /// True if the entries that the client waits for are still being written to disk. No notification follows, so the session polls.
    /// </summary>
    private volatile bool _isWaitingForDisk;
    private Item? _found;

    /// <summary>True while the client is blocked on keys.</summary>
    public bool IsBlocked => _blocked is not null;

    /// <summary>Makes a waiting session recheck its condition. Callable from any thread.</summary>
    public void Wake() => Post(Signals.Woken);

    /// <summary>Unblocks the client before its timeout. Callable from any thread.</summary>
    /// <param name="error">The error to reply with; null to reply as on a timeout.</param>
    /// <returns>False if the client is not blocked.</returns>
    public bool Unblock(string? error)
    {
        if (!IsBlocked)
            return false;
        _unblockError = error ?? "";
        Wake();
        return true;
    }

    /// <summary>Returns the next step for a blocking command, or null to execute it like any other command.</summary>
    private SessionStep? ExecuteBlocking(Operation operation, IBlockingCommand blocking, RequestArguments arguments)
    {
        if (_blocked is null)
        {
            var settings = Gateway.Settings;
            if (operation.Validate(arguments, settings.KeyBytesMax, settings.ValueBytesMax, Gateway.View.State.Level) is not null)
                return null;
            if (blocking.TimeoutIn(arguments) is not { } timeout)
                return null;
            if (!_batch.IsEmpty)
                return SessionStep.Submit;
            if (Replies.Length > 0)
                return SessionStep.Send; // A client that does not read its replies must not hold up a wait queue.
            if (!_isResolved && blocking.HasRelativeIds(arguments) && !TryResolveArguments())
                return SessionStep.ReadStoreOnReplica;

            arguments = CurrentArguments;
            Block(blocking, arguments, timeout);
        }

        if (Gateway.BlockedClients.ShouldAttempt(_blocked!, arguments, Gateway.View.State))
            return SubmitAttempt(operation, arguments);
        if (_unblockError is null && Loop.Now < _waitDeadline && !_isDraining)
        {
            Volatile.Write(ref _recheckAt, _isWaitingForDisk ? Math.Min(_waitDeadline, Loop.Now + DiskPollMilliseconds) : _waitDeadline);
            return SessionStep.Wait;
        }

        if (_unblockError is null or "" && !_isLastAttempt && !AreKeysProvenEmpty())
        {
            _isLastAttempt = true;
            _isResolved = false;
            return SubmitAttempt(operation, arguments);
        }

        if (_unblockError is { Length: > 0 } error)
            return FailBlocking(error);
        _replyStart = Replies.Length;
        Replies.NullArray();
        return EndBlocking();
    }

    /// <summary>Resolves the command's relative arguments under the lease. Returns false if the replica must do it.</summary>
    private bool TryResolveArguments()
    {
        (_isResolving, _replyStart) = (true, Replies.Length);
        if (!Gateway.View.Reads.TryRead(this, ReadStoreOfSession))
            return false;
        (_isResolving, _isResolved) = (false, true);
        return true;
    }

    /// <summary>Resolves the command's relative arguments against a state. May run several times; the last result counts.</summary>
    private void ResolveArguments(KeyValueState state)
    {
        if (_current is not IBlockingCommand blocking)
            return;
        if (!IsBlocked)
            _resolvedArguments = null;
        _resolvedArguments = blocking.ResolveRelativeIds(CurrentArguments, state, Client.Database);
    }

    /// <summary>Completes the resolution after the replica has replied. Returns false if the reply is for another kind of read.</summary>
    private bool EndResolving()
    {
        var wasResolving = _isResolving;
        _isResolving = false;
        _isResolved |= wasResolving;
        return wasResolving;
    }

    /// <summary>Reads the change log. Runs on the thread pool.</summary>
    private SessionStep ReadLog(RequestArguments arguments)
    {
        var log = new ChangeLog(Gateway.View.State, Gateway.Log);
        var rest = ((IChangeLogCommand)_current!).ReadLog(arguments, log, Replies, Gateway.Settings.ReplyBytesMax);
        _resolvedArguments = rest ?? _resolvedArguments;
        _isWaitingForDisk = log.IsAwaitingDisk;
        if (log.IsAtEnd && (!log.IsAwaitingDisk || IsBlocked))
            return SessionStep.Next;
        Replies.Truncate(_replyStart);
        if (log.IsAwaitingDisk)
            Thread.Sleep(1);
        _blocked?.Wake(0);
        return SessionStep.Yield;
    }

    private void Block(IBlockingCommand blocking, RequestArguments arguments, long timeout)
    {
        var keySpec = blocking.BlockingKeys;
        var first = keySpec.FirstIn(arguments);
        var keys = new byte[((keySpec.LastIn(arguments) - first) / keySpec.Step) + 1][];
        for (var i = 0; i < keys.Length; i++)
            keys[i] = arguments[first + (i * keySpec.Step)].ToArray();
        if (!_hasLeftQueues)
            _waitDeadline = timeout == 0 || timeout > Never - Loop.Now ? Never : Loop.Now + timeout;
        _hasLeftQueues = _isLastAttempt = false;
        _unblockError = null;
        var blocked = new BlockedClient(this, blocking, ChangeLog.IsReadBy(_current!, arguments) ? 0 : Client.Database, keys);
        Gateway.BlockedClients.Enter(blocked, arguments);
        _blocked = blocked;
    }

    /// <summary>Submits one attempt to the log. Returns null for a read-only command, which is executed like any other read.</summary>
    private SessionStep? SubmitAttempt(Operation operation, RequestArguments arguments)
    {
        if (operation.IsReadOnly(arguments))
            return null;
        var rejection = operation.Is(CommandFlags.DenyOutOfMemory) ? StatusErrors.ForGrowth(Gateway.View.Status) : null;
        if (rejection is not null)
            return FailBlocking(rejection);
        _batch.Add(operation, arguments, Gateway.View.State.Level, null, Client.Database, isSuppressed: false, Client.User!);
        return SessionStep.Submit;
    }

    /// <summary>Handles the result of an attempt. If it found nothing and the timeout has not expired, the client stays blocked.</summary>
    private void FinishAttempt()
    {
        var results = _call.Results.Span;
        var hasNothing = _call.Status == ReplyStatus.Committed && IsNull(results);
        _replyStart = Replies.Length;
        _batch.WriteReplies(Replies, _call.Status, results);
        if (hasNothing)
            Replies.Truncate(_replyStart);
        if (hasNothing || _batch.HasDeferred)
            return;
        EndBlocking();
        FinishCommand();
    }

    /// <summary>Returns true if the completed read found nothing and the client stays blocked.</summary>
    private bool StaysBlockedAfterRead()
    {
        if (!IsBlocked)
            return false;
        if (!_isLastAttempt && IsNull(Replies.From(_replyStart).Span))
        {
            Replies.Truncate(_replyStart);
            Volatile.Write(ref _recheckAt, _waitDeadline);
            return true;
        }

        LeaveWaitQueues();
        return false;
    }

    private static bool IsNull(ReadOnlySpan<byte> reply) => reply.SequenceEqual("*-1\r\n"u8) || reply.SequenceEqual("_\r\n"u8);

    private SessionStep FailBlocking(string error)
    {
        _replyStart = Replies.Length;
        Replies.Error(error);
        return EndBlocking();
    }

    private SessionStep EndBlocking()
    {
        LeaveWaitQueues();
        Complete();
        return SessionStep.Next;
    }

    /// <summary>
    /// Leaves the wait queues, so that a client that does not read its messages does not hold up others. The client rejoins at the back
    /// once it has read them.
    /// </summary>
    private void SuspendBlocking()
    {
        _hasLeftQueues |= IsBlocked;
        LeaveWaitQueues();
    }

    private void LeaveWaitQueues()
    {
        if (Interlocked.Exchange(ref _blocked, null) is { } blocked)
            Gateway.BlockedClients.Leave(blocked);
    }

    /// <summary>
    /// Returns true if the lease proves that no key has data. A nil reply must be linearizable like any other, so without that proof it
    /// goes through the log.
    /// </summary>
    private bool AreKeysProvenEmpty()
    {
        var blocked = _blocked!;
        if (blocked.Keys.Length > ReadSet.InlineKeysMax || ChangeLog.IsReadBy(_current!, CurrentArguments))
            return false;
        for (var i = 0; i < blocked.Keys.Length; i++)
        {
            if (!Gateway.View.Reads.TryGet(blocked.Keys[i], PinItem, blocked.Database))
                return false;
            var available = blocked.Command.CountAvailable(CurrentArguments, i, _found, Gateway.View.State.AppliedIndex);
            _found = null;
            if (available > 0)
                return false;
        }

        return true;
    }

    private void PinItem(Item? item) => _found = item?.Pin();
}
