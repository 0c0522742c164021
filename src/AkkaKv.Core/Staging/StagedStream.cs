using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Validates the elements of a staged stream. Stream commands assume that groups, consumers and pending entries refer to each other
/// consistently (see <see cref="StreamGroup"/> for the layout), so a client must not be able to stage a stream in which they do not.
/// </summary>
internal static class StagedStream
{
    /// <summary>The metadata of a stream whose own metadata has not arrived yet.</summary>
    public static readonly StreamMetadata Placeholder = new(StreamId.Zero, StreamId.Zero, -1, default);

    /// <summary>The bytes of owner and kind at the start of a key.</summary>
    private const int PrefixBytes = sizeof(uint) + 1;

    private const int GroupRecordBytes = StreamId.Bytes + sizeof(long);

    private enum Kind : byte
    {
        RecordByNumber,
        NumberByName,
        PendingById,
        PendingByConsumer,
    }

    /// <summary>Returns true for an id with a well-formed list of fields and values.</summary>
    public static bool IsEntry(ReadOnlySpan<byte> id, ReadOnlySpan<byte> fields)
    {
        if (id.Length != StreamId.Bytes || !Varint.TryRead(ref fields, out var count) || count % 2 != 0) return false;
        while (Varint.TryReadBytes(ref fields, out _)) count--;
        return count == 0 && fields.IsEmpty;
    }

    /// <summary>Adds auxiliary elements: first the stream's counters, then its groups. An element may refer only to earlier ones.</summary>
    public static bool TryAddMetadata(ReadOnlySpan<byte> fragment, int count, bool isLast, ref ICollectionIndex? index)
    {
        if (index is not StreamMetadata { Added: >= 0 })
        {
            RecordFormat.TryReadElement(ref fragment, out var key, out var counters);
            if (key.Length != sizeof(uint) || !StreamMetadata.TryRestore(default(Tree).Put(key, counters, null), out index)) return false;
            count--;
        }

        var record = (StreamMetadata)index!;
        using var edit = new TreeEdit(count);
        for (var rest = fragment; RecordFormat.TryReadElement(ref rest, out var key, out var value);)
        {
            if (key.Length < PrefixBytes) return false;
            edit.Put(key, value);
        }

        var groups = edit.ApplyTo(record.Groups);
        if (record.Added < 0 || groups.Count != record.Groups.Count + count) return false;
        while (RecordFormat.TryReadElement(ref fragment, out var key, out var value))
        {
            var owner = BinaryPrimitives.ReadUInt32BigEndian(key);
            if (!IsValid(groups, owner, (Kind)key[sizeof(uint)], key[PrefixBytes..], value)) return false;
        }

        index = record with { Groups = groups };
        return !isLast || AreIndexesComplete(groups);
    }

    /// <param name="owner">0 for the list of groups; otherwise the number of a group plus one.</param>
    private static bool IsValid(Tree groups, uint owner, Kind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Span<byte> group = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(group, unchecked(owner - 1));
        if (owner > 0 && !Find(groups, 0, Kind.RecordByNumber, group).IsFound) return false;

        var recordBytes = owner == 0 ? GroupRecordBytes : StreamConsumer.RecordBytes;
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
    private static bool AreIndexesComplete(Tree groups)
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
