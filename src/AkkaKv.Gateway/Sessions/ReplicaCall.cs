using System.Diagnostics;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Tracking;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// A client's single outstanding request to its replica. The object is reused, so waiting allocates nothing. The thread that owns the
/// <see cref="CommandProcessor"/> starts a request, and any thread completes it, which sends <see cref="ClientSignals.Resume"/>. A reply
/// that arrives after the client gave up is ignored, and such a client sends no further request.
/// </summary>
internal sealed class ReplicaCall(
    CommandContext context, IActorRef keyValue, ClientMemory clientMemory, TrackedKeys trackedKeys) : IClientReplySink, IClientReadSink
{
    private const int Idle = 0;
    private const int Waiting = 1;
    private const int Completing = 2;

    private int _state;

    /// <summary>Created by the end of the connection or by the late reply, whichever comes first.</summary>
    private AbandonedRequest? _abandoned;
    private bool _tookLong;
    private bool _isRead;
    private Action<KeyValueState>? _read;
    private ClientRead? _synchronization;
    private LogIndex? _keptReadIndex;
    private long _giveUpAt = Deadline.Never;

    public ClientState Client { get; } = context.Client;

    /// <summary>The outcome of the request, once it has completed.</summary>
    public ReplyStatus Status { get; private set; }

    /// <inheritdoc/>
    public IReadObserver? Observer { get; set; }

    /// <summary>The results of a committed submission.</summary>
    public ReadOnlyMemory<byte> Results { get; private set; }

    /// <summary>The <see cref="PubSub.ChangeRelay.Mark"/> that covers the changes of the last submission.</summary>
    public long InvalidationMark { get; private set; }

    /// <summary>The timings of a submission, and when its reply arrived; null unless commands are traced.</summary>
    public (EntryTimes Times, long RepliedAt)? Trace { get; private set; }

    /// <summary>
    /// True if the client has stopped waiting. The connection must close, because a late reply could be taken for the next one.
    /// </summary>
    public bool IsAbandoned { get; private set; }

    /// <inheritdoc/>
    public bool IsWithdrawn => Volatile.Read(ref _abandoned)?.IsOverdue == true;

    /// <inheritdoc/>
    public bool PrecedesScript => _synchronization is not null && Client is { LastCommand: ScriptOperation, IsInTransaction: false };

    private AbandonedRequest Abandoned =>
        LazyInitializer.EnsureInitialized(ref _abandoned, () => new AbandonedRequest(context.Settings, clientMemory));

    /// <summary>The time to wait. A running replica replies within its request timeout, or within two for a read.</summary>
    private TimeSpan Timeout => context.Settings.ReplicaReplyDeadline ?? ((3 * context.Settings.RequestTimeout) + TimeSpan.FromSeconds(5));

    /// <param name="memoryBytes">The memory that the commands keep alive.</param>
    public void Submit(ReadOnlyMemory<byte> commands, int count, int memoryBytes)
    {
        Begin(isRead: false);
        Client.Memory.SubmittedBytes = memoryBytes;
        keyValue.Tell(new ClientRequest(commands, count, this) { IsLowPriority = _tookLong }, ActorRefs.NoSender);
    }

    /// <summary>Waits until the replica is up to date for a key, or for the whole store.</summary>
    /// <param name="read">Runs on the replica's thread at that point; may be null.</param>
    /// <param name="isBrief">See <see cref="ClientRead.IsBrief"/>.</param>
    public void Read(ReadScope scope, ReadOnlyMemory<byte> key, Action<KeyValueState>? read, bool isBrief)
    {
        var request = new ClientRead(scope, key, this) { IsBrief = isBrief, ReadIndex = read is null ? null : _keptReadIndex };
        _read = read;
        _synchronization = read is null ? request : null;
        Begin(isRead: true);
        keyValue.Tell(request, ActorRefs.NoSender);
    }

    /// <summary>Lets a read of the data use the <see cref="ClientRead.ReadIndex"/> that a read of the users has just obtained.</summary>
    public void KeepReadIndex() => _keptReadIndex = _synchronization?.ReadIndex;

    /// <summary>Ends <see cref="KeepReadIndex"/>. This must precede new input and any wait, after which the index may be too old.</summary>
    public void ForgetReadIndex() => _keptReadIndex = null;

    /// <summary>Gives up if the reply is overdue. This is the gateway's only timer for the replica; the periodic sweep calls it.</summary>
    public void GiveUpIfOverdue(long now)
    {
        var giveUpAt = Volatile.Read(ref _giveUpAt);
        if (now < giveUpAt)
            return;

        // A working replica may take longer while large commands delay it (rule R27).
        if (context.View.Status is { DelaysRequests: true, Ready: true })
            Interlocked.CompareExchange(ref _giveUpAt, Deadline.After(now, Timeout), giveUpAt);
        else
            GiveUp();
    }

    /// <summary>
    /// Stops waiting for the replica: the client gets TRYAGAIN or UNCERTAIN, and the connection closes. Callable from any thread.
    /// </summary>
    public void GiveUp()
    {
        if (!TryClaim())
            return;

        IsAbandoned = true;
        Complete(_isRead ? ReplyStatus.TryAgain : ReplyStatus.Uncertain);
    }

    /// <summary>Cancels the request.</summary>
    /// <returns>False if the reply is being delivered right now; the connection is then still resumed.</returns>
    public bool TryCancel()
    {
        if (!TryClaim())
            return Volatile.Read(ref _state) == Idle;

        IsAbandoned = true;
        return true;
    }

    /// <summary>Removes the client's charge. An unanswered request keeps its objects alive, so they stay in the account.</summary>
    public void OnConnectionEnded(long keptBytes)
    {
        var abandonedBytes = IsAbandoned ? Client.Memory.SubmittedBytes : 0;
        clientMemory.Evictor.Remove(Client.Memory, abandonedBytes);
        if (IsAbandoned)
            Abandoned.Charge(abandonedBytes, keptBytes);
    }

    public void OnReply(ClientReply reply)
    {
        if (!TryClaimForReply())
            return;

        Client.Memory.SubmittedBytes = 0;
        Results = reply.Results;
        InvalidationMark = trackedKeys.Mark;
        _tookLong = reply.WasExpensive;
        if (reply.Times is { } times)
            Trace = (times, Stopwatch.GetTimestamp());
        Complete(reply.Status);
    }

    public void OnPublished(LogIndex index) => context.Publisher.OnPublished(index);

    public void OnReadable(KeyValueState state)
    {
        if (!TryClaimForReply())
            return;

        _read?.Invoke(state);
        Complete(ReplyStatus.Committed);
    }

    public void OnRefused(ReplyStatus status)
    {
        if (TryClaimForReply())
            Complete(status);
    }

    /// <summary>Sets the outcome of a request that is not sent.</summary>
    public void Refuse(ReplyStatus status)
    {
        Status = status;
        Results = default;
    }

    /// <summary>Releases the results.</summary>
    public void ClearResults()
    {
        Results = default;
        Trace = null;
    }

    private void Begin(bool isRead)
    {
        Invariant.Holds(Volatile.Read(ref _state) == Idle); // A reply does not say which request it answers.
        _isRead = isRead;
        Volatile.Write(ref _giveUpAt, Deadline.After(context.Now, Timeout));
        ClearResults();
        Volatile.Write(ref _state, Waiting);
    }

    /// <summary>Claims the right to complete the request. Only the first caller succeeds.</summary>
    private bool TryClaim() => Interlocked.CompareExchange(ref _state, Completing, Waiting) == Waiting;

    private bool TryClaimForReply()
    {
        if (TryClaim())
            return true;

        Abandoned.OnAnswered();
        return false;
    }

    private void Complete(ReplyStatus status)
    {
        Status = status;
        Volatile.Write(ref _giveUpAt, Deadline.Never);
        Volatile.Write(ref _state, Idle);
        Client.Connection.Signal(ClientSignals.Resume);
    }
}
