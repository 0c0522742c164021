using System.Buffers.Binary;
using AkkaKv.Core;

namespace AkkaKv.Storage.Wal;

/// <summary>The header of a batch. <see cref="LogFormat"/> describes the layout.</summary>
/// <param name="Sequence">The batch's number in the storage, starting at 1. A durability marker has the number of the next batch.</param>
/// <param name="Durable">Everything before this address was synced before this batch was written.</param>
/// <param name="PayloadLength">The total length of the records in bytes.</param>
/// <param name="Records">The number of records; 0 in a durability marker.</param>
/// <param name="PayloadChecksum">The CRC32C of the payload.</param>
/// <param name="Chain">The header checksum of the previous batch; 0 in the first batch.</param>
internal readonly record struct BatchHeader(
    long Sequence, LogAddress Durable, int PayloadLength, int Records, uint PayloadChecksum, uint Chain)
{
    private const uint Magic = 0x424C_4B41; // "AKLB"

    /// <summary>The batch's length on disk, including padding.</summary>
    public int Bytes => LogFormat.BatchBytes(PayloadLength);

    /// <summary>
    /// Derives a segment's number from its first batch, whose durable address is the end of the previous segment (or offset 0 of the first
    /// segment). Nothing is verified, so invalid input yields zero or an arbitrary number.
    /// </summary>
    public static long PeekSegment(ReadOnlySpan<byte> source)
    {
        if (source.Length < LogFormat.BatchHeaderBytes || BinaryPrimitives.ReadUInt32LittleEndian(source) != Magic) return 0;

        var durable = BinaryPrimitives.ReadInt64LittleEndian(source[16..]);
        return BinaryPrimitives.ReadInt64LittleEndian(source[24..]) == 0 ? durable : unchecked(durable + 1);
    }

    /// <summary>Returns true if the bytes could be the start of a header, even if they are fewer than its magic number.</summary>
    public static bool MayStartWith(ReadOnlySpan<byte> bytes) => "AKLB"u8.StartsWith(bytes[..Math.Min(bytes.Length, sizeof(uint))]);

    /// <returns>The header's checksum, which is the next batch's chain value.</returns>
    public uint Write(uint seed, Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(destination, Magic);
        BinaryPrimitives.WriteInt64LittleEndian(destination[8..], Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(destination[16..], Durable.Segment);
        BinaryPrimitives.WriteInt64LittleEndian(destination[24..], Durable.Offset);
        BinaryPrimitives.WriteInt32LittleEndian(destination[32..], PayloadLength);
        BinaryPrimitives.WriteInt32LittleEndian(destination[36..], Records);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[40..], PayloadChecksum);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[44..], Chain);
        var checksum = Crc32C.Append(seed, destination[8..LogFormat.BatchHeaderBytes]);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[4..], checksum);
        return checksum;
    }

    /// <summary>
    /// Parses a header. Returns false unless the bytes were written as a header at the address that <paramref name="seed"/> encodes.
    /// </summary>
    public static bool TryRead(uint seed, ReadOnlySpan<byte> source, out BatchHeader header, out uint checksum)
    {
        header = default;
        checksum = 0;
        if (source.Length < LogFormat.BatchHeaderBytes || BinaryPrimitives.ReadUInt32LittleEndian(source) != Magic) return false;

        checksum = BinaryPrimitives.ReadUInt32LittleEndian(source[4..]);
        if (checksum != Crc32C.Append(seed, source[8..LogFormat.BatchHeaderBytes])) return false;

        header = new BatchHeader(
            BinaryPrimitives.ReadInt64LittleEndian(source[8..]),
            new LogAddress(BinaryPrimitives.ReadInt64LittleEndian(source[16..]), BinaryPrimitives.ReadInt64LittleEndian(source[24..])),
            BinaryPrimitives.ReadInt32LittleEndian(source[32..]),
            BinaryPrimitives.ReadInt32LittleEndian(source[36..]),
            BinaryPrimitives.ReadUInt32LittleEndian(source[40..]),
            BinaryPrimitives.ReadUInt32LittleEndian(source[44..]));
        return header.PayloadLength >= 0 && header.Records >= 0;
    }
}
