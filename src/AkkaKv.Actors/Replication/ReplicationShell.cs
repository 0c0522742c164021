using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>
/// The base class of the replica and leader actors. Provides batching, timers, sending and fatal error handling.
/// <para>
/// The first message after an idle period queues a flush after the messages already in the mailbox. The flush sends the output of all of
/// them together. Batches therefore grow with load, and a single request is not delayed.
/// </para>
/// </summary>
internal abstract class ReplicationShell : UntypedActor
{
    private readonly Part _part;
    private readonly ActorTimer _timer;
    private readonly ActorTimer _flushTimer;
    private bool _flushing;
    private Instant? _tickAt;

    private protected ReplicationShell(ReplicaOptions options, Part part)
    {
        Options = options;
        _part = part;
        LogMemory = new HeapClaim(options.Replication.Heap, HeapShare.Log);
        var thread = ReplicationThread.Of(Context.System);
        options.View.Watch(thread);
        Peers = thread.Peers(options);
        _timer = thread.CreateTimer(Self, Tick.Instance);
        _flushTimer = thread.CreateTimer(Self, Flush.Instance);
    }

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
        Context.Stop(Self);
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
        LogMemory.Bytes = 0;
        base.AroundPostStop();
    }

    /// <inheritdoc/>
    protected sealed override void OnReceive(object message)
    {
        if (message is Flush)
            _flushing = false;
        else if (message is Tick)
            _tickAt = null;
        try
        {
            if (!Peers.TryRelayBroadcast(message, Sender))
                Handle(message);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private protected void RequestFlush()
    {
        if (_flushing)
            return;

        _flushing = true;
        Self.Tell(Flush.Instance, Self);
    }

    /// <summary>
    /// Requests a flush after the thread's other work. With <see cref="RequestFlush"/>, a series of long flushes would be one mailbox run,
    /// during which the other actor and the streams are not served.
    /// </summary>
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

    private protected sealed record Flush
    {
        public static readonly Flush Instance = new();
    }

    private protected sealed record Tick
    {
        public static readonly Tick Instance = new();
    }
}
