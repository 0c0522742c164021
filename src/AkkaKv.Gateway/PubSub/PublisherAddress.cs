using Akka.Actor;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Passes messages to the <see cref="PublicationActor"/>. That actor needs the services that send to it, so they are created first, with
/// this address. They send nothing until they are registered as change listeners.
/// </summary>
internal sealed class PublisherAddress : ICanTell
{
    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    public void Tell(object message, IActorRef sender) => Actor.Tell(message, sender);
}
