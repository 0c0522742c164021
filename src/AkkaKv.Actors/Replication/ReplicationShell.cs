using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>
/// The base class of the replica and leader actors. Provides batching, timers, sending and fatal error handling.
/// <para>
/// A flush follows each run of the mailbox, and sends the output of all its messages together. Batches therefore grow with load, and a
/// single request is not delayed. The flush runs on the actor's thread, but outside its <c>Context</c>, and has no <c>Sender</c>.
/// </para>
/// </summary>
internal abstract class ReplicationShell : UntypedActor
{
    private readonly Part _part;
    private readonly IActorContext _context = Context;
    private readonly ReplicationThread _thread = ReplicationThread.Of(Context.System);
    private readonly ActorTimer _timer;
    private readonly ActorTimer _flushTimer;
    private readonly Action _flush;
    private bool _isFlushRequested;
    private Instant? _tickAt;

    private protected ReplicationShell(ReplicaOptions options, Part part)
    {
        Options = options;
        _part = part;
        LogMemory = new HeapClaim(options.Replication.Heap, HeapShare.Log);
        options.View.Watch(_thread);
        Peers = _thread.Peers(options);
        _timer = _thread.CreateTimer(Self, Tick.Instance);
        _flushTimer = _thread.CreateTimer(Self, Flush.Instance);
        _flush = FlushIfRequested;
    }

    /// <summary>The actor's own reference, also during a flush.</summary>
    private protected new IActorRef Self => _context.Self;

    private protected ReplicaOptions Options { get; }

    private protected ReplicaId SelfId => Options.Replication.Self;

    private protected PeerDirectory Peers { get; }

    /// <summary>The actor's part of <see cref="HeapShare.Log"/>.</summary>
    private protected HeapClaim LogMemory { get; }

    private protected ILoggingAdapter Log { get; } = Context.GetLogger();

    /// <summary>
    /// Handles one message. An exception is fatal to the server, because the in-memory state can no longer be trusted (rule R13).
    /// </summary>
    private protected abstract void Handle(object message);

    /// <summary>Reports a fatal error and stops the actor.</summary>
    private protected virtual void Fail(Exception failure)
    {
        Options.OnFatal(failure);
        _isFlushRequested = false;
        _context.Stop(Self);
    }

    /// <summary>Supervision would only stop the actor, and leave the server running without it.</summary>
    public sealed override void AroundPreStart()
    {
        try
        {
            base.AroundPreStart();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    /// <summary>The table of shares outlives the actors.</summary>
    public sealed override void AroundPostStop()
    {
        _isFlushRequested = false;
        LogMemory.Bytes = 0;
        base.AroundPostStop();
    }

    /// <inheritdoc/>
    protected sealed override void OnReceive(object message)
    {
        if (message is Flush)
            _isFlushRequested = false;
        else if (message is Tick)
            _tickAt = null;
        try
        {
            if (!Peers.TryRelayBroadcast(message, _context.Sender))
                Handle(message);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private protected void RequestFlush()
    {
        if (_isFlushRequested)
            return;

        _isFlushRequested = true;
        _thread.CallAfterRun(_flush);
    }

    /// <summary>Requests another flush after the thread's other work, so that a series of long ones does not hold that up.</summary>
    private protected void RequestFlushAfterOthers() => _flushTimer.ScheduleAfterRun();

    private protected void Send(List<Outgoing> outgoing)
    {
        PeerMessage? last = null;
        foreach (var (to, part, message) in outgoing)
        {
            // Consecutive recipients of the same message share one object, so it is encoded once.
            if (last is null || !ReferenceEquals(last.Message, message))
                last = new PeerMessage(SelfId, _part, message);
            Peers[to, part].Tell(last, Self);
        }
    }

    /// <summary>Schedules a tick unless an earlier one is pending. An early tick is harmless.</summary>
    private protected void TickAt(Instant wake)
    {
        if (_tickAt is { } at && at <= wake)
            return;

        var wait = wake - Options.Clock.Now;
        _tickAt = wake;
        _timer.Schedule(wait);
    }

    private void FlushIfRequested()
    {
        if (_isFlushRequested)
            OnReceive(Flush.Instance);
    }

    private protected sealed record Flush
    {
        public static readonly Flush Instance = new();
    }

    private protected sealed record Tick
    {
        public static readonly Tick Instance = new();
    }
}
