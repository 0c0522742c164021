using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Snapshots;

/// <summary>
/// The format of <c>snapshot-&lt;index&gt;.kv</c>: a header, then the content in frames of <see cref="FrameBytes"/> bytes, of which the
/// last may be shorter. The content itself is encoded by the state machine. All numbers are little-endian:
/// <code>
/// header                                     frame
///      0     4 magic                              0     4 CRC32C of the header's CRC, the frame number and the rest of the frame
///      4     4 CRC32C of 8..64                    4     4 content length; the highest bit marks the last frame
///      8     4 format version                     8       content
///     12    16 cluster id
///     28    17 epoch
///     45     8 index
///     53    11 zero
/// </code>
/// Checksums cover all content and the last-frame flag, so a truncated file is detected too.
/// </summary>
internal static class SnapshotFileFormat
{
    public const int HeaderBytes = 64;
    public const int FrameHeaderBytes = 8;

    /// <summary>
    /// The content length of a full frame. It equals the transfer chunk size, so sending a chunk verifies exactly one frame.
    /// </summary>
    public const int FrameBytes = Limits.SnapshotChunkBytes;

    private const int Version = 1;
    private const uint Magic = 0x5353_4B41; // "AKSS"
    private const uint LastFrame = 0x8000_0000;

    /// <summary>Writes the header.</summary>
    /// <returns>The header's checksum, which seeds the checksums of all frames.</returns>
    public static uint WriteHeader(ClusterId cluster, LogPosition position, Span<byte> header)
    {
        header[..HeaderBytes].Clear();
        BinaryPrimitives.WriteUInt32LittleEndian(header, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(header[8..], Version);
        cluster.Value.TryWriteBytes(header[12..]);
        LogRecord.WritePosition(position, header[28..]);
        var checksum = Crc32C.Compute(header[8..HeaderBytes]);
        BinaryPrimitives.WriteUInt32LittleEndian(header[4..], checksum);
        return checksum;
    }

    public static bool TryReadHeader(
        ReadOnlySpan<byte> header, out ClusterId cluster, out LogPosition position, out uint checksum)
    {
        (cluster, position, checksum) = (default, default, 0);
        if (header.Length < HeaderBytes || BinaryPrimitives.ReadUInt32LittleEndian(header) != Magic) return false;

        checksum = BinaryPrimitives.ReadUInt32LittleEndian(header[4..]);
        cluster = new ClusterId(new Guid(header[12..28]));
        position = LogRecord.ReadPosition(header[28..]);
        return checksum == Crc32C.Compute(header[8..HeaderBytes]) && BinaryPrimitives.ReadInt32LittleEndian(header[8..]) == Version;
    }

    /// <summary>Writes the length and checksum of a frame whose content is already filled in.</summary>
    public static void SealFrame(uint seed, long number, bool isLast, Span<byte> frame)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], (uint)(frame.Length - FrameHeaderBytes) | (isLast ? LastFrame : 0));
        BinaryPrimitives.WriteUInt32LittleEndian(frame, Crc32C.Append(LogFormat.Seed(seed, number), frame[4..]));
    }

    /// <summary>Returns whether a frame is intact and belongs at this position of this snapshot.</summary>
    public static bool IsValidFrame(uint seed, long number, bool isLast, ReadOnlySpan<byte> frame) =>
        frame.Length >= FrameHeaderBytes
        && BinaryPrimitives.ReadUInt32LittleEndian(frame[4..]) == ((uint)(frame.Length - FrameHeaderBytes) | (isLast ? LastFrame : 0))
        && BinaryPrimitives.ReadUInt32LittleEndian(frame) == Crc32C.Append(LogFormat.Seed(seed, number), frame[4..]);

    public static long FrameOffset(long number) => HeaderBytes + (number * (FrameHeaderBytes + FrameBytes));
}
