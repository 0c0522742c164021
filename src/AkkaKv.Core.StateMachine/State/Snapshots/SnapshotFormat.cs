using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>
/// The binary format of a snapshot, on disk and on the wire. Numbers are little-endian; ids are 16 bytes, big-endian.
/// <code>
/// preamble   "AKKV-SNP", format version u32
/// block...   kind u8, payload length i32, checksum of these five bytes u32, payload, checksum of the payload u32
///
/// Header     cluster id, epoch (round u64, ordinal u8, nonce u64), index i64, timestamp i64, items i64, last session id i64,
///            sessions i32, store registry up to the end                      exactly one, first
/// Level      feature level i32                                               second, if the level is above 1
/// Checksum   <see cref="StateChecksum"/> u64                                 third, from level 3 on
/// Removals   <see cref="RemovalHistory"/>                                    before the sessions, if it is not empty (level 3)
/// Users      <see cref="Access.UserCodec"/>; below level 6, the lines of ACL LIST
///                                                                            before the sessions, if users were ever changed
/// Settings   <see cref="ClusterSettings"/>, ASCII                            before the sessions, if any is not at its default (level 3)
/// ScriptTime Unix microseconds i64; after a reset of the time (level 8), a second one, see <see cref="ScriptClock"/>
///                                                                            before the sessions, if a script has read TIME (level 6)
/// BackupTime Unix milliseconds i64                                           before the sessions, if a backup was recorded (level 6)
/// ClockLead  milliseconds i64                                                before the sessions, if it is not 0 (level 8)
/// Staging    <see cref="Staging.StagingImage"/>                              before the sessions, if staging was ever used (level 3)
/// Shard      <see cref="Sharding.ShardEncoder"/>                             after Staging, if the store is a shard (level 5)
/// Pending    the bytes of an incomplete staged record                        after Staging, in order
/// Upload     ordinal u8, session i64, id i64, deadline i64, length i32, the bytes received so far
///                                                                            before the sessions, one per open upload (level 3)
/// Outcomes   <see cref="Outcomes"/>: first i64, last change (index i64, number i32), epochs i32, the first entry of each epoch
///            (index i64, round u64, ordinal u8, nonce u64)..., then (index i64, ranges i32, (begin i32, end i32)...)...
///                                                                            at most one, before the items
/// Session    id i64, ordinal u8, incarnation i64, low i64, results i64          one per session, in ascending order of ids
/// Results    (sequence i64, length i32, bytes)...                            for the preceding session, in ascending order
/// Items      (type u8, version i64, expiry i64, key length i32, value length i32, key, value)...
/// Database   number u8                                                       for the following items, ascending; omitted for 0;
///                                                                            16 holds scripts; 17 to 33 are the staging area
/// DataFile   database u8, checkpoint i64, hash u64, length i64, offset of the keys i64, items i32, their bytes i64,
///            one bit per item that is set if it is live,
///            (checkpoint i64, hash u64)... of its external files             in a checkpoint, in place of Items and Database (level 7)
/// Expiries   <see cref="ExpiryOverrides"/>                                    before a DataFile whose live items have any (level 8)
/// Footer     items i64, preceding blocks i64                                 exactly one, last
/// </code>
/// A collection stores its element count instead of the value length, and its elements instead of the value. Each element is encoded as in
/// a <see cref="Collections.Page"/>: key length and value length as varints, then key and value. Elements may continue in the next block,
/// which keeps blocks similar in size. A collection with auxiliary elements (hash field expiries, stream metadata and groups) has
/// <see cref="HasAuxiliary"/> set in its type, their count (i32) before its key, and these elements after the others. The elements of a
/// sorted set are its members with their scores (<see cref="Collections.SortedSetValue.NumberOf"/>). Version 1 has only strings and no
/// type byte.
/// <para>
/// A checkpoint is a snapshot whose items are in data files (<see cref="DataFileFormat"/>), and whose own blocks are its manifest.
/// On the wire, the data files follow the manifest's footer in the manifest's order. A backup is never a checkpoint.
/// </para>
/// <para>
/// Checksums are CRC-32C and include the offset of the block, so a valid block at the wrong offset is rejected. The block header has its
/// own checksum, so a corrupt length is detected before it is used. Any flipped bit or truncation is rejected.
/// </para>
/// </summary>
internal static class SnapshotFormat
{
    public const uint Version = 2;

    /// <summary>The oldest format version that can be read.</summary>
    public const uint VersionMin = 1;
    public const int PreambleBytes = 12;
    public const int BlockHeaderBytes = sizeof(byte) + sizeof(int) + sizeof(uint);
    public const int BlockTrailerBytes = sizeof(uint);
    public const int HeaderBytesMin = 16 + 8 + 1 + 8 + 8 + 8 + 8 + 8 + 4;
    public const int SessionBytes = 8 + 1 + 8 + 8 + 8;
    public const int UploadHeaderBytes = 1 + 8 + 8 + 8 + 4;
    public const int ResultHeaderBytes = 8 + 4;
    public const int ItemHeaderBytes = 1 + 8 + 8 + 4 + 4;

    /// <summary>The bit in the type byte of an item that indicates auxiliary elements.</summary>
    public const byte HasAuxiliary = 0x80;
    public const int FooterBytes = 16;

    /// <summary>The size at which a block is closed. A larger value or element is not split, and ends its block.</summary>
    public const int BlockBytesTarget = 64 * 1024;

    public static ReadOnlySpan<byte> Magic => "AKKV-SNP"u8;

    public static uint Checksum(long blockOffset, ReadOnlySpan<byte> data)
    {
        Span<byte> offset = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(offset, blockOffset);
        return Crc32C.Append(Crc32C.Compute(offset), data);
    }
}

/// <summary>The kinds of snapshot block. The numbers are stored on disk.</summary>
internal enum SnapshotBlock : byte
{
    Header = 1,
    Session = 2,
    Results = 3,
    Items = 4,
    Footer = 5,
    Database = 6,
    Level = 7,
    Outcomes = 8,
    Users = 10,
    Checksum = 11,
    Staging = 12,
    Pending = 13,
    Removals = 14,
    Upload = 15,
    Settings = 17,
    Shard = 18,
    ScriptTime = 19,
    BackupTime = 20,
    MemoryLimits = 21,
    DataFile = 22,
    Expiries = 23,
    ClockLead = 24,
}
