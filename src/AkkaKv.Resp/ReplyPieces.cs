using System.Buffers;

namespace AkkaKv.Resp;

/// <summary>
/// What a <see cref="ReplyWriter"/> has written before its present buffer: full buffers, and long values that stay where they lie. So a
/// long reply needs no long array, which would be costly to get, to fill again and again while it grows, and to give back.
/// </summary>
internal sealed class ReplyPieces
{
    private readonly List<Piece> _pieces = [];
    private readonly List<byte[]> _buffers = [];

    /// <summary>The piece that was asked for last: pieces are sent one after another.</summary>
    private int _last;

    /// <summary>Bytes of all of them.</summary>
    public int Length => _pieces.Count == 0 ? 0 : _pieces[^1].End;

    public void Add(ReadOnlyMemory<byte> bytes, bool isLent = false)
    {
        if (!bytes.IsEmpty)
            _pieces.Add(new Piece(checked(Length + bytes.Length), bytes, isLent));
    }

    /// <summary>All of them for good: what lies in a buffer is copied, what was lent is not.</summary>
    public ReadOnlyMemory<byte>[] Keep() => [.. _pieces.Select(static piece => piece.IsLent ? piece.Bytes : piece.Bytes.ToArray())];

    /// <summary>Takes a buffer that nothing more is written to, and gives it back when all is forgotten.</summary>
    public void Own(byte[] buffer) => _buffers.Add(buffer);

    /// <summary>The rest of the piece that has an offset.</summary>
    public ReadOnlyMemory<byte> From(int offset)
    {
        if (_last >= _pieces.Count || offset < _pieces[_last].Start)
            _last = 0;
        while (offset >= _pieces[_last].End)
            _last++;
        return _pieces[_last].Bytes[(offset - _pieces[_last].Start)..];
    }

    /// <summary>Forgets what is behind an offset.</summary>
    public void Truncate(int length)
    {
        while (_pieces.Count > 0 && _pieces[^1].Start >= length)
            _pieces.RemoveAt(_pieces.Count - 1);
        if (Length > length)
            _pieces[^1] = _pieces[^1] with { End = length, Bytes = _pieces[^1].Bytes[..(length - _pieces[^1].Start)] };
    }

    public void Clear()
    {
        foreach (var buffer in _buffers)
            ArrayPool<byte>.Shared.Return(buffer);
        _buffers.Clear();
        _pieces.Clear();
        _last = 0;
    }

    /// <param name="End">Bytes up to its end.</param>
    /// <param name="Bytes">What it is.</param>
    /// <param name="IsLent">It never changes, and lies in no buffer of the writer.</param>
    private readonly record struct Piece(int End, ReadOnlyMemory<byte> Bytes, bool IsLent)
    {
        public int Start => End - Bytes.Length;
    }
}
