using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>
/// The messages queued for one stream, in three lanes. Bulk data is sent in chunks with small messages in between, so heartbeats,
/// acknowledgements and promises wait for at most one chunk, never for a large value or snapshot. Pub/sub broadcasts alternate with bulk
/// data, so they cannot take more than half of the bandwidth from writes.
/// </summary>
/// <param name="heap">Lowers the limits on a small heap.</param>
internal sealed class Outbox(HeapTable heap)
{
    /// <summary>
    /// The maximum queued bytes of bulk data; further messages are dropped. The protocol has at most about 9 MiB in flight to one server,
    /// unless a single value is larger, so only a stalled peer reaches this limit.
    /// </summary>
    public const int BytesMax = 16 * 1024 * 1024;

    /// <summary>
    /// The maximum number of queued small messages (about 50 bytes each): one second's worth at peak load. The limit is separate, so that a
    /// large value cannot cause heartbeats to be dropped.
    /// </summary>
    public const int SmallMax = 64 * 1024;

    private readonly Queue<QueuedMessage> _small = new();
    private readonly OutgoingLane _data = new();
    private readonly OutgoingLane _broadcasts = new();
    private bool _areBroadcastsFirst;

    /// <summary>The bytes of the queued broadcasts.</summary>
    public long BroadcastBytes => _broadcasts.Bytes;

    /// <inheritdoc cref="OutgoingLane.BytesBeside"/>
    public long DataBytesBeside(LogIndex applied) => _data.BytesBeside(applied);

    /// <summary>Queues a message, or drops it if its lane is full. The message is released once it has been sent.</summary>
    public void Add(Part to, PeerMessage message)
    {
        var queued = new QueuedMessage(to, message.Encoded, message.Message);
        if (message.IsBulk)
            _data.Add(queued, Math.Min(BytesMax, heap.LimitOf(HeapShare.Log) / 2));
        else if (_small.Count < SmallMax)
            _small.Enqueue(queued);
    }

    /// <summary>Queues a gateway broadcast, or drops it if its lane is full.</summary>
    public void AddBroadcast(ReadOnlyMemory<byte> bytes) =>
        _broadcasts.Add(new QueuedMessage(Part.Gateway, new WireBytes(bytes)), Broadcast.QueuedBytesMaxIn(heap));

    /// <summary>Moves as many queued bytes as fit into a packet.</summary>
    /// <param name="packet">A buffer of <see cref="StreamFormat.PacketBytes"/> bytes.</param>
    /// <param name="withBulk">Whether bulk data may be sent now.</param>
    /// <param name="withBroadcasts">Whether broadcasts may be sent now.</param>
    /// <returns>The number of bytes written; 0 if nothing can be sent.</returns>
    public int Fill(Span<byte> packet, bool withBulk = true, bool withBroadcasts = true)
    {
        var filled = 0;
        while (_small.TryPeek(out var message))
        {
            if (packet.Length - filled < StreamFormat.HeaderBytes + message.Bytes.Length)
                return filled;
            StreamFormat.WriteFrame(packet, message, 0, message.Bytes.Length, ref filled);
            _small.Dequeue().Source?.Release();
        }

        _areBroadcastsFirst = !_areBroadcastsFirst;
        if (_areBroadcastsFirst && withBroadcasts)
            _broadcasts.Fill(packet, ref filled);
        if (withBulk)
            _data.Fill(packet, ref filled);
        if (!_areBroadcastsFirst && withBroadcasts)
            _broadcasts.Fill(packet, ref filled);
        return filled;
    }

    /// <summary>Discards all messages, including partly sent ones, when the connection is lost.</summary>
    public void Clear()
    {
        _small.Clear();
        _data.Clear();
        _broadcasts.Clear();
    }
}

/// <summary>An encoded message and its recipient within the receiving server.</summary>
/// <param name="Source">The message from which the bytes borrow; null for a broadcast.</param>
internal readonly record struct QueuedMessage(Part To, WireBytes Bytes, Message? Source = null);
