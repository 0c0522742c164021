using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Blocking;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Pipelining;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>The result of offering a command to the write batch.</summary>
internal enum WriteOutcome : byte
{
    /// <summary>The command, or its reply, has joined the batch.</summary>
    Added,

    /// <summary>The batch must be submitted first.</summary>
    BatchFull,

    /// <summary>The command is large: <see cref="WriteExecutor.ReserveBuffer"/> must run on the thread pool first.</summary>
    NeedsBuffer,

    /// <summary>There is no room for a copy of the command until the client has its reservation.</summary>
    NeedsMemory,
}

/// <summary>
/// Takes one client's commands through the log: collects consecutive ones in a batch, submits it, and writes the replies. The commands of
/// a transaction get their replies through the batch too, so many pipelined transactions form one submission. Used by the thread that owns
/// the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class WriteExecutor(
    CommandContext context, RequestCursor requests, WriteBatch batch, ReplicaCall call, CommandRecorder recorder, ServerTopology topology,
    ClientMemory clientMemory, Monitors monitors) : IDisposable
{
    /// <summary>
    /// The maximum bytes that are copied into new memory on the loop's thread. Faulting in fresh pages is much slower than the copy itself,
    /// and would stall the loop's other clients.
    /// </summary>
    private const int InlineCopyBytesMax = 1024 * 1024;

    /// <summary>The bytes that an encoded command may need beyond its request, for limits, the database and the user name.</summary>
    private const int CommandOverheadBytes = 4096;

    private readonly ClientState _client = context.Client;

    /// <summary>The buffer that a large command needs: in a transaction's queue, or in the batch if that is null.</summary>
    private (TransactionQueue? Queue, int Bytes) _reservation;
    private bool _isBufferReserved;

    public WriteBatch Batch { get; } = batch;

    public bool IsEmpty => Batch.IsEmpty;

    /// <summary>True if the first deferred command would only be deferred again, because its slot is changing its owner.</summary>
    public bool IsSlotPaused
    {
        get
        {
            var commands = Batch.Submitted.Span;
            return context.View.State.Shard is { IsPausing: true } shard && new OperationReader().TryRead(ref commands, out var first)
                && shard.FindUnserved(first.Operation, first.Arguments) is { } slot && shard.AccessTo(slot) == SlotAccess.Paused;
        }
    }

    /// <summary>True if copying the replica's results, or running the local commands of a transaction, would stall the loop.</summary>
    public bool HasSlowReplies => call.Results.Length > InlineCopyBytesMax || Batch.HasSlowTransaction;

    /// <summary>Offers a data command to the batch.</summary>
    public WriteOutcome Add(Operation operation, RequestArguments arguments, int requestBytes)
    {
        // A long value is encoded in the array that received it, because a small heap has no room for a copy. An envelope would not fit.
        var isInPlace = requestBytes > InlineCopyBytesMax && requests.OwnsBuffer && Batch.IsEmpty && operation == requests.Command
            && operation is not ScriptOperation && !operation.NeedsCaller;
        if (Admit(isInPlace ? 0 : requestBytes) is { } obstacle)
            return obstacle;
        if (isInPlace)
        {
            if (monitors.IsActive)
                monitors.Publish(_client, operation, arguments);
            Batch.Adopt(requests.TakeBuffer());
            _isBufferReserved = true; // An invalid command leaves the array unused.
        }

        var (features, shortage) = (context.View.State.Features, context.View.Status.Shortage);
        Batch.Add(operation, arguments, features, shortage, _client.Database, _client.TakeReplySuppression(), _client.User!);
        return WriteOutcome.Added;
    }

    /// <summary>Makes an attempt of a blocked command the only command of the batch. Returns an error if it is not allowed now.</summary>
    public string? AddAttempt(Operation operation, RequestArguments arguments)
    {
        Invariant.Holds(Batch.IsEmpty);
        if (context.View.Status.Shortage is { } shortage && shortage.Refuses(operation))
            return StatusErrors.For(shortage.Status);
        Batch.Add(operation, arguments, context.View.State.Features, null, _client.Database, isSuppressed: false, _client.User!);
        return null;
    }

    /// <summary>Offers a reply that is already known, so that it keeps its position after the pending writes.</summary>
    /// <param name="reply">See <see cref="ImmediateReply"/>.</param>
    public WriteOutcome AddReply(byte[] reply)
    {
        if (Batch.IsFull(0))
            return WriteOutcome.BatchFull;
        Batch.AddReply(reply, _client.TakeReplySuppression());
        return WriteOutcome.Added;
    }

    /// <summary>Handles MULTI.</summary>
    public WriteOutcome OpenTransaction()
    {
        var outcome = AddReply(ImmediateReply.Ok);
        if (outcome == WriteOutcome.Added)
            context.GetOrCreateTransaction().Open(_client.Database);
        return outcome;
    }

    /// <summary>Queues a command in the open transaction, or aborts the transaction if the command exceeds a limit.</summary>
    public WriteOutcome Queue(CommandSpec command, RequestArguments arguments, int requestBytes, bool isSlow)
    {
        var transaction = _client.Transaction!;
        if (Batch.IsFull(requestBytes))
            return WriteOutcome.BatchFull;
        if (transaction.Validate(command, arguments, requestBytes, isSlow) is { } error)
            return AbortTransaction(error);
        if (transaction.IsDiscarded)
            return AddReply(ImmediateReply.Queued);

        switch (context.Reservation.ReserveUnlessSmall(transaction.MemoryBytesWith(command, requestBytes)))
        {
            case ReserveOutcome.MustWait:
                return WriteOutcome.NeedsMemory;
            case ReserveOutcome.Refused:
                return RefuseForMemory(transaction);
        }

        if (command is Operation && Reserve(transaction, requestBytes, transaction.BytesMovedToFit(requestBytes)) is { } obstacle)
            return obstacle;
        transaction.Add(command, arguments, requestBytes, isSlow);
        return AddReply(ImmediateReply.Queued);
    }

    /// <summary>Rejects a command of the open transaction, which makes EXEC fail.</summary>
    public WriteOutcome AbortTransaction(string error)
    {
        var outcome = AddReply(ImmediateReply.Error(error));
        if (outcome == WriteOutcome.Added)
            _client.Transaction!.Abort();
        return outcome;
    }

    /// <summary>Offers the open transaction to the batch, after <see cref="TransactionQueue.Prepare"/>.</summary>
    public WriteOutcome AddTransaction()
    {
        var transaction = _client.Transaction!;
        if (Admit((int)transaction.Bytes) is { } obstacle)
            return obstacle;
        var replies = transaction.UnloggedCommands is { } locals ? new TransactionReply(context, transaction.Count, locals) : null;

        // After MOVED, StackExchange.Redis repeats the transaction but reports its commands as failed. A retry would then execute it twice.
        var hidesRedirect = topology.IsClusterMode && _client.IsStackExchangeRedis;
        Batch.Add(transaction, replies, _client.TakeReplySuppression(), hidesRedirect);
        return WriteOutcome.Added;
    }

    /// <summary>Reserves the buffer after <see cref="WriteOutcome.NeedsBuffer"/>. Runs on the thread pool.</summary>
    public void ReserveBuffer()
    {
        var (queue, bytes) = _reservation;
        var buffer = queue is null ? Batch.Reserve(bytes) : queue.Reserve(bytes);
        buffer.Clear(); // The first write faults the pages in.
        _reservation = default;
        _isBufferReserved = true;
    }

    /// <summary>Submits the batch. Returns false if it needed no replica, and its replies have been written.</summary>
    public bool TrySubmit()
    {
        if (Batch.Count == 0)
        {
            Batch.WriteReplies(context.Replies, ReplyStatus.Committed, default);
            recorder.CountBatch(default, null);
            return false;
        }

        var count = Batch.Count;
        call.Submit(Batch.Take(), count, Batch.SubmittedBytes);
        return true;
    }

    /// <summary>Writes the replies from the replica's results.</summary>
    public void WriteReplies()
    {
        var submitted = Batch.Submitted;
        Batch.WriteReplies(context.Replies, call.Status, call.Results.Span, context.View);
        if (Batch.IsEmpty)
            recorder.CountBatch(submitted.Span, call.Trace);
        Batch.ReleaseSubmitted(mayBeInUse: call.IsAbandoned);
        call.ClearResults();
    }

    /// <summary>Writes the reply to an attempt. Returns false, and writes nothing, if it found no data or must be resubmitted.</summary>
    public bool TryWriteAttemptReply()
    {
        var isEmpty = call.Status == ReplyStatus.Committed && BlockingState.IsEmptyReply(call.Results.Span);
        context.BeginReply();
        Batch.WriteReplies(context.Replies, call.Status, call.Results.Span, context.View);
        Batch.ReleaseSubmitted(mayBeInUse: call.IsAbandoned);
        call.ClearResults();
        if (isEmpty)
            context.DiscardReply();
        return !isEmpty && !Batch.HasDeferred;
    }

    /// <summary>Releases an unused reservation, unless a large command waits in the batch.</summary>
    public void ReleaseBuffer()
    {
        if (_isBufferReserved && Batch.Bytes <= InlineCopyBytesMax)
            Dispose();
    }

    public void Dispose()
    {
        _reservation = default;
        _isBufferReserved = false;
        Batch.CancelReservation();
    }

    /// <summary>Returns what prevents a command of this size from joining the batch, or null.</summary>
    private WriteOutcome? Admit(int bytes)
    {
        Invariant.Holds(!Batch.HasDeferred); // Deferred commands are resubmitted before any new one.
        // The reads of a batch's scripts and transactions are either all tracked or all untracked.
        var tracker = _client.ActiveTracker;
        if (Batch.Count == 0)
            call.Observer = tracker;
        return Batch.IsFull(bytes) || call.Observer != tracker ? WriteOutcome.BatchFull : Reserve(null, bytes, 0);
    }

    /// <summary>Returns the outcome if a copy needs memory, or is too large for the loop's thread; otherwise null.</summary>
    /// <param name="movedBytes">The existing bytes that growing the buffer would also copy.</param>
    private WriteOutcome? Reserve(TransactionQueue? queue, int bytes, int movedBytes)
    {
        if (bytes + movedBytes <= InlineCopyBytesMax || _isBufferReserved)
            return null;
        switch (context.Reservation.Reserve(requests.HeldBytes + bytes + (movedBytes * 5L / 4)))
        {
            case ReserveOutcome.MustWait:
                return WriteOutcome.NeedsMemory;
            case ReserveOutcome.Refused:
                return RefuseForMemory(queue);
            default:
                _reservation = (queue, bytes + CommandOverheadBytes);
                return WriteOutcome.NeedsBuffer;
        }
    }

    /// <param name="queue">The transaction in which the command would be queued; null for a command of the batch.</param>
    private WriteOutcome RefuseForMemory(TransactionQueue? queue)
    {
        queue?.Discard();
        return AddReply(ImmediateReply.Error(clientMemory.Error));
    }
}
