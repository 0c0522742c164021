using System.Buffers.Binary;

namespace AkkaKv.Core.Operations.Keys;

/// <summary>
/// A length in Redis's files: 00 and six bits, 01 and 14 bits, or a byte of its own in front of four or eight. What begins with 11 is none,
/// but says how a string is written (<see cref="DumpedString"/>).
/// </summary>
internal static class DumpedLength
{
    public const int BytesMax = 1 + sizeof(ulong);

    private const byte Long = 0x80;
    private const byte VeryLong = 0x81;

    /// <summary>Returns how many bytes a length takes that begins with this byte; null if none does.</summary>
    public static int? SizeOf(byte head) => head < 0x40 ? 1 : head < Long ? 2 : head == Long ? 5 : head == VeryLong ? 9 : null;

    public static bool TryRead(scoped ref ReadOnlySpan<byte> source, out ulong length)
    {
        length = 0;
        if (source.IsEmpty) return false;
        var head = source[0];
        if (SizeOf(head) is not { } bytes || source.Length < bytes) return false;
        length = bytes switch
        {
            1 => head,
            2 => (ulong)(((head & 0x3F) << 8) | source[1]),
            5 => BinaryPrimitives.ReadUInt32BigEndian(source[1..]),
            _ => BinaryPrimitives.ReadUInt64BigEndian(source[1..]),
        };
        source = source[bytes..];
        return true;
    }

    /// <summary>Writes it as short as can be, and returns how many bytes that took.</summary>
    public static int Write(Span<byte> target, ulong length)
    {
        if (length < 1 << 6)
        {
            target[0] = (byte)length;
            return 1;
        }

        if (length < 1 << 14)
        {
            BinaryPrimitives.WriteUInt16BigEndian(target, (ushort)(0x4000 | length));
            return 2;
        }

        target[0] = length <= uint.MaxValue ? Long : VeryLong;
        if (length <= uint.MaxValue) BinaryPrimitives.WriteUInt32BigEndian(target[1..], (uint)length);
        else BinaryPrimitives.WriteUInt64BigEndian(target[1..], length);
        return length <= uint.MaxValue ? 5 : 9;
    }
}
