using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>
/// The binary form of a snapshot, for disk and wire. Numbers are little-endian, ids 16 bytes big-endian.
/// <code>
/// preamble   "AKKV-SNP", format version u32
/// block...   kind u8, payload length i32, checksum of these five u32, payload, checksum of the payload u32
///
/// Header     cluster id, epoch (round u64, slot u8, nonce u64), index i64, stamp i64, items i64, last session id i64,
///            sessions i32, registry of stores to the end                                         exactly one, first
/// Level      feature level i32                                                                   one if it is above 1, second
/// Checksum   <see cref="StateChecksum"/> u64                                                     one from level 3 on, third
/// Removals   <see cref="RemovalHistory"/>                                                        fourth, if it is not empty
/// Users      lines as ACL LIST shows them, Latin-1              one if anybody has changed a user, before the first session
/// Staging    <see cref="Staging.StagingImage"/>                    one once staging has been used (level 3), before the first session
/// Pending    bytes of a staged record that is not complete                                       after Staging, in order
/// Session    id i64, slot u8, incarnation i64, low i64, results i64                              one for each, ids rising
/// Results    (sequence i64, length i32, bytes)...                                                of the session before, rising
/// Outcomes   see <see cref="Outcomes"/>: first i64, last change i64 and i32, epochs i32, of each its first entry (index i64, round u64,
///            slot u8, nonce u64), then (index i64, runs i32, of each begin i32, end i32)...      exactly one, before items
/// Items      (type u8, version i64, expiry i64, key length i32, value length i32, key, value)... each key once
/// Database   number u8                                      of the items from here on, rising; 0 needs none; 16 has scripts;
///                                                           17 to 33 are the same databases of the staging area
/// Footer     items i64, blocks before i64                                                        exactly one, last
/// </code>
/// What is no string has the number of its elements where a string has the length of its value, and the elements in its place: length of
/// the key, length of the value, key, value, as in a page (<see cref="Collections.Page"/>), the lengths as varints. They may go on in the
/// next block, so that no block is much longer than others. What keeps more than its elements (a hash the times of fields that expire, a
/// stream its groups) has <see cref="HasAuxiliary"/> in its type, the number of these further elements (i32) in front of its key, and them
/// behind the others, in the same form. Of a sorted set the elements are its members and their scores
/// (<see cref="Collections.SortedSetValue.NumberOf"/>). Version 1 had strings alone, and no types.
/// <para>
/// Checksums are CRC-32C and cover the offset of the block as well, so a good block in the wrong place is damage. The head of a
/// block has its own, so that a damaged length is found where it stands. Any bit that differs, and any cut, is refused.
/// </para>
/// </summary>
internal static class SnapshotFormat
{
    public const uint Version = 2;

    /// <summary>The oldest version that is read.</summary>
    public const uint VersionMin = 1;
    public const int PreambleBytes = 12;
    public const int BlockHeaderBytes = sizeof(byte) + sizeof(int) + sizeof(uint);
    public const int BlockTrailerBytes = sizeof(uint);
    public const int HeaderBytesMin = 16 + 8 + 1 + 8 + 8 + 8 + 8 + 8 + 4;
    public const int SessionBytes = 8 + 1 + 8 + 8 + 8;
    public const int ResultHeaderBytes = 8 + 4;
    public const int ItemHeaderBytes = 1 + 8 + 8 + 4 + 4;

    /// <summary>Bit of the type of an item.</summary>
    public const byte HasAuxiliary = 0x80;
    public const int FooterBytes = 16;

    /// <summary>Size at which a block is closed; a single item that is larger has one of its own.</summary>
    public const int BlockBytesTarget = 64 * 1024;

    public static ReadOnlySpan<byte> Magic => "AKKV-SNP"u8;

    public static uint Checksum(long blockOffset, ReadOnlySpan<byte> data)
    {
        Span<byte> offset = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(offset, blockOffset);
        return Crc32C.Append(Crc32C.Compute(offset), data);
    }
}

/// <summary>What a block of a snapshot holds. The numbers are on disk.</summary>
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
}
