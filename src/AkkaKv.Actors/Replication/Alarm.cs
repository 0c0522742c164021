using Akka.Actor;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// Sends an actor a message when its time has come, from the thread on which the actor runs: no other one wakes for it, as one would for a
/// timer of Akka's.
/// </summary>
internal sealed class Alarm(EventLoop loop, IActorRef actor, object message) : LoopMember(loop)
{
    /// <summary>Asks for the message, besides those that were asked for before. For the actor.</summary>
    /// <param name="wait">Rounded up to milliseconds, and at least one.</param>
    public void Ring(TimeSpan wait) =>
        Loop.ScheduleTimer(this, EventLoop.Clock + Math.Clamp((long)Math.Ceiling(wait.TotalMilliseconds), 1, int.MaxValue));

    /// <inheritdoc/>
    public override void OnTimer() => actor.Tell(message, ActorRefs.NoSender);

    /// <inheritdoc/>
    public override void OnFailure(Exception failure)
    {
    }
}
