using System.Buffers.Binary;
using AkkaKv.Core;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// The first record of every segment. It preserves the state that must survive the deletion of earlier segments. Layout, little-endian:
/// format version u32, storage id 16, cluster id 16, mode u8, incarnation i64, promised epoch 17, base epoch 17, base index i64, last index
/// i64, segment bytes i64, previous segment i64, its end i64.
/// </summary>
/// <param name="Incarnation">The number of times the storage had been opened.</param>
/// <param name="Base">The last position that the current snapshot covers.</param>
/// <param name="Last">The index of the last entry before this segment.</param>
/// <param name="SegmentBytes">The file's length, used to detect truncation.</param>
/// <param name="Previous">
/// The end of the last batch in the preceding segment; default in the first segment. Any segments between the two were superseded (see
/// <see cref="LogFormat"/>).
/// </param>
internal readonly record struct SegmentHeader(
    StoreId StoreId,
    ClusterId ClusterId,
    StoreMode Mode,
    long Incarnation,
    Epoch Promised,
    LogPosition Base,
    LogIndex Last,
    long SegmentBytes,
    LogAddress Previous)
{
    public const int Bytes = 4 + 16 + 16 + 1 + EpochBytes + EpochBytes + (6 * 8);
    public const int EpochBytes = 17;

    /// <summary>The first index that the segment may hold, which determines its file name.</summary>
    public LogIndex First => Last.Next;

    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteInt32LittleEndian(destination, LogFormat.Version);
        StoreId.Value.TryWriteBytes(destination[4..]);
        ClusterId.Value.TryWriteBytes(destination[20..]);
        destination[36] = (byte)Mode;
        BinaryPrimitives.WriteInt64LittleEndian(destination[37..], Incarnation);
        WriteEpoch(Promised, destination[45..]);
        WriteEpoch(Base.Epoch, destination[62..]);
        BinaryPrimitives.WriteInt64LittleEndian(destination[79..], Base.Index.Value);
        BinaryPrimitives.WriteInt64LittleEndian(destination[87..], Last.Value);
        BinaryPrimitives.WriteInt64LittleEndian(destination[95..], SegmentBytes);
        BinaryPrimitives.WriteInt64LittleEndian(destination[103..], Previous.Segment);
        BinaryPrimitives.WriteInt64LittleEndian(destination[111..], Previous.Offset);
    }

    public static bool TryRead(ReadOnlySpan<byte> content, out SegmentHeader header)
    {
        header = default;
        if (content.Length != Bytes || BinaryPrimitives.ReadInt32LittleEndian(content) != LogFormat.Version) return false;

        header = new SegmentHeader(
            new StoreId(new Guid(content[4..20])),
            new ClusterId(new Guid(content[20..36])),
            (StoreMode)content[36],
            BinaryPrimitives.ReadInt64LittleEndian(content[37..]),
            ReadEpoch(content[45..]),
            new LogPosition(ReadEpoch(content[62..]), new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(content[79..]))),
            new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(content[87..])),
            BinaryPrimitives.ReadInt64LittleEndian(content[95..]),
            new LogAddress(
                BinaryPrimitives.ReadInt64LittleEndian(content[103..]), BinaryPrimitives.ReadInt64LittleEndian(content[111..])));
        return true;
    }

    public static void WriteEpoch(Epoch epoch, Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(destination, epoch.Round);
        destination[8] = epoch.Ordinal;
        BinaryPrimitives.WriteUInt64LittleEndian(destination[9..], epoch.Nonce);
    }

    public static Epoch ReadEpoch(ReadOnlySpan<byte> source) =>
        new(BinaryPrimitives.ReadUInt64LittleEndian(source), source[8], BinaryPrimitives.ReadUInt64LittleEndian(source[9..]));
}
