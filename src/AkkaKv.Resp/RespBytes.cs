using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.CompilerServices;

namespace AkkaKv.Resp;

/// <summary>The two things that most replies consist of, a hundred times over in one range: made without a call where short.</summary>
public static class RespBytes
{
    /// <summary>The type of a reply, a number, and the end of the line.</summary>
    public const int HeaderBytesMax = RespNumber.DigitsMax + 3;

    /// <summary>Of what <see cref="ShortBulk"/> takes.</summary>
    public const int ShortBytesMax = 127;

    /// <summary>Headers of small numbers, each in one word: room for the type in its first byte, and its length in the last.</summary>
    private static readonly ulong[] ShortHeaders = MakeShortHeaders();

    /// <summary>Writes a binary-safe string.</summary>
    /// <param name="room">Longer than the value by <see cref="HeaderBytesMax"/> or more, any of which may be written.</param>
    /// <returns>How long it is.</returns>
    public static int Bulk(Span<byte> room, ReadOnlySpan<byte> value)
    {
        if (value.Length <= ShortBytesMax)
            return ShortBulk(room, value);

        var at = LongHeader(room, (byte)'$', value.Length);
        value.CopyTo(room[at..]);
        return EndLine(room, at + value.Length);
    }

    /// <summary>The same for up to <see cref="ShortBytesMax"/>. It calls nothing, so a loop around it keeps all in registers.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int ShortBulk(Span<byte> room, ReadOnlySpan<byte> value)
    {
        var at = ShortHeader(room, (byte)'$', value.Length);
        var body = room.Slice(at, value.Length);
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
        return EndLine(room, at + value.Length);
    }

    /// <param name="room">Of <see cref="HeaderBytesMax"/> or more, any of which may be written.</param>
    /// <returns>How long it is.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static int Header(Span<byte> room, byte type, long number) =>
        (ulong)number <= ShortBytesMax ? ShortHeader(room, type, (int)number) : LongHeader(room, type, number);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int ShortHeader(Span<byte> room, byte type, int number)
    {
        var header = ShortHeaders[number];
        BinaryPrimitives.WriteUInt64LittleEndian(room, header | type);
        return (int)(header >> 56);
    }

    private static int LongHeader(Span<byte> room, byte type, long number)
    {
        room[0] = type;
        Utf8Formatter.TryFormat(number, room[1..], out var digits);
        return EndLine(room, digits + 1);
    }

    /// <summary>Copies of a constant length are a few instructions; the two of them may overlap.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void CopyEnds(ReadOnlySpan<byte> value, Span<byte> body, int bytes)
    {
        value[..bytes].CopyTo(body);
        value.Slice(value.Length - bytes, bytes).CopyTo(body.Slice(value.Length - bytes, bytes));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int EndLine(Span<byte> room, int at)
    {
        "\r\n"u8.CopyTo(room.Slice(at, 2));
        return at + 2;
    }

    private static ulong[] MakeShortHeaders()
    {
        var headers = new ulong[ShortBytesMax + 1];
        for (var number = 0; number < headers.Length; number++)
        {
            var header = new byte[sizeof(ulong)];
            header[^1] = (byte)LongHeader(header, 0, number);
            headers[number] = BinaryPrimitives.ReadUInt64LittleEndian(header);
        }

        return headers;
    }
}
