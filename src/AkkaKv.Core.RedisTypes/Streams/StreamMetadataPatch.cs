using System.Buffers.Binary;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State.Collections;
using static AkkaKv.Core.RedisTypes.Streams.StreamValidator;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Computes and applies the edits of a stream's auxiliary elements. They carry the counters, groups, consumers and pending entries. The
/// receiver maintains the indexes by name and by consumer itself, and refuses an edit that would leave a reference dangling, so the stream
/// is valid after every edit without a pass over all its pending entries.
/// </summary>
internal static class StreamMetadataPatch
{
    public static IEnumerable<PatchEdit> Between(Tree old, Tree current)
    {
        // Names are unique. One that now has another number is first taken from its old record, which a later edit replaces or removes.
        foreach (var change in TreeDiff.FindChanges(old, current))
        {
            if (!change.IsRemoved && KindOf(change.Key.Span) == Kind.NumberByName && FreeName(old, current, change.Key.Span) is { } edit)
                yield return edit;
        }

        // Elements refer only to earlier ones, so records are added in ascending order and removed in descending order.
        var removedRecords = new Stack<PatchEdit>();
        foreach (var change in TreeDiff.FindChanges(old, current))
        {
            var kind = KindOf(change.Key.Span);
            var edit = new PatchEdit(
                change.IsRemoved ? EditKind.RemoveAuxiliary : EditKind.PutAuxiliary, Key: change.Key, Value: change.Value);
            if (kind == Kind.RecordByNumber && change.IsRemoved) removedRecords.Push(edit);
            else if (kind is not (Kind.NumberByName or Kind.PendingByConsumer)) yield return edit;
        }

        foreach (var edit in removedRecords) yield return edit;
    }

    /// <summary>Returns the metadata with an auxiliary element added or replaced; null if the element is invalid.</summary>
    public static StreamMetadata? Put(StreamMetadata metadata, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var groups = metadata.Groups;
        if (KindOf(key) is not { } kind)
        {
            return StreamMetadata.TryRestore(default(Tree).Put(key, value, null), out var counters)
                ? (StreamMetadata)counters! with { Groups = groups }
                : null;
        }

        if (kind is not (Kind.RecordByNumber or Kind.PendingById) || !IsGroupElement(groups, key, value)) return null;
        var owner = OwnerOf(key);
        if (kind == Kind.PendingById)
            return metadata with { Groups = GroupOf(groups, owner).Put(StreamId.Read(key[PrefixBytes..]), PendingEntry.Read(value)).All };

        var names = new TreeSection(owner, (byte)Kind.NumberByName);
        if (groups.TryGet(key, out var replaced)) groups = names.Find(groups, replaced[RecordBytesOf(owner)..]).Remove();
        var name = value[RecordBytesOf(owner)..];
        return names.Find(groups, name).IsFound
            ? null
            : metadata with { Groups = names.Put(groups, name, key[PrefixBytes..]).Put(key, value, null) };
    }

    /// <summary>Returns the metadata without an auxiliary element; null if that is absent, or if others refer to it.</summary>
    public static StreamMetadata? Remove(StreamMetadata metadata, ReadOnlySpan<byte> key)
    {
        var (groups, kind) = (metadata.Groups, KindOf(key));
        if (kind is not (Kind.RecordByNumber or Kind.PendingById) || !groups.TryGet(key, out var value)) return null;
        var owner = OwnerOf(key);
        if (kind == Kind.PendingById)
        {
            var (id, entry) = (StreamId.Read(key[PrefixBytes..]), PendingEntry.Read(value));
            return metadata with { Groups = GroupOf(groups, owner).Remove(id, entry).All };
        }

        var number = BinaryPrimitives.ReadUInt32BigEndian(key[PrefixBytes..]);
        var dependents = owner == 0 ? GroupOf(groups, number + 1).ConsumerCount : GroupOf(groups, owner).CountOf(number);
        return dependents > 0 ? null : metadata with { Groups = new NameTable(owner, RecordBytesOf(owner)).Remove(groups, number) };
    }

    /// <summary>Returns the edit that gives the old record of a name an unused name; null if the name is new.</summary>
    /// <param name="nameKey">The key of the name in the index by name.</param>
    private static PatchEdit? FreeName(Tree old, Tree current, ReadOnlySpan<byte> nameKey)
    {
        if (!old.TryGet(nameKey, out var number)) return null;
        var owner = OwnerOf(nameKey);
        var names = new TreeSection(owner, (byte)Kind.NumberByName);
        var unused = number.ToArray();
        while (names.Find(old, unused).IsFound || names.Find(current, unused).IsFound) unused = [.. unused, 0];
        var record = new TreeSection(owner, (byte)Kind.RecordByNumber).Find(old, number);
        byte[] renamed = [.. record.Value[..RecordBytesOf(owner)], .. unused];
        return new PatchEdit(EditKind.PutAuxiliary, Key: record.KeyMemory, Value: renamed);
    }

    /// <summary>Returns the section of an element; null for the counters, whose key is shorter.</summary>
    private static Kind? KindOf(ReadOnlySpan<byte> key) => key.Length < PrefixBytes ? null : (Kind)key[sizeof(uint)];

    private static uint OwnerOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt32BigEndian(key);

    /// <summary>Returns the consumers and pending entries of an owner. The position of the group is not read.</summary>
    private static StreamGroup GroupOf(Tree groups, uint owner) => new(groups, owner - 1, StreamId.Zero, Read: 0);
}
