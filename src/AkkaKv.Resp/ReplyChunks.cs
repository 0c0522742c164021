using System.Buffers;

namespace AkkaKv.Resp;

/// <summary>
/// What a <see cref="ReplyWriter"/> has written before its present buffer: full buffers, and long values that stay where they lie. So a
/// long reply needs no long array, which would be costly to get, to fill again and again while it grows, and to give back.
/// </summary>
internal sealed class ReplyChunks
{
    private readonly List<Chunk> _chunks = [];
    private readonly List<byte[]> _buffers = [];

    /// <summary>The piece that was asked for last: pieces are sent one after another.</summary>
    private int _cursor;

    /// <summary>Bytes of all of them.</summary>
    public int Length => _chunks.Count == 0 ? 0 : _chunks[^1].End;

    public void Add(ReadOnlyMemory<byte> bytes, bool isBorrowed = false)
    {
        if (!bytes.IsEmpty)
            _chunks.Add(new Chunk(checked(Length + bytes.Length), bytes, isBorrowed));
    }

    /// <summary>All of them for good: what lies in a buffer is copied, what was lent is not.</summary>
    public ReadOnlyMemory<byte>[] Detach() => [.. _chunks.Select(static chunk => chunk.IsBorrowed ? chunk.Bytes : chunk.Bytes.ToArray())];

    /// <summary>Takes a buffer that nothing more is written to, and gives it back when all is forgotten.</summary>
    public void TakeOwnership(byte[] buffer) => _buffers.Add(buffer);

    /// <summary>The rest of the piece that has an offset.</summary>
    public ReadOnlyMemory<byte> From(int offset)
    {
        if (_cursor >= _chunks.Count || offset < _chunks[_cursor].Start)
            _cursor = 0;
        while (offset >= _chunks[_cursor].End)
            _cursor++;
        return _chunks[_cursor].Bytes[(offset - _chunks[_cursor].Start)..];
    }

    /// <summary>Forgets what is behind an offset.</summary>
    public void Truncate(int length)
    {
        while (_chunks.Count > 0 && _chunks[^1].Start >= length)
            _chunks.RemoveAt(_chunks.Count - 1);
        if (Length > length)
            _chunks[^1] = _chunks[^1] with { End = length, Bytes = _chunks[^1].Bytes[..(length - _chunks[^1].Start)] };
    }

    public void Clear()
    {
        foreach (var buffer in _buffers)
            ArrayPool<byte>.Shared.Return(buffer);
        _buffers.Clear();
        _chunks.Clear();
        _cursor = 0;
    }

    /// <param name="End">Bytes up to its end.</param>
    /// <param name="Bytes">What it is.</param>
    /// <param name="IsBorrowed">It never changes, and lies in no buffer of the writer.</param>
    private readonly record struct Chunk(int End, ReadOnlyMemory<byte> Bytes, bool IsBorrowed)
    {
        public int Start => End - Bytes.Length;
    }
}
