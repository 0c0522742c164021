using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// WATCH, MULTI and EXEC. The commands of a transaction get their replies through the write batch, so many pipelined transactions form one
/// submission.
/// </summary>
internal sealed partial class ClientSession
{
    private const string NotInTransaction = "ERR Command not allowed inside a transaction";

    private static readonly byte[] Aborted = ImmediateReply.Error("EXECABORT Transaction discarded because of previous errors.");

    private static readonly byte[] TooLargeWithContext = ImmediateReply.Error(
        $"ERR the transaction exceeds {TransactionQueue.PreparedBytesMax} bytes with the permissions of its scripts; queue fewer scripts");

    /// <summary>True if a read-only EXEC is too slow for the loop's thread and must restart on the thread pool.</summary>
    private bool _isExecSlow;

    /// <summary>
    /// Handles a command that opens, belongs to or ends a transaction. Returns null for a command that is executed normally.
    /// </summary>
    private SessionStep? HandleTransaction(CommandSpec command, RequestArguments arguments, string? validationError)
    {
        if (_batch.IsFull(_currentBytes))
            return SessionStep.Submit;

        if (Client.Transaction is not { IsOpen: true } transaction)
        {
            if (validationError is not null || command != CommandTable.Multi)
                return null;
            transaction = Client.Transaction ??= new TransactionQueue(Gateway);
            transaction.Open(Client.Database);
            _batch.AddReply(ImmediateReply.Ok, Client.TakeReplySuppression());
            return SessionStep.Next;
        }

        if (validationError is null && command == CommandTable.Exec)
            return HandleExec(transaction);
        if (validationError is null && command.Is(CommandFlags.Immediate))
            return null;

        var isSlowLocal = command is LocalCommand && !command.Is(CommandFlags.PubSub) && validationError is null
            && IsSlowRequest(command, arguments);
        validationError ??= isSlowLocal || command.Is(CommandFlags.NoMulti)
            ? NotInTransaction
            : transaction.Validate(command, arguments, _currentBytes);
        if (validationError is not null)
            transaction.Abort();
        else if (command is Operation && NeedsReservedBuffer(_currentBytes, transaction.BytesMovedToFit(_currentBytes)))
            return SessionStep.ReserveBuffer;
        else
            transaction.Add(command, arguments, _currentBytes);
        _batch.AddReply(
            validationError is null ? ImmediateReply.Queued : ImmediateReply.Error(validationError), Client.TakeReplySuppression());
        return SessionStep.Next;
    }

    /// <summary>Handles EXEC: adds the transaction to the write batch, or returns null if it is executed as a read.</summary>
    private SessionStep? HandleExec(TransactionQueue transaction)
    {
        if (transaction.OnlyReads && ActiveTracker is { } tracker)
            transaction.Track(Gateway.TrackedKeys!, tracker);
        var ready = transaction.IsAborted ? Aborted
            : transaction.CheckPermissions(Client.User!) is { } denial ? ImmediateReply.Error(denial.ToError(Client.User!.Name))
            : transaction.Watched.IsViolated ? ImmediateReply.NullArray
            : transaction.NeedsMemory && StatusErrors.ForGrowth(Gateway.View.Status) is { } rejection ? ImmediateReply.Error(rejection)
            : !transaction.TryPrepare(Client.User!) ? TooLargeWithContext
            : null;
        if (ready is null && transaction.OnlyReads)
            return null;
        if (ready is null && (_batch.IsFull((int)transaction.Bytes) || !MatchesBatchTracking()))
            return SessionStep.Submit;
        if (ready is null && NeedsReservedBuffer((int)transaction.Bytes))
            return SessionStep.ReserveBuffer;

        var isSuppressed = Client.TakeReplySuppression();
        if (ready is not null)
            _batch.AddReply(ready, isSuppressed);
        else
            _batch.Add(transaction, transaction.LocalCommands is { } locals ? new(this, transaction.Count, locals) : null, isSuppressed);
        return SessionStep.Next;
    }

    /// <summary>Watches keys, each as of some instant during this command.</summary>
    /// <param name="arguments">The arguments of WATCH.</param>
    /// <param name="state">The state, when called on the replica's thread; null to read under the lease.</param>
    /// <returns>False if the read must go to the replica.</returns>
    private bool TryWatch(RequestArguments arguments, KeyValueState? state = null)
    {
        var transaction = Client.Transaction ??= new TransactionQueue(Gateway);
        var before = transaction.Watched.Count;
        for (var i = 1; i < arguments.Count; i++)
        {
            var isAllowed = transaction.MayWatch(arguments[i].Length);
            if (isAllowed && transaction.Watched.TryAdd(arguments[i], Client.Database, state))
                continue;

            transaction.Watched.Truncate(before);
            if (!isAllowed)
                Replies.Error("ERR too many keys are watched; release them with UNWATCH");
            return !isAllowed;
        }

        Replies.Ok();
        return true;
    }

    /// <summary>Runs a WATCH or a read-only EXEC against the whole store; see <see cref="ReadStore"/>.</summary>
    private void ReadForTransaction(KeyValueState state)
    {
        if (_current != CommandTable.Exec)
        {
            TryWatch(CurrentArguments, state);
            return;
        }

        var isOnLoop = _phase == SessionPhase.Running; // True on the event loop's thread.
        var work = Client.Transaction!.Read(state, Replies, isOnLoop ? FullEnvironment.Inline : FullEnvironment);
        _isExecSlow = isOnLoop && !ReadSet.FitsInlineBudget(work, Replies.Length - _replyStart);
    }
}
