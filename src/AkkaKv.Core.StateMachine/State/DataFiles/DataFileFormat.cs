using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// The binary format of a data file. Most values are stored apart from their keys, so that each can be read by itself, and the keys can be
/// read without them. Numbers without a size are varints.
/// <code>
/// file       preamble, (Items block | value)..., key list...
/// value      the bytes of a string, checksum u32
///            or: elements, auxiliary elements, both kinds as in a page, checksum u32
/// key list   length i32, key entry..., checksum u32
/// key entry  bytes between the previous value and this one, bytes of the value with its checksum, <see cref="ItemOutline"/>, key
///            or: the same gap, 0, <see cref="ExternalAddress"/>, <see cref="ItemOutline"/>, key
/// </code>
/// The preamble and the blocks are those of <see cref="SnapshotFormat"/>, and their checksums use the offsets that they would have without
/// the values. The other checksums are CRC-32C of the offset in the file and of the bytes. The manifest has the offset of the first key
/// list. Items are numbered in the order of their blocks and values. The second kind of entry has an <b>external</b> value: it was cold and
/// could not be read, so it has stayed in an earlier file.
/// </summary>
internal static class DataFileFormat
{
    /// <summary>The size at which a key list is closed.</summary>
    public const int KeyListBytesTarget = 32 * 1024;

    public const int ChecksumBytes = sizeof(uint);

    /// <summary>The most memory of a separate value.</summary>
    public const int SeparateBytesMax = 16 * 1024 * 1024;

    /// <summary>
    /// The most memory of a separate value that is no string or document. One script often changes several queues and indexes, and must
    /// have room to load them all.
    /// </summary>
    public const int CollectionBytesMax = 1024 * 1024;

    /// <summary>A hash with up to this many fields counts as a document.</summary>
    public const int DocumentFieldsMax = 128;

    /// <summary>A shorter value takes about as much memory as its key does without it.</summary>
    public const int SeparateBytesMin = 128;

    /// <summary>A separate value has at least this many times the length of its key. That bounds the keys that an encoder keeps.</summary>
    private const int ValuePerKeyMin = 4;

    /// <summary>
    /// Returns true if a value of a numbered database is stored apart from its key. Expiring fields and vector sets are not, because
    /// background work reads them. The result depends only on the contents.
    /// </summary>
    /// <param name="includesShort">See <see cref="ValueStore.SeparatesShortValues"/>.</param>
    public static bool IsSeparate(Item item, bool includesShort = false)
    {
        var valueBytes = item.SnapshotBytes - SnapshotFormat.ItemHeaderBytes - item.Key.Length;
        if (!includesShort && IsShort(valueBytes, item.Key.Length)) return false;
        if (item is CollectionItem { Index: FieldExpiryIndex or ICacheableCollection }) return false;
        var bytesMax = item is CollectionItem collection && !IsDocument(collection) ? CollectionBytesMax : SeparateBytesMax;
        return item is RecordItem || Math.Max(valueBytes, item.MemoryBytes) <= bytesMax;

        static bool IsDocument(CollectionItem value) => value is { Type: ItemType.Json } or { Type: ItemType.Hash, HasManyFields: false };
    }

    /// <summary>Like <see cref="IsSeparate"/>, for a record, which is never too large.</summary>
    public static bool IsSeparateRecord(in RecordHeader header) =>
        !IsShort(RecordItem.SnapshotBytesOf(header) - SnapshotFormat.ItemHeaderBytes - header.KeyLength, header.KeyLength);

    /// <summary>Returns the start of the checksum of a value or a key list.</summary>
    public static uint SeedAt(long offset) => SnapshotFormat.Checksum(offset, []);

    private static bool IsShort(long valueBytes, int keyLength) =>
        valueBytes < Math.Max(SeparateBytesMin, (long)ValuePerKeyMin * keyLength);
}
