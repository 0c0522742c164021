using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Statistics;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// What a <see cref="CommandProcessor"/> does first after a wait, on the loop's thread. Without one, the current command starts over. The
/// continuations of ordinary reads and writes are cached, so that those waits allocate nothing.
/// </summary>
internal delegate ProcessorStep Continuation();

/// <summary>
/// Begins the waits of one <see cref="CommandProcessor"/>, and remembers how it continues. The methods return the step that the processor
/// passes to its connection. Used by the thread that owns the processor.
/// </summary>
/// <param name="afterSubmission">Handles the replica's reply to a write batch.</param>
internal sealed class ProcessorWaits(
    CommandContext context, RequestCursor requests, ReadExecutor reads, WriteExecutor writes, ReplicaCall call, CommandRecorder recorder,
    ClientMeter meter, ClientMemory clientMemory, Continuation afterSubmission)
{
    private Continuation? _afterMemoryWait;
    private Action? _slowWork;

    public Continuation? Next { get; set; }

    /// <summary>After <see cref="ProcessorStep.Wait"/>: why the command waits, and the latest time to advance again.</summary>
    public (WaitReason Reason, long Until) Current { get; private set; }

    /// <summary>True once the server is stopping. No command waits any longer.</summary>
    public bool IsDraining { get; set; }

    public Continuation? TakeNext()
    {
        var next = Next;
        Next = null;
        return next;
    }

    /// <summary>Returns the work that was passed to <see cref="RunOnThreadPool"/>.</summary>
    public Action TakeSlowWork()
    {
        var work = _slowWork;
        Invariant.Holds(work is not null);
        _slowWork = null;
        return work;
    }

    /// <summary>Releases what other clients may need, before a wait of unknown length. The current command then starts over.</summary>
    public void ReleaseShared()
    {
        reads.ReleasePermit();
        reads.Cold.Release();
        writes.ReleaseBuffer();
        if (ReferenceEquals(Next, _afterMemoryWait))
            Next = null;
        meter.EndReservation();
    }

    public ProcessorStep SubmitOr(ProcessorStep step) => writes.IsEmpty ? step : Submit();

    public ProcessorStep Submit()
    {
        recorder.CountTime();
        if (!writes.TrySubmit())
            return ProcessorStep.Continue;
        context.Client.Blocking.OnAttemptSubmitted();
        context.ReleaseReplies();
        if (requests.Input.IsEmpty)
            requests.Input.Release();
        return Suspend(afterSubmission);
    }

    /// <summary>Waits until the replica is up to date for a scope. Pending writes go first, and the command starts over.</summary>
    public ProcessorStep Synchronize(Continuation next, ReadScope scope = ReadScope.WholeStore, bool isBrief = false)
    {
        if (!writes.IsEmpty)
            return Submit();
        context.BeginReply();
        return ReadOnReplica(next, (scope, default), null, isBrief);
    }

    public ProcessorStep ReadOnReplica(
        Continuation next, (ReadScope Scope, ReadOnlyMemory<byte> Key) target, Action<KeyValueState>? read, bool isBrief = false)
    {
        recorder.CountTime();
        var step = Suspend(next);
        call.Read(target.Scope, target.Key, read, isBrief); // The request belongs to the replica's thread from here on.
        return step;
    }

    public ProcessorStep Suspend(Continuation next)
    {
        Invariant.Holds(Next is null);
        Next = next;
        ChargeBeforeWait();
        return ProcessorStep.Suspend;
    }

    public ProcessorStep RunOnThreadPool(Action work)
    {
        Invariant.Holds(Next is null && _slowWork is null);
        _slowWork = work;
        ChargeBeforeWait();
        return ProcessorStep.RunOnThreadPool;
    }

    /// <summary>Returns the step that waits until the next check; null if the timeout has expired or the server is stopping.</summary>
    public ProcessorStep? Delay(in CommandWait wait) =>
        !IsDraining && context.Timer.NextCheck(wait, context.Now) is { } until ? WaitFor(wait.Reason, until) : null;

    /// <summary>
    /// Waits until a time or until woken, and then starts the command over. Earlier writes are submitted first, unless the replica has
    /// deferred them, in which case the wait is theirs.
    /// </summary>
    public ProcessorStep WaitFor(WaitReason reason, long until)
    {
        if (!writes.IsEmpty && !writes.Batch.HasDeferred)
            return Submit();
        Current = (reason, until);
        ReleaseShared();
        return ProcessorStep.Wait;
    }

    /// <summary>
    /// Waits after <see cref="ReserveOutcome.MustWait"/>, and then starts the command over. Earlier commands are completed first, so that a
    /// client in the queue holds little, and waits for nothing else.
    /// </summary>
    public ProcessorStep AwaitMemory()
    {
        if (!writes.IsEmpty)
            return Submit();
        if (context.Replies.Length > 0)
            return ProcessorStep.Send;
        if (context.Client.Connection.Status.UnsentBytes > 0 && !context.Reservation.FitsBesideOwnBuffers)
            return ProcessorStep.Flush; // The queue would refuse a command that fits once the client has read.
        reads.ReleasePermit();
        reads.Cold.Release();
        writes.ReleaseBuffer();
        ChargeBeforeWait();
        if (context.Reservation.Await(context.Now, mayWait: !IsDraining && context.Client.User is not null) is not { } until)
            return ProcessorStep.Continue;
        Next = _afterMemoryWait ??= AwaitMemory;
        Current = (WaitReason.Memory, until);
        return ProcessorStep.Wait;
    }

    /// <summary>Waits for the cold values that a read has lacked, and then starts it over.</summary>
    /// <param name="onStalled">Ends the command if no value has arrived for the timeout of a request.</param>
    public ProcessorStep AwaitValues(Continuation onStalled)
    {
        reads.ReleasePermit();
        reads.Cold.Load();
        ChargeBeforeWait();
        var (pending, until) = (0, 0L);
        return Check();

        ProcessorStep Check()
        {
            if (reads.Cold.Pending is var left && left != pending)
                (pending, until) = (left, context.Now + CommandWait.TimeoutOf(context.Settings.RequestTimeout));
            return pending == 0 ? ProcessorStep.Continue : context.Now < until ? Hold(WaitReason.Values, until, Check) : onStalled();
        }
    }

    /// <summary>Waits without sending the replies, which the continuation still adds to.</summary>
    public ProcessorStep Hold(WaitReason reason, long until, Continuation next)
    {
        Next = next;
        Current = (reason, until);
        return ProcessorStep.Hold;
    }

    private void ChargeBeforeWait()
    {
        if (!requests.Input.IsEmpty && clientMemory.IsShort)
            requests.Input.Release();
        context.Client.Memory.OnAwaitingServer();
        meter.Update();
    }
}
