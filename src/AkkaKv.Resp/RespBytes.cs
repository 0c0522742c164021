using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.CompilerServices;

namespace AkkaKv.Resp;

/// <summary>The two things that most replies consist of, a hundred times over in one range: made without a call where short.</summary>
public static class RespBytes
{
    /// <summary>The type of a reply, a number, and the end of the line.</summary>
    public const int HeaderBytesMax = RespNumber.DigitsMax + 3;

    private const ulong LineEnd = '\r' | ('\n' << 8);

    /// <summary>Writes a binary-safe string.</summary>
    /// <param name="room">Longer than the value by <see cref="HeaderBytesMax"/> or more, any of which may be written.</param>
    /// <returns>How long it is.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Bulk(Span<byte> room, ReadOnlySpan<byte> value)
    {
        var at = Header(room, (byte)'$', value.Length);
        Copy(value, room[at..]);
        "\r\n"u8.CopyTo(room[(at + value.Length)..]);
        return at + value.Length + 2;
    }

    /// <param name="room">Of <see cref="HeaderBytesMax"/> or more, any of which may be written.</param>
    /// <returns>How long it is.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static int Header(Span<byte> room, byte type, long number)
    {
        if ((ulong)number >= 1000)
            return LongHeader(room, type, number);

        // It is put together in a register, from behind, and stored at once.
        var small = (uint)number;
        var (text, length) = ((LineEnd << 8) | ('0' + (small % 10)), 4);
        if (small >= 10)
            (text, length) = ((text << 8) | ('0' + (small / 10 % 10)), 5);
        if (small >= 100)
            (text, length) = ((text << 8) | ('0' + (small / 100)), 6);
        BinaryPrimitives.WriteUInt64LittleEndian(room, (text << 8) | type);
        return length;
    }

    /// <summary>Copies to another place. Copies of a constant length are a few instructions; the two of them may overlap.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Copy(ReadOnlySpan<byte> value, Span<byte> room)
    {
        switch (value.Length)
        {
            case < 4 or > 128: value.CopyTo(room); break;
            case <= 8: CopyEnds(value, room, 4); break;
            case <= 16: CopyEnds(value, room, 8); break;
            case <= 32: CopyEnds(value, room, 16); break;
            case <= 64: CopyEnds(value, room, 32); break;
            default: CopyEnds(value, room, 64); break;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void CopyEnds(ReadOnlySpan<byte> value, Span<byte> room, int bytes)
    {
        value[..bytes].CopyTo(room);
        value.Slice(value.Length - bytes, bytes).CopyTo(room[(value.Length - bytes)..]);
    }

    private static int LongHeader(Span<byte> room, byte type, long number)
    {
        room[0] = type;
        Utf8Formatter.TryFormat(number, room[1..], out var digits);
        "\r\n"u8.CopyTo(room[(digits + 1)..]);
        return digits + 3;
    }
}
