using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>The auxiliary elements of a stream: first its counters, then its groups. An element may refer only to earlier ones.</summary>
internal sealed class StreamMetadataFormat : AuxiliaryFormat
{
    private static readonly StreamMetadata Unknown = new(StreamId.Zero, StreamId.Zero, -1, default);

    public override ICollectionIndex Placeholder => Unknown;

    public override bool RefersToElements => false;

    public override bool AreConsistent(Tree auxiliary, bool isComplete) => StreamValidator.IsMetadata(auxiliary, isComplete);

    public override bool TryRestore(Tree elements, Tree auxiliary, out ICollectionIndex? index) =>
        StreamMetadata.TryRestore(auxiliary, out index);

    public override IEnumerable<PatchEdit> EditsBetween(Tree old, Tree current) => StreamMetadataPatch.Between(old, current);

    public override bool TryEdit(in ReceivedEdit edit, Tree elements, ref ICollectionIndex? index)
    {
        var metadata = (StreamMetadata)index!;
        index = edit.Kind == EditKind.PutAuxiliary
            ? StreamMetadataPatch.Put(metadata, edit.Key, edit.Value)
            : StreamMetadataPatch.Remove(metadata, edit.Key);
        return index is not null;
    }

    public override bool TryAdd(
        ReadOnlySpan<byte> fragment, int count, bool isLast, Tree elements, Features features, ref ICollectionIndex? index)
    {
        // The count of added entries turns negative when it overflows. Below level 6 that is taken for the placeholder, and refused.
        var acceptsAnyCount = features.LoadsAnyItem;
        var record = index as StreamMetadata ?? Unknown;
        var rest = fragment;
        Page.TryTake(ref rest, out var firstKey, out var counters);
        if (acceptsAnyCount ? record.Groups.IsEmpty && firstKey.Length == sizeof(uint) : record.Added < 0)
        {
            if (firstKey.Length != sizeof(uint) || !StreamMetadata.TryRestore(default(Tree).Put(firstKey, counters, null), out index))
                return false;
            record = (StreamMetadata)index!;
            fragment = rest;
            count--;
        }

        using var edit = new TreeEdit(count);
        for (rest = fragment; Page.TryTake(ref rest, out var key, out var value);)
        {
            if (key.Length < StreamValidator.PrefixBytes) return false;
            edit.Put(key, value);
        }

        var groups = edit.ApplyTo(record.Groups);
        if ((record.Added < 0 && !acceptsAnyCount) || groups.Count != record.Groups.Count + count) return false;
        while (Page.TryTake(ref fragment, out var key, out var value))
        {
            if (!StreamValidator.IsGroupElement(groups, key, value)) return false;
        }

        index = record with { Groups = groups };
        return !isLast || StreamValidator.AreIndexesComplete(groups);
    }
}
