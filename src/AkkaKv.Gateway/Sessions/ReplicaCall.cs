using System.Diagnostics;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// A session's single outstanding request to its replica. The object is reused, so waiting allocates nothing. A reply that arrives after
/// the session gave up is ignored, and such a session sends no further request.
/// </summary>
/// <param name="read">Runs the session's current read, on the replica's thread.</param>
/// <param name="onCompleted">Signals that the reply has arrived. Runs on the delivering thread, which must not run session code.</param>
internal sealed class ReplicaCall(Action<KeyValueState> read, Action onCompleted) : IClientReplySink, IClientReadSink
{
    private const int Idle = 0;
    private const int Waiting = 1;
    private const int Completing = 2;

    private int _state;
    private bool _tookLong;

    /// <summary>True if the most recent request was a read, false if it was a submission.</summary>
    public bool IsRead { get; private set; }

    /// <summary>The outcome of the request, once it has completed.</summary>
    public ReplyStatus Status { get; private set; }

    /// <inheritdoc/>
    public IReadObserver? Observer { get; set; }

    /// <summary>The results of a committed submission.</summary>
    public ReadOnlyMemory<byte> Results { get; private set; }

    /// <summary>The timings of a submission, and when its reply arrived; null unless commands are traced.</summary>
    public (EntryTimes Times, long RepliedAt)? Trace { get; private set; }

    /// <summary>
    /// True if the replica never replied. The connection must close, because a late reply could be taken for the next one.
    /// </summary>
    public bool IsAbandoned { get; private set; }

    public void Submit(IActorRef keyValue, ReadOnlyMemory<byte> commands, int count, Memory<byte> frame)
    {
        Begin(isRead: false);
        keyValue.Tell(new ClientRequest(commands, count, this) { IsLowPriority = _tookLong, Frame = frame }, ActorRefs.NoSender);
    }

    public void Read(IActorRef keyValue, ReadScope scope, ReadOnlyMemory<byte> key)
    {
        Begin(isRead: true);
        keyValue.Tell(new ClientRead(scope, key, this), ActorRefs.NoSender);
    }

    /// <summary>Fails the request because the replica did not reply in time. Callable from any thread.</summary>
    public void GiveUp()
    {
        if (!TryClaim())
            return;

        IsAbandoned = true;
        Complete(IsRead ? ReplyStatus.TryAgain : ReplyStatus.Uncertain);
    }

    /// <summary>Cancels the request.</summary>
    /// <returns>False if the reply is being delivered right now; the completion callback then still runs.</returns>
    public bool TryCancel() => TryClaim() || Volatile.Read(ref _state) == Idle;

    public void OnReply(ClientReply reply)
    {
        if (!TryClaim())
            return;

        Results = reply.Results;
        _tookLong = reply.WasExpensive;
        if (reply.Times is { } times)
            Trace = (times, Stopwatch.GetTimestamp());
        Complete(reply.Status);
    }

    public void OnReadable(KeyValueState state)
    {
        if (!TryClaim())
            return;

        read(state);
        Complete(ReplyStatus.Committed);
    }

    public void OnRefused(ReplyStatus status)
    {
        if (TryClaim())
            Complete(status);
    }

    /// <summary>Releases the results.</summary>
    public void ClearResults() => (Results, Trace) = (default, null);

    private void Begin(bool isRead)
    {
        IsRead = isRead;
        ClearResults();
        Volatile.Write(ref _state, Waiting);
    }

    /// <summary>Claims the right to complete the request. Only the first caller succeeds.</summary>
    private bool TryClaim() => Interlocked.CompareExchange(ref _state, Completing, Waiting) == Waiting;

    private void Complete(ReplyStatus status)
    {
        Status = status;
        Volatile.Write(ref _state, Idle);
        onCompleted();
    }
}
