using AkkaKv.Core;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Exchanges the messages of PUBLISH with the other shards. One server of each receives a message, and passes it to the servers of its own
/// shard and no further. The messages of one log entry are queued or dropped together. Thread-safe.
/// </summary>
internal sealed class CrossShardMessages(GatewaySettings settings, IReplicaView view, Channels channels, Receipts receipts)
    : IThreadPoolWorkItem
{
    /// <summary>Messages are dropped while this many bytes wait for the thread pool, which hands them to the links.</summary>
    private const long OutgoingBytesMax = 128 * 1024 * 1024;

    /// <summary>The interval at which a received message checks whether this shard's other servers have room for it.</summary>
    private static readonly TimeSpan RoomCheckInterval = TimeSpan.FromMilliseconds(2);

    private readonly Lock _lock = new();
    private readonly PublicationBuffer _outgoing = new();
    private readonly TableCharge _charge = new(channels.Memory, OutgoingBytesMax);
    private bool _isSending;
    private long _dropped;

    private bool HasOtherShards => view.State.Shard is { Directory.Shards.Length: > 1 };

    /// <summary>Returns the number of messages that were dropped since the last call. The links report their own losses.</summary>
    public long TakeDroppedCount() => Interlocked.Exchange(ref _dropped, 0);

    /// <summary>Queues the message of a PUBLISH command for the other shards.</summary>
    public void Forward(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        if (!HasOtherShards) return;
        lock (_lock)
            Add(channel, content, hasRoom: _charge.HasRoomFor(1));
    }

    /// <summary>Queues those messages of an entry that this server forwards. The limits of a command bound their size.</summary>
    public void Forward(ReadOnlySpan<ScriptMessage> messages)
    {
        if (!HasOtherShards) return;
        lock (_lock)
        {
            var hasRoom = _charge.HasRoomFor(1);
            foreach (var message in messages)
            {
                if (message.IsForwarded) Add(message.Channel, message.Content, hasRoom);
            }
        }
    }

    /// <summary>Delivers a batch from another shard, at the pace of this shard's servers. The sender waits with its next batch.</summary>
    public async Task DeliverAsync(ReadOnlyMemory<byte> batch)
    {
        var giveUpAt = Deadline.Never;
        while (!batch.IsEmpty)
        {
            var now = settings.Now;
            var hasRoom = receipts.HasRoom(null, now);
            giveUpAt = hasRoom ? Deadline.Never : Math.Min(giveUpAt, Deadline.After(now, 2 * settings.PeerMessageWait));
            if ((hasRoom || now >= giveUpAt) && TryDeliverFirst(batch.Span, mayWait: hasRoom, now) is { } restBytes)
                batch = batch[^restBytes..];
            else
                await Task.Delay(RoomCheckInterval).ConfigureAwait(false);
        }
    }

    /// <summary>Hands the queued messages to the links. The work grows with the number of shards, so no publisher does it.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        while (TakeAll() is { Count: > 0 } batches)
            settings.ShardLinks?.Publish(batches);
    }

    /// <summary>Returns the length of the rest of the batch; null if other publishers have just filled the queue.</summary>
    private int? TryDeliverFirst(ReadOnlySpan<byte> batch, bool mayWait, long now)
    {
        if (!Publications.TryRead(ref batch, out var kind, out var channel, out var content)) return 0;

        // Other kinds of publications concern one shard only.
        if (kind != PublicationKind.Message || channel.Length > Limits.KeyBytesMax) return batch.Length;
        if (!receipts.TryBroadcast(kind, channel, content, now))
        {
            if (mayWait) return null;
            Interlocked.Increment(ref _dropped);
        }

        channels.Publish(ChannelKind.Channel, channel, content);
        return batch.Length;
    }

    private void Add(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content, bool hasRoom)
    {
        if (!hasRoom)
        {
            Interlocked.Increment(ref _dropped);
            return;
        }

        _outgoing.Add(PublicationKind.Message, channel, content);
        _charge.Set(_outgoing.ChargedBytes);
        if (!_isSending) ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        _isSending = true;
    }

    private List<ReadOnlyMemory<byte>> TakeAll()
    {
        var batches = new List<ReadOnlyMemory<byte>>();
        lock (_lock)
        {
            _isSending = _outgoing.Bytes > 0;
            while (_outgoing.Bytes > 0)
                batches.Add(_outgoing.Take());
            _charge.Set(0);
        }

        return batches;
    }
}
