namespace AkkaKv.Resp;

/// <summary>
/// The output that precedes a <see cref="ReplyWriter"/>'s current buffer: filled buffers, and large values that are borrowed instead of
/// copied. Chunking avoids one large array per large reply, which would be expensive to rent and to copy each time it grows.
/// </summary>
internal sealed class ReplyChunks
{
    private readonly List<Chunk> _chunks = [];

    /// <summary>The filled buffers, each with the offset in the output at which its use ends.</summary>
    private readonly List<(byte[] Array, int End)> _buffers = [];

    /// <summary>The index of the last chunk read. Chunks are sent in order, so the next search starts here.</summary>
    private int _cursor;

    /// <summary>The total length of all chunks in bytes.</summary>
    public int Length => _chunks.Count == 0 ? 0 : _chunks[^1].End;

    public void Add(ReadOnlyMemory<byte> bytes, bool isBorrowed = false)
    {
        if (!bytes.IsEmpty)
            _chunks.Add(new Chunk(checked(Length + bytes.Length), bytes, isBorrowed));
    }

    /// <summary>
    /// Returns chunks that stay valid after <see cref="Clear"/>. Chunks in pooled buffers are copied; borrowed chunks are not.
    /// </summary>
    public ReadOnlyMemory<byte>[] Detach() => [.. _chunks.Select(static chunk => chunk.IsBorrowed ? chunk.Bytes : chunk.Bytes.ToArray())];

    /// <summary>Takes ownership of a filled buffer. <see cref="Clear"/> returns it to the pool.</summary>
    public void TakeOwnership(byte[] buffer) => _buffers.Add((buffer, Length));

    /// <summary>Returns the bytes from <paramref name="offset"/> to the end of the chunk that contains it.</summary>
    public ReadOnlyMemory<byte> From(int offset)
    {
        if (_cursor >= _chunks.Count || offset < _chunks[_cursor].Start)
            _cursor = 0;
        while (offset >= _chunks[_cursor].End)
            _cursor++;
        return _chunks[_cursor].Bytes[(offset - _chunks[_cursor].Start)..];
    }

    /// <summary>Discards everything after the first <paramref name="length"/> bytes, and returns their buffers to the pool.</summary>
    public void Truncate(int length)
    {
        while (_chunks.Count > 0 && _chunks[^1].Start >= length)
            _chunks.RemoveAt(_chunks.Count - 1);
        if (Length > length)
            _chunks[^1] = _chunks[^1] with { End = length, Bytes = _chunks[^1].Bytes[..(length - _chunks[^1].Start)] };
        while (_buffers.Count > 0 && (_buffers.Count > 1 ? _buffers[^2].End : 0) >= length)
        {
            ScratchPool.Return(_buffers[^1].Array);
            _buffers.RemoveAt(_buffers.Count - 1);
        }

        if (_buffers.Count > 0 && _buffers[^1].End > length)
            _buffers[^1] = (_buffers[^1].Array, length);
    }

    public void Clear()
    {
        foreach (var (buffer, _) in _buffers)
            ScratchPool.Return(buffer);
        _buffers.Clear();
        _chunks.Clear();
        _cursor = 0;
    }

    /// <param name="End">The offset in the output at which the chunk ends.</param>
    /// <param name="Bytes">The content.</param>
    /// <param name="IsBorrowed">True if the bytes are immutable and are not in one of the writer's buffers.</param>
    private readonly record struct Chunk(int End, ReadOnlyMemory<byte> Bytes, bool IsBorrowed)
    {
        public int Start => End - Bytes.Length;
    }
}
