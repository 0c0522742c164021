using AkkaKv.Core;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Exchanges the messages of PUBLISH with the other shards. One server of each receives a message, and passes it to the servers of its own
/// shard and no further. Thread-safe.
/// </summary>
internal sealed class CrossShardMessages
{
    private readonly GatewayContext _gateway;
    private readonly Publications _outgoing;

    public CrossShardMessages(GatewayContext gateway)
    {
        _gateway = gateway;

        // The work grows with the number of shards, so it leaves the publisher's thread.
        _outgoing = new Publications(batch => ThreadPool.QueueUserWorkItem(Send, batch, preferLocal: false));
    }

    /// <summary>Queues a message for the other shards, or drops it if the queue is full.</summary>
    public void Forward(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        if (_gateway.View.State.Shard is { Directory.Shards.Length: > 1 }) _outgoing.TryAdd(PublicationKind.Message, channel, content);
    }

    /// <summary>Delivers a batch from another shard. Other kinds of publications concern one shard only, and are ignored.</summary>
    public void Deliver(ReadOnlySpan<byte> batch)
    {
        while (Publications.TryRead(ref batch, out var kind, out var channel, out var content))
        {
            if (kind != PublicationKind.Message || channel.Length > Limits.KeyBytesMax) continue;
            _gateway.Publications.TryAdd(kind, channel, content);
            _gateway.Channels.Publish(ChannelKind.Channel, channel, content);
        }
    }

    private void Send(Broadcast batch)
    {
        _gateway.Settings.ShardLinks?.Publish(batch.Bytes);
        batch.OnSent();
    }
}
