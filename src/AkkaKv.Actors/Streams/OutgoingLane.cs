namespace AkkaKv.Actors;

/// <summary>A queue of large messages, which are sent in order and in chunks.</summary>
/// <param name="bytesMax">The maximum queued bytes; further messages are dropped.</param>
internal sealed class OutgoingLane(int bytesMax)
{
    private readonly Queue<QueuedMessage> _queue = new();
    private long _bytes;

    /// <summary>The bytes of the first message that have been sent.</summary>
    private int _sent;

    /// <summary>Queues a message, or drops it if the lane is full.</summary>
    public void Add(QueuedMessage message)
    {
        if (_bytes >= bytesMax)
            return;
        _queue.Enqueue(message);
        _bytes += message.Bytes.Length;
    }

    /// <summary>Moves as many queued bytes as fit into a packet.</summary>
    public void Fill(Span<byte> packet, ref int filled)
    {
        while (_queue.TryPeek(out var message) && TryWriteChunk(packet, message, ref filled))
            _queue.Dequeue().Source?.Release();
    }

    public void Clear()
    {
        _queue.Clear();
        _bytes = _sent = 0;
    }

    /// <summary>Writes as much of a message as fits.</summary>
    /// <returns>True if the message is now completely written.</returns>
    private bool TryWriteChunk(Span<byte> packet, QueuedMessage message, ref int filled)
    {
        var free = packet.Length - filled - StreamFormat.HeaderBytes;
        var remaining = message.Bytes.Length - _sent;
        if (free < Math.Min(remaining, StreamFormat.ChunkBytesMin))
            return false;

        var chunk = Math.Min(remaining, free);
        StreamFormat.WriteFrame(packet, message, _sent, chunk, ref filled);
        _bytes -= chunk;
        _sent = chunk == remaining ? 0 : _sent + chunk;
        return chunk == remaining;
    }
}
