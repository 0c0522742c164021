using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.CompilerServices;

namespace AkkaKv.Resp;

/// <summary>
/// Fast encoders for headers and bulk strings, which make up most of a large reply. The paths for short values are inlined.
/// </summary>
internal static class RespBytes
{
    /// <summary>The maximum length of a header: the type byte, a number and CRLF.</summary>
    public const int HeaderBytesMax = RespNumber.DigitsMax + 3;

    /// <summary>The maximum value length that <see cref="WriteShortBulk"/> accepts.</summary>
    public const int ShortBytesMax = 127;

    /// <summary>
    /// Precomputed headers for small numbers, 64 bits each. The first byte is left zero for the type; the last holds the header's length.
    /// </summary>
    private static readonly ulong[] ShortHeaders = MakeShortHeaders();

    /// <summary>Writes a bulk string.</summary>
    /// <param name="buffer">
    /// Must be at least <see cref="HeaderBytesMax"/> bytes longer than the value. Bytes after the result may be overwritten.
    /// </param>
    /// <returns>The encoded length.</returns>
    public static int WriteBulk(Span<byte> buffer, ReadOnlySpan<byte> value)
    {
        if (value.Length <= ShortBytesMax)
            return WriteShortBulk(buffer, value);

        var offset = WriteLongHeader(buffer, (byte)'$', value.Length);
        value.CopyTo(buffer[offset..]);
        return EndLine(buffer, offset + value.Length);
    }

    /// <summary>
    /// Writes a bulk string of up to <see cref="ShortBytesMax"/> bytes. Makes no calls, so a surrounding loop can keep its variables in
    /// registers.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int WriteShortBulk(Span<byte> buffer, ReadOnlySpan<byte> value)
    {
        var offset = WriteShortHeader(buffer, (byte)'$', value.Length);
        var body = buffer.Slice(offset, value.Length);
        if (value.Length >= 64)
            CopyEnds(value, body, 64);
        else if (value.Length >= 32)
            CopyEnds(value, body, 32);
        else if (value.Length >= 16)
            CopyEnds(value, body, 16);
        else if (value.Length >= 8)
            CopyEnds(value, body, 8);
        else if (value.Length >= 4)
            CopyEnds(value, body, 4);
        else if (value.Length >= 2)
            CopyEnds(value, body, 2);
        else if (value.Length == 1)
            body[0] = value[0];
        return EndLine(buffer, offset + value.Length);
    }

    /// <param name="buffer">Must have at least <see cref="HeaderBytesMax"/> bytes. Bytes after the result may be overwritten.</param>
    /// <returns>The encoded length.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static int WriteHeader(Span<byte> buffer, byte type, long number) =>
        (ulong)number <= ShortBytesMax ? WriteShortHeader(buffer, type, (int)number) : WriteLongHeader(buffer, type, number);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int WriteShortHeader(Span<byte> buffer, byte type, int number)
    {
        var header = ShortHeaders[number];
        BinaryPrimitives.WriteUInt64LittleEndian(buffer, header | type);
        return (int)(header >> 56);
    }

    private static int WriteLongHeader(Span<byte> buffer, byte type, long number)
    {
        buffer[0] = type;
        Utf8Formatter.TryFormat(number, buffer[1..], out var digits);
        return EndLine(buffer, digits + 1);
    }

    /// <summary>Copies a value as two blocks that may overlap. With a constant length, each copy compiles to a few instructions.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void CopyEnds(ReadOnlySpan<byte> value, Span<byte> body, int bytes)
    {
        value[..bytes].CopyTo(body);
        value.Slice(value.Length - bytes, bytes).CopyTo(body.Slice(value.Length - bytes, bytes));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int EndLine(Span<byte> buffer, int offset)
    {
        "\r\n"u8.CopyTo(buffer.Slice(offset, 2));
        return offset + 2;
    }

    private static ulong[] MakeShortHeaders()
    {
        var headers = new ulong[ShortBytesMax + 1];
        for (var number = 0; number < headers.Length; number++)
        {
            var header = new byte[sizeof(ulong)];
            header[^1] = (byte)WriteLongHeader(header, 0, number);
            headers[number] = BinaryPrimitives.ReadUInt64LittleEndian(header);
        }

        return headers;
    }
}
