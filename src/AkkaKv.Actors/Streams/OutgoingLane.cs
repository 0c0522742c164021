using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>A queue of large messages, which are sent in order and in chunks.</summary>
internal sealed class OutgoingLane
{
    private readonly Queue<QueuedMessage> _queue = new();
    private long _bytes;

    /// <summary>The bytes of the first message that have been sent.</summary>
    private int _sent;

    /// <summary>The queued bytes.</summary>
    public long Bytes => _bytes;

    /// <summary>Queues a message, or drops it if the lane is full.</summary>
    /// <param name="bytesMax">The queued bytes at which the lane is full.</param>
    public void Add(QueuedMessage message, long bytesMax)
    {
        if (_bytes >= bytesMax)
            return;
        _queue.Enqueue(message);
        _bytes += message.Bytes.Length;
    }

    /// <summary>Returns the queued bytes, without the entries that the server's own log still has in memory.</summary>
    /// <param name="applied">The last entry that the server has applied.</param>
    public long BytesBeside(LogIndex applied)
    {
        var bytes = 0L;
        foreach (var message in _queue)
            bytes += message.Source is Message.Replicate { Entries: [.., var last] } && applied < last.Index ? 0 : message.Bytes.Length;
        return bytes;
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
