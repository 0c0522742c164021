using System.Text;
using Akka.Actor;
using AkkaKv.Core;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Delivers messages published on other servers, keyspace notifications and invalidations to this server's clients, in order and off the
/// event loop threads.
/// </summary>
internal sealed class PublicationActor : ReceiveActor
{
    private readonly GatewayContext _gateway;

    /// <summary>Creates the actor. Use <see cref="Props"/> instead of calling this directly.</summary>
    public PublicationActor(GatewayContext gateway)
    {
        _gateway = gateway;
        Receive<Broadcast>(OnBroadcast);
        Receive<ChangeRelay.Relayed>(static relayed => relayed.Relay.Take(relayed));
    }

    public static Props Props(GatewayContext gateway) => Akka.Actor.Props.Create(() => new PublicationActor(gateway));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _gateway.KeyValue.Tell(new SubscribeToBroadcasts(), Self);
        _gateway.Publications.TryAdd(PublicationKind.RequestEvents, default, default);
    }

    private void OnBroadcast(Broadcast broadcast)
    {
        var rest = broadcast.Bytes.Span;
        while (Publications.TryRead(ref rest, out var kind, out var channel, out var content))
        {
            if (kind == PublicationKind.Message)
                _gateway.Channels.Publish(ChannelKind.Channel, channel, content);
            else if (kind == PublicationKind.ShardMessage)
                _gateway.Channels.Publish(ChannelKind.Shard, channel, content);
            else if (kind == PublicationKind.Events && NotifiedEvents.Read(Encoding.ASCII.GetString(content)) is { } events)
                _gateway.NotifiedEvents = events;
            else if (kind == PublicationKind.RequestEvents && _gateway.NotifiedEvents != _gateway.Settings.NotifiedEvents)
                _gateway.BroadcastNotifiedEvents();
        }

        broadcast.OnSent();
    }
}
