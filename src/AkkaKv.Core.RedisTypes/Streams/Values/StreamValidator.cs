using System.Buffers.Binary;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// The rules of <see cref="ItemValidator"/> for streams. Stream commands assume that groups, consumers and pending entries refer to each
/// other consistently. <see cref="StreamGroup"/> describes the layout.
/// </summary>
internal static class StreamValidator
{
    /// <summary>The bytes of owner and kind at the start of a key.</summary>
    public const int PrefixBytes = sizeof(uint) + 1;

    private const int GroupRecordBytes = StreamId.Bytes + sizeof(long);

    /// <summary>The sections of one owner, see <see cref="TreeSection"/>.</summary>
    public enum Kind : byte
    {
        RecordByNumber,
        NumberByName,
        PendingById,
        PendingByConsumer,
    }

    /// <summary>Returns the bytes that precede the name in the record of a group (owner 0) or of a consumer.</summary>
    public static int RecordBytesOf(uint owner) => owner == 0 ? GroupRecordBytes : StreamConsumer.RecordBytes;

    /// <summary>Returns true for an id with a well-formed list of fields and values.</summary>
    public static bool IsEntry(ReadOnlySpan<byte> id, ReadOnlySpan<byte> fields)
    {
        if (id.Length != StreamId.Bytes || !Varint.TryRead(ref fields, out var count) || count % 2 != 0) return false;
        while (Varint.TryReadBytes(ref fields, out _)) count--;
        return count == 0 && fields.IsEmpty;
    }

    /// <summary>Returns true for the auxiliary elements of a stream.</summary>
    /// <param name="isComplete">False if further elements may follow.</param>
    public static bool IsMetadata(Tree auxiliary, bool isComplete)
    {
        if (!StreamMetadata.TryRestore(auxiliary, out var index)) return false;
        var groups = ((StreamMetadata)index!).Groups;
        for (var element = groups.First; element.IsFound; element.MoveNext())
        {
            if (!IsGroupElement(groups, element.Key, element.Value)) return false;
        }

        return !isComplete || AreIndexesComplete(groups);
    }

    /// <summary>Returns true if an element of the tree of groups is well-formed, and the elements that it refers to exist.</summary>
    public static bool IsGroupElement(Tree groups, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key.Length < PrefixBytes) return false;

        // The owner is 0 for the list of groups, and otherwise the number of a group plus one.
        var (owner, kind) = (BinaryPrimitives.ReadUInt32BigEndian(key), (Kind)key[sizeof(uint)]);
        key = key[PrefixBytes..];
        Span<byte> group = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(group, unchecked(owner - 1));
        if (owner > 0 && !Find(groups, 0, Kind.RecordByNumber, group).IsFound) return false;

        var recordBytes = RecordBytesOf(owner);
        return kind switch
        {
            Kind.RecordByNumber => key.Length == sizeof(uint) && BinaryPrimitives.ReadUInt32BigEndian(key) < int.MaxValue
                && value.Length >= recordBytes,
            Kind.NumberByName => Find(groups, owner, Kind.RecordByNumber, value) is { IsFound: true } record
                && record.Value.Length >= recordBytes && record.Value[recordBytes..].SequenceEqual(key),
            Kind.PendingById => owner > 0 && key.Length == StreamId.Bytes && value.Length == PendingEntry.Bytes
                && Find(groups, owner, Kind.RecordByNumber, value[..sizeof(uint)]).IsFound,
            Kind.PendingByConsumer => owner > 0 && key.Length == sizeof(uint) + StreamId.Bytes && value.IsEmpty
                && Find(groups, owner, Kind.PendingById, key[sizeof(uint)..]) is { IsFound: true } pending
                && pending.Value.StartsWith(key[..sizeof(uint)]),
            _ => false,
        };
    }

    /// <summary>Every element of an index refers to a different record, so equal counts mean that no record lacks one.</summary>
    public static bool AreIndexesComplete(Tree groups)
    {
        bool AreEqual(uint owner, Kind records, Kind index) =>
            new TreeSection(owner, (byte)records).CountIn(groups) == new TreeSection(owner, (byte)index).CountIn(groups);

        return AreEqual(0, Kind.RecordByNumber, Kind.NumberByName) && StreamGroup.In(groups).All(group =>
            AreEqual(group.Number + 1, Kind.RecordByNumber, Kind.NumberByName)
            && AreEqual(group.Number + 1, Kind.PendingById, Kind.PendingByConsumer));
    }

    private static TreeCursor Find(Tree groups, uint owner, Kind kind, ReadOnlySpan<byte> key) =>
        new TreeSection(owner, (byte)kind).Find(groups, key);
}
