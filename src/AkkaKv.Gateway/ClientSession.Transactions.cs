using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// WATCH, MULTI and EXEC. The commands of a transaction get their replies through the write batch, so many pipelined transactions form one
/// submission.
/// </summary>
internal sealed partial class ClientSession
{
    private const string NotInTransaction = "ERR Command not allowed inside a transaction";

    private static readonly byte[] Aborted = ReadyReply.Error("EXECABORT Transaction discarded because of previous errors.");

    private static readonly byte[] TooLargeWithContext = ReadyReply.Error(
        $"ERR the transaction exceeds {TransactionQueue.PreparedBytesMax} bytes with the permissions of its scripts; queue fewer scripts");

    /// <summary>True if a read-only EXEC is too slow for the loop's thread and must restart on the thread pool.</summary>
    private bool _isExecLong;

    /// <summary>
    /// Handles a command that opens, belongs to or ends a transaction. Returns null for a command that is executed normally.
    /// </summary>
    private Step? Queue(Declaration command, RequestArguments arguments, string? objection)
    {
        if (_run.IsFull(_currentBytes))
            return Step.Submit;

        if (Client.Transaction is not { IsOpen: true } transaction)
        {
            if (objection is not null || command != CommandTable.Multi)
                return null;
            transaction = Client.Transaction ??= new TransactionQueue(Gateway);
            transaction.Open(Client.Database);
            _run.Answer(ReadyReply.Ok, Client.TakeSilence());
            return Step.Next;
        }

        if (objection is null && command == CommandTable.Exec)
            return Submit(transaction);
        if (objection is null && command.Is(CommandFlags.AtOnce))
            return null;

        var isAside = command is LocalCommand && !command.Is(CommandFlags.PubSub) && objection is null && TakesLong(command, arguments);
        objection ??= isAside || command.Is(CommandFlags.NoMulti)
            ? NotInTransaction
            : transaction.Objection(command, arguments, _currentBytes);
        if (objection is not null)
            transaction.Refuse();
        else if (command is Operation && LacksRoom(_currentBytes, transaction.MovedFor(_currentBytes)))
            return Step.MakeRoom;
        else
            transaction.Add(command, arguments, _currentBytes);
        _run.Answer(objection is null ? ReadyReply.Queued : ReadyReply.Error(objection), Client.TakeSilence());
        return Step.Next;
    }

    /// <summary>Handles EXEC: adds the transaction to the write batch, or returns null if it is executed as a read.</summary>
    private Step? Submit(TransactionQueue transaction)
    {
        if (transaction.OnlyReads && Remembering is { } tracker)
            transaction.Remember(Gateway.TrackedKeys!, tracker);
        var ready = transaction.IsRefused ? Aborted
            : transaction.Refusal(Client.User!) is { } denial ? ReadyReply.Error(denial.ToError(Client.User!.Name))
            : transaction.Watched.IsViolated ? ReadyReply.NullArray
            : transaction.NeedsMemory && ReplyTable.RefusalOfGrowth(Gateway.View.Status) is { } refusal ? ReadyReply.Error(refusal)
            : !transaction.TryPrepare(Client.User!) ? TooLargeWithContext
            : null;
        if (ready is null && transaction.OnlyReads)
            return null;
        if (ready is null && (_run.IsFull((int)transaction.Bytes) || !IsObservedLikeRun()))
            return Step.Submit;
        if (ready is null && LacksRoom((int)transaction.Bytes))
            return Step.MakeRoom;

        var isMuted = Client.TakeSilence();
        if (ready is not null)
            _run.Answer(ready, isMuted);
        else
            _run.Add(transaction, transaction.LocalCommands is { } locals ? new(this, transaction.Count, locals) : null, isMuted);
        return Step.Next;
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

        var isHere = _phase == Phase.Running; // True on the event loop's thread.
        var work = Client.Transaction!.Read(state, Replies, isHere ? AllCircumstances.Quickly : AllCircumstances);
        _isExecLong = isHere && !Findings.WasQuick(work, Replies.Length - _mark);
    }
}
