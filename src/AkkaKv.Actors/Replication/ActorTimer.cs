using Akka.Actor;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>A timer that sends an actor a message from the actor's own thread. An Akka.NET timer would wake a second thread.</summary>
internal sealed class ActorTimer(EventLoop loop, IActorRef actor, object message) : LoopMember(loop)
{
    private bool _isSliceScheduled;

    /// <summary>Schedules the message, in addition to any that are already scheduled. Must be called by the actor.</summary>
    /// <param name="wait">The delay, rounded up to at least one whole millisecond.</param>
    public void Schedule(TimeSpan wait) =>
        Loop.ScheduleTimer(this, EventLoop.Clock + Math.Clamp((long)Math.Ceiling(wait.TotalMilliseconds), 1, int.MaxValue));

    /// <summary>Schedules the message without a delay, but after the actor's current mailbox run. Must be called by the actor.</summary>
    public void ScheduleAfterRun()
    {
        if (!_isSliceScheduled)
            Loop.ScheduleSlice(this);
        _isSliceScheduled = true;
    }

    /// <inheritdoc/>
    public override void OnTimeSlice()
    {
        _isSliceScheduled = false;
        OnTimer();
    }

    /// <inheritdoc/>
    public override void OnTimer() => actor.Tell(message, ActorRefs.NoSender);

    /// <inheritdoc/>
    public override void OnFailure(Exception failure)
    {
    }
}
