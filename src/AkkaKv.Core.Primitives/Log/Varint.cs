using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace AkkaKv.Core;

/// <summary>
/// Variable-length integers (LEB128): seven bits per byte, lowest first, with the high bit set if more follow. Signed numbers are
/// zigzag-encoded. Only the shortest form is accepted, so equal numbers have equal bytes.
/// </summary>
internal static class Varint
{
    public const int BytesMax = 10;

    public static ulong Fold(long value) => (ulong)((value << 1) ^ (value >> 63));

    public static long Unfold(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    /// <summary>Returns the encoded length of a number.</summary>
    public static int LengthOf(ulong value) => value < 0x80 ? 1 : (BitOperations.Log2(value) / 7) + 1;

    /// <summary>
    /// Writes a number to <paramref name="target"/>, which must have <see cref="LengthOf"/> bytes, and returns its length.
    /// </summary>
    public static int Write(Span<byte> target, ulong value)
    {
        var length = 0;
        while (value >= 0x80)
        {
            target[length++] = (byte)(value | 0x80);
            value >>= 7;
        }

        target[length++] = (byte)value;
        return length;
    }

    public static void WriteVarint(this IBufferWriter<byte> output, long value) =>
        output.Advance(Write(output.GetSpan(BytesMax), (ulong)value));

    /// <summary>Writes a length and that many bytes.</summary>
    public static void WriteCounted(this IBufferWriter<byte> output, ReadOnlySpan<byte> bytes)
    {
        output.WriteVarint(bytes.Length);
        output.Write(bytes);
    }

    /// <summary>
    /// Takes a number from the front of <paramref name="source"/>. At malformed bytes, it consumes nothing and returns false.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(scoped ref ReadOnlySpan<byte> source, out ulong value)
    {
        if (source is not [< 0x80 and var only, ..]) return TryReadLong(ref source, out value);
        value = only;
        source = source[1..];
        return true;
    }

    /// <summary>Takes a length and that many bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadBytes(scoped ref ReadOnlySpan<byte> source, out ReadOnlySpan<byte> bytes)
    {
        var rest = source;
        if (!TryRead(ref rest, out var length) || length > (ulong)rest.Length)
        {
            bytes = default;
            return false;
        }

        bytes = rest[..(int)length];
        source = rest[(int)length..];
        return true;
    }

    private static bool TryReadLong(scoped ref ReadOnlySpan<byte> source, out ulong value)
    {
        value = 0;
        for (var i = 0; i < source.Length && i < BytesMax; i++)
        {
            var next = source[i];
            value |= (ulong)(next & 0x7F) << (7 * i);
            if (next >= 0x80) continue;
            if (next == 0 && i > 0) return false; // Not the shortest form.
            if (i == BytesMax - 1 && next > 1) return false; // More than 64 bits.
            source = source[(i + 1)..];
            return true;
        }

        return false;
    }
}
