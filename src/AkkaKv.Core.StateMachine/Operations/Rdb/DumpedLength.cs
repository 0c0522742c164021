using System.Buffers.Binary;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>
/// The RDB length encoding: <c>00</c> and 6 bits, <c>01</c> and 14 bits, or a marker byte followed by 4 or 8 bytes. The prefix <c>11</c>
/// marks a specially encoded string instead (<see cref="DumpedString"/>).
/// </summary>
internal static class DumpedLength
{
    public const int BytesMax = 1 + sizeof(ulong);

    private const byte Long = 0x80;
    private const byte VeryLong = 0x81;

    /// <summary>Returns the size of an encoded length given its first byte, or null if the byte does not start a length.</summary>
    public static int? SizeOf(byte header) => header < 0x40 ? 1 : header < Long ? 2 : header == Long ? 5 : header == VeryLong ? 9 : null;

    public static bool TryRead(scoped ref ReadOnlySpan<byte> source, out ulong length)
    {
        length = 0;
        if (source.IsEmpty) return false;
        var header = source[0];
        if (SizeOf(header) is not { } bytes || source.Length < bytes) return false;
        length = bytes switch
        {
            1 => header,
            2 => (ulong)(((header & 0x3F) << 8) | source[1]),
            5 => BinaryPrimitives.ReadUInt32BigEndian(source[1..]),
            _ => BinaryPrimitives.ReadUInt64BigEndian(source[1..]),
        };
        source = source[bytes..];
        return true;
    }

    /// <summary>Writes a length in its shortest encoding and returns the number of bytes written.</summary>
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
