using Akka.Actor;
using Akka.Event;

namespace AkkaKv.Actors;

/// <summary>
/// The cluster singleton. It activates the <see cref="LeaderActor"/> of its server, which then bootstraps the cluster or takes over from a
/// standby (rules R15, R30). The leader's state stays in that actor, so that it can bridge the time in which there is no singleton.
/// </summary>
/// <param name="leader">This server's <see cref="LeaderActor"/>.</param>
internal sealed class LeaderSingleton(IActorRef leader) : UntypedActor
{
    public static Props Props(IActorRef leader) => Akka.Actor.Props.Create(() => new LeaderSingleton(leader));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Context.GetLogger().Info("The leader singleton has started on this server");
        leader.Tell(new LeaderActor.SingletonMoved(IsHere: true));
    }

    /// <inheritdoc/>
    protected override void PostStop() => leader.Tell(new LeaderActor.SingletonMoved(IsHere: false));

    /// <inheritdoc/>
    protected override void OnReceive(object message) => Unhandled(message);
}
