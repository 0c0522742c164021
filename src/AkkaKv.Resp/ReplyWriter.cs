using System.Runtime.CompilerServices;
using System.Text;

namespace AkkaKv.Resp;

/// <summary>
/// Writes replies into pooled buffers, in RESP2 or RESP3. Types that RESP2 lacks use the closest equivalent: a map becomes a flat array, a
/// double or verbatim string becomes a bulk string, and a push becomes an array. Not thread-safe.
/// </summary>
internal sealed class ReplyWriter(int initialBytes = 4096) : IDisposable
{
    private const int RetainedBytesMax = 64 * 1024;

    /// <summary>The size at which a buffer stops growing when <see cref="IsChunked"/> is set.</summary>
    private const int ChunkBytes = 256 * 1024;

    private static readonly byte[] Zeroes = new byte[ChunkBytes];

    private byte[] _buffer = ScratchPool.Rent<byte>(initialBytes);

    /// <summary>The output that precedes the current buffer. Null until the first chunk is completed.</summary>
    private ReplyChunks? _chunks;

    /// <summary>The number of bytes in completed chunks.</summary>
    private int _chunkedBytes;

    /// <summary>The offset in the buffer at which the current chunk starts. Earlier bytes belong to completed chunks.</summary>
    private int _start;

    /// <summary>The offset in the buffer of the next byte to write.</summary>
    private int _end;

    /// <summary>True after <c>HELLO 3</c>.</summary>
    public bool IsResp3 { get; set; }

    /// <summary>
    /// True if the output will be read by <see cref="ReplyTranscoder"/>. Null arrays, pair lists and tables then use their own encodings,
    /// because RESP3 does not distinguish them from null values, arrays and maps, but RESP2 does.
    /// </summary>
    public bool IsTranscoded { get; init; }

    /// <summary>
    /// True if large output may be split into chunks, which are read with <see cref="From"/>. Otherwise the output is contiguous.
    /// </summary>
    public bool IsChunked { get; init; }

    /// <summary>
    /// The length beyond which the owner of a chunked writer discards the output. A long value that would pass it is not copied: zeroes
    /// stand in for it.
    /// </summary>
    public long LengthMax { get; set; } = long.MaxValue;

    public bool IsTooLong => Length > LengthMax;

    /// <summary>Bytes written since <see cref="Clear"/>.</summary>
    public int Length => _chunkedBytes + _end - _start;

    /// <summary>The memory that the writer keeps alive, including values that it has borrowed.</summary>
    public long MemoryBytes => (long)_chunkedBytes + _buffer.Length;

    /// <summary>The output since <see cref="Clear"/>, or its first chunk if there are several. Valid until the next write.</summary>
    public ReadOnlyMemory<byte> Written => From(0);

    /// <summary>
    /// Returns the output from <paramref name="offset"/> to the end of the chunk that contains it. Valid until the next write.
    /// </summary>
    public ReadOnlyMemory<byte> From(int offset) =>
        offset < _chunkedBytes ? _chunks!.From(offset) : _buffer.AsMemory(_start, _end - _start)[(offset - _chunkedBytes)..];

    /// <summary>
    /// Returns the output since <see cref="Clear"/> as chunks that outlive the writer's buffers. Borrowed bytes are not copied.
    /// </summary>
    public ReadOnlyMemory<byte>[] DetachChunks() => EndChunk().Detach();

    /// <summary>Discards the output, and returns an unusually large buffer to the pool.</summary>
    public void Clear()
    {
        ClearChunks();
        if (_buffer.Length <= RetainedBytesMax)
            return;

        ScratchPool.Return(_buffer);
        _buffer = ScratchPool.Rent<byte>(initialBytes);
    }

