using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace AkkaKv.Resp;

/// <summary>
/// Writes replies into pooled buffers, in RESP2 or RESP3. What RESP2 cannot say is said with its nearest word: a map is a
/// flat array, a double or verbatim text a bulk string, a push an array. Not safe for several threads at once.
/// </summary>
public sealed class ReplyWriter(int initialBytes = 4096) : IDisposable
{
    private const int RetainedBytesMax = 64 * 1024;

    /// <summary>Buffers do not grow beyond this when a reply may be in pieces.</summary>
    private const int ChunkBytes = 256 * 1024;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(initialBytes);

    /// <summary>What was written before the present buffer's part; null until something was.</summary>
    private ReplyChunks? _chunks;

    /// <summary>Bytes of that.</summary>
    private int _chunkedBytes;

    /// <summary>Where in the buffer its part begins: what is in front belongs to a piece.</summary>
    private int _start;

    /// <summary>Where in the buffer the next byte goes.</summary>
    private int _end;

    /// <summary>True after <c>HELLO 3</c>.</summary>
    public bool IsResp3 { get; set; }

    /// <summary>
    /// <see cref="ReplyTranscoder"/> will read what is written. It has to tell a missing array from a missing value, for which RESP3 has
    /// one word and RESP2 two, pairs from other arrays, and tables from other maps, which differ in RESP2 alone: each has its own form.
    /// </summary>
    public bool IsTranscoded { get; init; }

    /// <summary>What is long may be in pieces, each of which <see cref="From"/> gives. Otherwise all is in one.</summary>
    public bool IsChunked { get; init; }

    /// <summary>Bytes written since <see cref="Clear"/>.</summary>
    public int Length => _chunkedBytes + _end - _start;

    /// <summary>What was written since <see cref="Clear"/>, if it is in one piece; valid until the next write.</summary>
    public ReadOnlyMemory<byte> Written => From(0);

    /// <summary>What was written from an offset on, or the first piece of that; valid until the next write.</summary>
    public ReadOnlyMemory<byte> From(int offset) =>
        offset < _chunkedBytes ? _chunks!.From(offset) : _buffer.AsMemory(_start, _end - _start)[(offset - _chunkedBytes)..];

    /// <summary>What was written since <see cref="Clear"/>, in pieces that stay as they are. What was lent is not copied.</summary>
    public ReadOnlyMemory<byte>[] DetachChunks() => EndChunk().Detach();

    /// <summary>Forgets everything that was written, and gives back the memory of an unusually large reply.</summary>
    public void Clear()
    {
        ClearChunks();
        if (_buffer.Length <= RetainedBytesMax)
            return;

        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = ArrayPool<byte>.Shared.Rent(initialBytes);
    }

