using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Staging;

/// <summary>Builds the metadata of a staged stream from its auxiliary elements: first the stream's counters, then its groups.</summary>
internal static class StagedStream
{
    /// <summary>The metadata of a stream whose own metadata has not arrived yet.</summary>
    public static readonly StreamMetadata Placeholder = new(StreamId.Zero, StreamId.Zero, -1, default);

    /// <summary>Adds a fragment. An element may refer only to earlier ones.</summary>
    public static bool TryAddMetadata(ReadOnlySpan<byte> fragment, int count, bool isLast, Rules rules, ref ICollectionIndex? index)
    {
        // The count of added entries turns negative when it overflows. Below level 6 that is taken for the placeholder, and refused.
        var acceptsAnyCount = rules.LoadsAnyItem;
        var record = index as StreamMetadata ?? Placeholder;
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
