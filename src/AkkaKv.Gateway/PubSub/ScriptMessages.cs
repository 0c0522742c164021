using Akka.Actor;
using AkkaKv.Core;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Delivers the messages that scripts publish to this server's clients, in log order and by the same path as messages from other servers.
/// Like those, they are dropped when the backlog is full.
/// </summary>
/// <param name="channels">The subscriptions of this server's clients.</param>
/// <param name="otherShards">Receives the messages of the scripts that this server's clients have sent.</param>
/// <param name="publisher">A <see cref="PublicationActor"/>.</param>
internal sealed class ScriptMessages(Channels channels, CrossShardMessages otherShards, IActorRef publisher) : IScriptSubscribers
{
    private readonly Publications _publications = new(publisher);

    public bool HasSubscribers(bool isSharded, ReadOnlySpan<byte> channel) => isSharded
        ? channels[ChannelKind.Shard].Find(channel) is not null
        : channels[ChannelKind.Pattern].Names > 0 || channels[ChannelKind.Channel].Find(channel) is not null;

    public void OnPublished(LogIndex index, ReadOnlySpan<ScriptMessage> messages)
    {
        foreach (var message in messages)
        {
            var kind = message.IsSharded ? PublicationKind.ShardMessage : PublicationKind.Message;
            _publications.TryAdd(kind, message.Channel, message.Content);
            if (message.IsForwarded)
                otherShards.Forward(message.Channel, message.Content);
        }
    }
}