    /// <summary>Takes back what was written after <paramref name="length"/>: a reply that is to be written anew, or not at all.</summary>
    public void Truncate(int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, Length);
        _end = _start + Math.Max(0, length - _chunkedBytes);
        if (length >= _chunkedBytes)
            return;
        _chunks!.Truncate(length);
        _chunkedBytes = length;
    }

    /// <summary><c>+OK</c>.</summary>
    public void Ok() => Raw("+OK\r\n"u8);

    /// <summary>A short text without line ends.</summary>
    public void SimpleString(ReadOnlySpan<byte> text) => Line((byte)'+', text);

    /// <summary>An error: its prefix and words. Line ends, which would break the reply in two, become blanks.</summary>
    public void Error(string text)
    {
        var bytesMax = Encoding.UTF8.GetMaxByteCount(text.Length);
        var span = Reserve(bytesMax + 3);
        span[0] = (byte)'-';
        var body = span[1..];
        var length = Encoding.UTF8.GetBytes(text, body);
        body[..length].Replace((byte)'\r', (byte)' ');
        body[..length].Replace((byte)'\n', (byte)' ');
        "\r\n"u8.CopyTo(body[length..]);
        _end += length + 3;
    }

    /// <summary>A signed integer.</summary>
    public void Integer(long value) => Header((byte)':', value);

    /// <summary>A binary-safe string.</summary>
    public void Bulk(ReadOnlySpan<byte> value)
    {
        if (value.Length > ChunkBytes)
        {
            Blob((byte)'$', default, value);
            return;
        }

        Advance(RespBytes.WriteBulk(Reserve(RespBytes.HeaderBytesMax + value.Length), value));
    }

    /// <summary>The same of a value that never changes: where replies may be in pieces it is not copied.</summary>
    public void Bulk(ReadOnlyMemory<byte> value)
    {
        Header((byte)'$', value.Length);
        RawBorrowed(value);
        Raw("\r\n"u8);
    }

    /// <summary>A text as a bulk string in UTF-8.</summary>
    public void Bulk(string text)
    {
        var bytes = Encoding.UTF8.GetByteCount(text);
        Header((byte)'$', bytes);
        var destination = Reserve(bytes); // Which may move the end.
        _end += Encoding.UTF8.GetBytes(text, destination);
        Raw("\r\n"u8);
    }

    /// <summary>No value: <c>_</c> in RESP3, the nil bulk string in RESP2.</summary>
    public void Null() => Raw(IsResp3 ? "_\r\n"u8 : "$-1\r\n"u8);

    /// <summary>No array: <c>_</c> in RESP3, the nil array in RESP2.</summary>
    public void NullArray() => Raw(IsResp3 && !IsTranscoded ? "_\r\n"u8 : "*-1\r\n"u8);

    /// <summary>The head of an array; <paramref name="count"/> replies follow.</summary>
    public void Array(int count) => Header((byte)'*', count);

    /// <summary>An array of texts, as HELP answers.</summary>
    public void Lines(params ReadOnlySpan<string> lines)
    {
        Array(lines.Length);
        foreach (var line in lines)
            Bulk(line);
    }

    /// <summary>The head of a map; <paramref name="pairs"/> pairs of a key and a value follow.</summary>
    public void Map(int pairs)
    {
        if (IsResp3)
            Header((byte)'%', pairs);
        else
            Header((byte)'*', 2L * pairs);
    }

    /// <summary>
    /// The head of pairs that are no map, since they have an order or may come twice: arrays of two in RESP3, one flat array in RESP2. In
    /// front of each comes <see cref="Pair"/>.
    /// </summary>
    public void Pairs(int pairs)
    {
        if (IsTranscoded)
            Header((byte)'&', pairs);
        else
            Array(IsResp3 ? pairs : checked(2 * pairs));
    }

    /// <summary>The head of one of <see cref="Pairs"/>; two replies follow.</summary>
    public void Pair()
    {
        if (IsResp3 && !IsTranscoded)
            Array(2);
    }

    /// <summary>
    /// The head of a map that is no flat array in RESP2 but one of arrays of two: what XREAD found in each stream. In front of each pair
    /// comes <see cref="Row"/>.
    /// </summary>
    public void Table(int rows)
    {
        if (IsTranscoded)
            Header((byte)'@', rows);
        else if (IsResp3)
            Map(rows);
        else
            Array(rows);
    }

    /// <summary>The head of a pair in a <see cref="Table"/>; two replies follow.</summary>
    public void Row()
    {
        if (!IsResp3)
            Array(2);
    }

    /// <summary>The head of a set; <paramref name="count"/> replies follow.</summary>
    public void Set(int count) => Header(IsResp3 ? (byte)'~' : (byte)'*', count);

    /// <summary>The head of a push, which answers no request; <paramref name="count"/> replies follow.</summary>
    public void Push(int count) => Header(IsResp3 ? (byte)'>' : (byte)'*', count);

    /// <summary>The head of attributes of the reply that comes behind them; RESP3 alone has them.</summary>
    public void Attributes(int pairs) => Header((byte)'|', pairs);

    /// <summary>A truth: <c>#t</c> in RESP3, 1 or 0 in RESP2.</summary>
    public void Boolean(bool value)
    {
        if (IsResp3)
            Raw(value ? "#t\r\n"u8 : "#f\r\n"u8);
        else
            Integer(value ? 1 : 0);
    }

    /// <summary>A floating point number, see <see cref="RespDouble"/>.</summary>
    public void Double(double value)
    {
        Span<byte> digits = stackalloc byte[RespDouble.CharsMax];
        Double(digits[..RespDouble.Format(value, digits)]);
    }

    /// <summary>The same as a text that somebody else made.</summary>
    public void Double(ReadOnlySpan<byte> digits)
    {
        if (IsResp3)
            Line((byte)',', digits);
        else
            Bulk(digits);
    }

    /// <summary>A number of any length, in decimal digits.</summary>
    public void BigNumber(ReadOnlySpan<byte> digits)
    {
        if (IsResp3)
            Line((byte)'(', digits);
        else
            Bulk(digits);
    }

    /// <summary>A text for people, marked as such in RESP3.</summary>
    public void Verbatim(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        if (IsResp3)
            Blob((byte)'=', "txt:"u8, bytes);
        else
            Bulk(bytes);
    }

    /// <summary>Bytes that are a reply already, or a part of one.</summary>
    public void Raw(ReadOnlySpan<byte> bytes)
    {
        for (; IsChunked && bytes.Length > ChunkBytes; bytes = bytes[ChunkBytes..])
        {
            bytes[..ChunkBytes].CopyTo(Reserve(ChunkBytes));
            _end += ChunkBytes;
        }

        bytes.CopyTo(Reserve(bytes.Length));
        _end += bytes.Length;
    }

    /// <summary>The same of bytes that never change: where replies may be in pieces they are not copied.</summary>
    public void RawBorrowed(ReadOnlyMemory<byte> bytes)
    {
        if (!IsChunked)
        {
            Raw(bytes.Span);
            return;
        }

        EndChunk().Add(bytes, isBorrowed: true);
        _chunkedBytes += bytes.Length;
    }

    /// <summary>Room for so many bytes or more, for who writes by <see cref="RespBytes"/>; valid until the next write.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Reserve(int bytes)
    {
        if (_buffer.Length - _end < bytes)
            Grow(bytes);
        return _buffer.AsSpan(_end);
    }

    /// <summary>So many bytes were written at the beginning of what <see cref="Reserve"/> gave.</summary>
    public void Advance(int bytes) => _end += bytes;

    /// <inheritdoc/>
    public void Dispose()
    {
        ClearChunks();
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    private void Header(byte type, long number) => Advance(RespBytes.WriteHeader(Reserve(RespBytes.HeaderBytesMax), type, number));

    private void Line(byte type, ReadOnlySpan<byte> text)
    {
        var span = Reserve(text.Length + 3);
        span[0] = type;
        text.CopyTo(span[1..]);
        "\r\n"u8.CopyTo(span[(text.Length + 1)..]);
        _end += text.Length + 3;
    }

    private void Blob(byte type, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> value)
    {
        Header(type, prefix.Length + value.Length);
        Raw(prefix);
        Raw(value);
        Raw("\r\n"u8);
    }

    private void Grow(int bytes)
    {
        if (IsChunked && (_start > 0 || _buffer.Length >= ChunkBytes))
        {
            EndChunk().TakeOwnership(_buffer);
            _buffer = ArrayPool<byte>.Shared.Rent(Math.Max(bytes, ChunkBytes));
            _start = _end = 0;
            return;
        }

        var capacity = Math.Max((long)_end + bytes, Math.Min(2L * _buffer.Length, System.Array.MaxLength));
        var larger = ArrayPool<byte>.Shared.Rent(checked((int)capacity));
        _buffer.AsSpan(0, _end).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = larger;
    }

    /// <summary>What is in the buffer becomes a piece; the rest of the buffer is still free.</summary>
    private ReplyChunks EndChunk()
    {
        _chunks ??= new ReplyChunks();
        _chunks.Add(_buffer.AsMemory(_start, _end - _start));
        _chunkedBytes += _end - _start;
        _start = _end;
        return _chunks;
    }

    private void ClearChunks()
    {
        _chunks?.Clear();
        _chunkedBytes = _start = _end = 0;
    }
}