    /// <summary>
    /// Discards the output after the first <paramref name="length"/> bytes, so that a partial reply can be replaced or dropped.
    /// </summary>
    public void Truncate(int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, Length);
        _end = _start + Math.Max(0, length - _chunkedBytes);
        if (length >= _chunkedBytes)
            return;
        _chunks!.Truncate(length);
        _chunkedBytes = length;
    }

    /// <summary>Writes <c>+OK</c>.</summary>
    public void Ok() => Raw("+OK\r\n"u8);

    /// <summary>Writes a simple string, which must not contain CR or LF.</summary>
    public void SimpleString(ReadOnlySpan<byte> text) => Line((byte)'+', text);

    /// <summary>
    /// Writes an error; <paramref name="text"/> includes the prefix. CR and LF are replaced with spaces, because they would split the
    /// reply.
    /// </summary>
    public void Error(string text)
    {
        var span = Reserve(Encoding.UTF8.GetByteCount(text) + 3);
        span[0] = (byte)'-';
        var body = span[1..];
        var length = Encoding.UTF8.GetBytes(text, body);
        body[..length].Replace((byte)'\r', (byte)' ');
        body[..length].Replace((byte)'\n', (byte)' ');
        "\r\n"u8.CopyTo(body[length..]);
        _end += length + 3;
    }

    public void Integer(long value) => Header((byte)':', value);

    /// <summary>Writes a bulk string.</summary>
    public void Bulk(ReadOnlySpan<byte> value)
    {
        if (value.Length > ChunkBytes)
        {
            Header((byte)'$', value.Length);
            Raw(value);
            Raw("\r\n"u8);
            return;
        }

        Advance(RespBytes.WriteBulk(Reserve(RespBytes.HeaderBytesMax + value.Length), value));
    }

    /// <summary>
    /// Writes an immutable value as a bulk string. When <see cref="IsChunked"/> is set, the value is borrowed instead of copied.
    /// </summary>
    public void Bulk(ReadOnlyMemory<byte> value)
    {
        Header((byte)'$', value.Length);
        RawBorrowed(value);
        Raw("\r\n"u8);
    }

    /// <summary>Writes a bulk string in UTF-8.</summary>
    public void Bulk(string text)
    {
        var bytes = Encoding.UTF8.GetByteCount(text);
        Header((byte)'$', bytes);
        var destination = Reserve(bytes); // Reserve may change _end, so call it first.
        _end += Encoding.UTF8.GetBytes(text, destination);
        Raw("\r\n"u8);
    }

    /// <summary>Writes a null value: <c>_</c> in RESP3, the null bulk string in RESP2.</summary>
    public void Null() => Raw(IsResp3 ? "_\r\n"u8 : "$-1\r\n"u8);

    /// <summary>Writes a null array: <c>_</c> in RESP3, <c>*-1</c> in RESP2.</summary>
    public void NullArray() => Raw(IsResp3 && !IsTranscoded ? "_\r\n"u8 : "*-1\r\n"u8);

    /// <summary>Writes an array header; <paramref name="count"/> elements must follow.</summary>
    public void Array(int count) => Header((byte)'*', count);

    /// <summary>Writes an array of strings, as HELP subcommands do.</summary>
    public void Lines(params ReadOnlySpan<string> lines)
    {
        Array(lines.Length);
        foreach (var line in lines)
            Bulk(line);
    }

    /// <summary>Writes a map header; <paramref name="pairs"/> key-value pairs must follow.</summary>
    public void Map(int pairs)
    {
        if (IsResp3)
            Header((byte)'%', pairs);
        else
            Header((byte)'*', 2L * pairs);
    }

    /// <summary>Writes one pair of a <see cref="Map"/>.</summary>
    public void Field(string name, string value)
    {
        Bulk(name);
        Bulk(value);
    }

    /// <inheritdoc cref="Field(string, string)"/>
    public void Field(string name, long value)
    {
        Bulk(name);
        Integer(value);
    }

    /// <summary>
    /// Writes the header of a list of pairs that is not a map, because order matters or keys may repeat. RESP3 uses two-element arrays and
    /// RESP2 one flat array. Call <see cref="Pair"/> before each pair.
    /// </summary>
    public void Pairs(int pairs)
    {
        if (IsTranscoded)
            Header((byte)'&', pairs);
        else
            Array(IsResp3 ? pairs : checked(2 * pairs));
    }

    /// <summary>Starts one pair of a <see cref="Pairs"/> list; two elements must follow.</summary>
    public void Pair()
    {
        if (IsResp3 && !IsTranscoded)
            Array(2);
    }

    /// <summary>
    /// Writes the header of a map that RESP2 encodes as an array of two-element arrays, such as the reply of XREAD. Call <see cref="Row"/>
    /// before each pair.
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

    /// <summary>Starts one pair of a <see cref="Table"/>; two elements must follow.</summary>
    public void Row()
    {
        if (!IsResp3)
            Array(2);
    }

    /// <summary>
    /// Starts a reply whose structure differs between RESP2 and RESP3. The caller writes one reply for each returned value, which is true
    /// for RESP3. A transcoded reply holds both, because its client's protocol is not known yet.
    /// </summary>
    public ReadOnlySpan<bool> PerProtocol()
    {
        ReadOnlySpan<bool> both = [false, true];
        if (!IsTranscoded)
            return both.Slice(IsResp3 ? 1 : 0, 1);
        Header((byte)'?', both.Length);
        return both;
    }

    /// <summary>Writes a set header; <paramref name="count"/> elements must follow.</summary>
    public void Set(int count) => Header(IsResp3 ? (byte)'~' : (byte)'*', count);

    /// <summary>Writes the header of an out-of-band push message; <paramref name="count"/> elements must follow.</summary>
    public void Push(int count) => Header(IsResp3 ? (byte)'>' : (byte)'*', count);

    /// <summary>Writes the header of the attributes for the next reply. RESP3 only.</summary>
    public void Attributes(int pairs) => Header((byte)'|', pairs);

    /// <summary>Writes a boolean: <c>#t</c> or <c>#f</c> in RESP3, 1 or 0 in RESP2.</summary>
    public void Boolean(bool value)
    {
        if (IsResp3)
            Raw(value ? "#t\r\n"u8 : "#f\r\n"u8);
        else
            Integer(value ? 1 : 0);
    }

    /// <summary>Writes a double, formatted by <see cref="RespDouble"/>.</summary>
    public void Double(double value)
    {
        Span<byte> digits = stackalloc byte[RespDouble.CharsMax];
        Double(digits[..RespDouble.Format(value, digits)]);
    }

    /// <summary>Writes a double that the caller has already formatted.</summary>
    public void Double(ReadOnlySpan<byte> digits)
    {
        if (IsResp3)
            Line((byte)',', digits);
        else
            Bulk(digits);
    }

    /// <summary>Writes an arbitrary-precision integer, given as decimal digits.</summary>
    public void BigNumber(ReadOnlySpan<byte> digits)
    {
        if (IsResp3)
            Line((byte)'(', digits);
        else
            Bulk(digits);
    }

    /// <summary>Writes human-readable text: a verbatim string in RESP3, a bulk string in RESP2.</summary>
    public void Verbatim(string text) => Verbatim([Encoding.UTF8.GetBytes(text)]);

    /// <summary>Writes one human-readable text that is given in parts, in UTF-8.</summary>
    public void Verbatim(IReadOnlyCollection<byte[]> parts)
    {
        var prefix = IsResp3 ? "txt:"u8 : default;
        Header(IsResp3 ? (byte)'=' : (byte)'$', prefix.Length + parts.Sum(static part => (long)part.Length));
        Raw(prefix);
        foreach (var part in parts)
            Raw(part);
        Raw("\r\n"u8);
    }

    /// <summary>Copies bytes that are already encoded as RESP.</summary>
    public void Raw(ReadOnlySpan<byte> bytes)
    {
        for (; IsChunked && bytes.Length > ChunkBytes && (long)Length + bytes.Length > LengthMax; bytes = bytes[ChunkBytes..])
            RawBorrowed(Zeroes);
        for (; IsChunked && bytes.Length > ChunkBytes; bytes = bytes[ChunkBytes..])
        {
            bytes[..ChunkBytes].CopyTo(Reserve(ChunkBytes));
            _end += ChunkBytes;
        }

        bytes.CopyTo(Reserve(bytes.Length));
        _end += bytes.Length;
    }

    /// <summary>Like <see cref="Raw"/>, for a short part of a long value. Beyond <see cref="LengthMax"/> it takes no memory.</summary>
    public void RawUnlessTooLong(ReadOnlySpan<byte> part)
    {
        if (IsChunked && IsTooLong)
            RawBorrowed(Zeroes.AsMemory(0, part.Length));
        else
            Raw(part);
    }

    /// <summary>
    /// Appends immutable bytes that are already encoded. When <see cref="IsChunked"/> is set, they are borrowed instead of copied.
    /// </summary>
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

    /// <summary>
    /// Returns a span of at least <paramref name="bytes"/> bytes to fill with <see cref="RespBytes"/>. Valid until the next write.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Reserve(int bytes)
    {
        if (_buffer.Length - _end < bytes)
            Grow(bytes);
        return _buffer.AsSpan(_end);
    }

    /// <summary>Commits <paramref name="bytes"/> bytes that the caller wrote to the span from <see cref="Reserve"/>.</summary>
    public void Advance(int bytes) => _end += bytes;

    /// <inheritdoc/>
    public void Dispose()
    {
        ClearChunks();
        ScratchPool.Return(_buffer);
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

    private void Grow(int bytes)
    {
        if (IsChunked && (_start > 0 || _buffer.Length >= ChunkBytes))
        {
            EndChunk().TakeOwnership(_buffer);
            _buffer = ScratchPool.Rent<byte>(Math.Max(bytes, ChunkBytes));
            _start = _end = 0;
            return;
        }

        var capacity = Math.Max((long)_end + bytes, Math.Min(2L * _buffer.Length, System.Array.MaxLength));
        var larger = ScratchPool.Rent<byte>(checked((int)capacity));
        _buffer.AsSpan(0, _end).CopyTo(larger);
        ScratchPool.Return(_buffer);
        _buffer = larger;
    }

    /// <summary>Completes the current chunk. The rest of the buffer stays available for writing.</summary>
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
