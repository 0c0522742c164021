using System.Runtime.Serialization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>
/// Reassembles the messages of one stream from frames. The bytes are untrusted, so memory is allocated only for bytes that have arrived,
/// never for an announced length.
/// </summary>
internal sealed class Inbox
{
    private readonly IncomingLane _data = new();
    private readonly IncomingLane _broadcasts = new();

    /// <summary>Reads the next frame.</summary>
    /// <param name="input">The received bytes.</param>
    /// <param name="used">The number of bytes consumed.</param>
    /// <param name="to">The local recipient of the message.</param>
    /// <param name="message">The message that this frame completes, or null. The caller releases its <see cref="PooledBuffer"/>.</param>
    /// <returns>False if the input does not hold a complete frame.</returns>
    /// <exception cref="SerializationException">The frame is invalid, and the rest of the stream cannot be read.</exception>
    public bool TryRead(ReadOnlySpan<byte> input, out int used, out Part to, out ReadOnlyMemory<byte>? message)
    {
        (used, to, message) = (0, default, null);
        if (input.Length < StreamFormat.HeaderBytes)
            return false;

        var frame = StreamFormat.ReadHeader(input);
        if (frame.Length > StreamFormat.ChunkBytesMax || frame.To is not (Part.Replica or Part.Leader or Part.Gateway))
            throw new SerializationException("Invalid frame header.");
        if (input.Length < StreamFormat.HeaderBytes + frame.Length)
            return false;

        used = StreamFormat.HeaderBytes + frame.Length;
        to = frame.To;
        var bytes = input[StreamFormat.HeaderBytes..used];
        if (frame is { IsContinuation: false, HasMore: false })
        {
            var whole = Allocate(to, bytes.Length);
            bytes.CopyTo(whole.Span);
            message = whole;
        }
        else
        {
            message = (to == Part.Gateway ? _broadcasts : _data).Append(frame, bytes);
        }

        return true;
    }

    /// <summary>Discards incomplete messages when the stream ends.</summary>
    public void Clear()
    {
        _data.Clear();
        _broadcasts.Clear();
    }

    /// <summary>Broadcasts are not pooled, because subscribers keep parts of them for any time.</summary>
    private static Memory<byte> Allocate(Part to, int length) =>
        to == Part.Gateway ? GC.AllocateUninitializedArray<byte>(length) : PooledBuffer.Rent(length);

    /// <summary>
    /// Reassembles one multi-frame message at a time. Chunks are collected in pooled blocks, because the garbage collector would move
    /// separately allocated arrays.
    /// </summary>
    private sealed class IncomingLane
    {
        private const int BlockBytes = 128 * 1024;

        private readonly List<byte[]> _blocks = [];
        private int _bytes;

        /// <returns>The complete message if this was its last chunk; otherwise null.</returns>
        public ReadOnlyMemory<byte>? Append(StreamFormat.Frame frame, ReadOnlySpan<byte> chunk)
        {
            if (frame.IsContinuation != _bytes > 0)
                throw new SerializationException("A chunk of a message is missing.");
            if (_bytes + chunk.Length > StreamFormat.MessageBytesMax)
                throw new SerializationException("A message exceeds the maximum size.");
            if (frame.HasMore && chunk.Length < StreamFormat.ChunkBytesMin)
                throw new SerializationException("A chunk of a message is too short.");

            while (!chunk.IsEmpty)
            {
                if (_bytes == _blocks.Count * BlockBytes)
                    _blocks.Add(BufferPool.Rent(BlockBytes));
                var free = _blocks[^1].AsSpan(_bytes % BlockBytes, BlockBytes - (_bytes % BlockBytes));
                var part = chunk[..Math.Min(chunk.Length, free.Length)];
                part.CopyTo(free);
                chunk = chunk[part.Length..];
                _bytes += part.Length;
            }

            if (frame.HasMore)
                return null;

            var message = Allocate(frame.To, _bytes);
            for (var filled = 0; filled < message.Length; filled += BlockBytes)
                _blocks[filled / BlockBytes].AsSpan(0, Math.Min(BlockBytes, message.Length - filled)).CopyTo(message.Span[filled..]);
            Clear();
            return message;
        }

        public void Clear()
        {
            foreach (var block in _blocks)
                BufferPool.Return(block);
            _blocks.Clear();
            _bytes = 0;
        }
    }
}
