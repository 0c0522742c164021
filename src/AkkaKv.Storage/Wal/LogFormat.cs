using System.Buffers.Binary;
using AkkaKv.Core;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// The on-disk format of the write-ahead log. The log is a sequence of segments named <c>log-&lt;first index&gt;.wal</c>. A segment is
/// zero-filled and synced before use, because a file system can sync overwritten blocks without updating its metadata. Segments
/// contain batches; a batch is the records made durable by one fdatasync. Batches start at multiples of <see cref="BlockBytes"/>, so
/// no two share a sector and a torn write cannot corrupt the previous batch. All numbers are little-endian:
/// <code>
/// batch header                               record header, then its content
/// offset bytes                               offset bytes
///      0     4 magic                              0     4 content length
///      4     4 CRC32C of address and 8..48        4     4 CRC32C of address, length, kind and content
///      8     8 sequence number                    8     1 kind
///     16     8 durable: segment                   9     3 zero
///     24     8 durable: offset                   12       content
///     32     4 payload length
///     36     4 record count
///     40     4 CRC32C of the payload
///     44     4 chain: header CRC of the previous batch
///     48       payload: records back to back
/// </code>
/// The address in a checksum is (storage id, segment number, offset), so bytes from another directory, file or offset fail verification.
/// Segment numbers start at 1 and are never reused. A segment's number is derived from the durable address in its first batch, which
/// points into the previous segment. The sequence number and the chain reveal lost or stale batches.
/// <para>
/// <em>Torn tails.</em> A batch is written only after the previous one was synced, and records this in its durable fields. An invalid
/// batch is therefore a torn write and is discarded, unless a later batch shows that it was durable. In that case the log is damaged
/// and the server refuses to start. A batch without records is a <em>durability marker</em>. It is written after the last batch when
/// the log becomes idle, is not synced, and is overwritten by the next batch.
/// </para>
/// A segment's first batch contains only a <see cref="SegmentHeader"/>, which repeats the state that must outlive older segments.
/// <para>
/// <em>Rotation.</em> A segment is preallocated as <c>log-next.wal</c>. On rotation its header is made durable, then it is renamed
/// after the first index it may hold, and only then is the next one preallocated. Every named segment therefore has a durable header,
/// and at most one segment in use still has the temporary name. The previous segment then gets a synced durability marker that points
/// into the new one. Without that, a log whose newest file was deleted would pass for an older, complete one.
/// </para>
/// <para>
/// An entry below the current segment's first index (after a truncation, or an installed snapshot, that reaches further back) also
/// starts a new segment. The new segment <em>supersedes</em> every segment whose first index is not below its own: their entries have
/// all been truncated, and its header preserves the rest of their state. Its rename replaces the segment with the same name, and the
/// others are deleted. Each header identifies its predecessor, so recovery recognizes superseded segments left by a crash. The names
/// of the segments in use are therefore unique and increase in the order of writing.
/// </para>
/// <para>
/// <em>Reuse.</em> A segment that a snapshot has made obsolete can become a later one without being zero-filled. Its old batches then
/// follow the new ones, and fail verification like zeros, because their address has another segment number. A client that knows the
/// storage id could prepare a value that passes as a batch of a later segment. A file is therefore reused only if this process has written
/// all of it, and no block in it starts with the magic number except real headers. The file has a temporary name until its header is
/// durable, and its final name is durable before it gets any records. Recovery thus needs no rules for reused segments.
/// </para>
/// </summary>
internal static class LogFormat
{
    public const int Version = 2;
    public const int BlockBytes = 512;
    public const int BatchHeaderBytes = 48;
    public const int RecordHeaderBytes = 12;

    /// <summary>Returns a batch's length on disk: header plus payload, rounded up to whole blocks.</summary>
    public static int BatchBytes(int payloadLength) =>
        (BatchHeaderBytes + payloadLength + BlockBytes - 1) / BlockBytes * BlockBytes;

    /// <summary>Returns the checksum seed for a segment.</summary>
    public static uint Seed(StoreId storage, long segment)
    {
        Span<byte> address = stackalloc byte[24];
        storage.Value.TryWriteBytes(address);
        BinaryPrimitives.WriteInt64LittleEndian(address[16..], segment);
        return Crc32C.Compute(address);
    }

    /// <summary>Returns the checksum seed for data at <paramref name="offset"/> in a segment.</summary>
    public static uint Seed(uint segmentSeed, long offset)
    {
        Span<byte> address = stackalloc byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(address, offset);
        return Crc32C.Append(segmentSeed, address);
    }
}
