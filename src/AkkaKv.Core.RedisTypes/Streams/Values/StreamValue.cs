using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// A Redis stream: entries ordered by id, and consumer groups. The key survives the removal of its last entry, so that ids and group
/// positions are preserved.
/// </summary>
/// <param name="Elements">The encoded fields and values of the entries, by id.</param>
/// <param name="Metadata">The counters and the consumer groups.</param>
internal readonly record struct StreamValue(Tree Elements, StreamMetadata Metadata) : ICollectionValue<StreamValue>
{
    public static ItemType Type => ItemType.Stream;

    public bool IsEmpty => false;

    public ICollectionIndex? Index => Metadata;

    /// <summary>False for the placeholder that represents an absent key.</summary>
    public bool Exists => !ReferenceEquals(Metadata, StreamMetadata.None);

    public long Count => Elements.Count;

    /// <summary>The id of the first entry; <see cref="StreamId.Zero"/> if the stream is empty.</summary>
    public StreamId FirstId => Elements.IsEmpty ? StreamId.Zero : IdAt(Elements.First);

    /// <summary>The id of the last existing entry; <see cref="StreamId.Zero"/> if the stream is empty.</summary>
    public StreamId LastId => Elements.IsEmpty ? StreamId.Zero : IdAt(Elements.At(Count - 1));

    /// <summary>The number of consumers in all groups, plus the number of groups.</summary>
    public long ConsumerCount
    {
        get
        {
            var count = 0L;
            foreach (var group in StreamGroup.In(Metadata.Groups)) count += 1 + group.ConsumerCount;
            return count;
        }
    }

    public static StreamValue Of(Tree elements, ICollectionIndex? index, long timestamp) =>
        new(elements, index as StreamMetadata ?? StreamMetadata.None);

    public static StreamId IdAt(in TreeCursor cursor) => StreamId.Read(cursor.Key);

    /// <summary>Returns the cursor at which an entry is or would be.</summary>
    public TreeCursor Find(StreamId id)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        id.Write(key);
        return Elements.Find(key);
    }

    /// <summary>Finds one of several ascending ids, trying the next entry before a full search.</summary>
    /// <param name="cursor">The cursor of the previous id, which is moved to this one.</param>
    public void Find(StreamId id, ref TreeCursor cursor)
    {
        if (cursor.IsFound) cursor.MoveNext();
        if (!cursor.IsFound || IdAt(cursor) != id) cursor = Find(id);
    }

    /// <summary>Returns the number of entries before an id.</summary>
    public long CountBefore(StreamId id) => Elements.IsEmpty ? 0 : Find(id).Index;

    public long CountAfter(StreamId id) => Count - CountBefore(id) - (Find(id).IsFound ? 1 : 0);

    /// <summary>
    /// Returns the number of entries ever added up to and including an id, counting removed ones. Returns -1 if a later entry was deleted,
    /// which makes the number unknown.
    /// </summary>
    public long AddedUpTo(StreamId id) => id < Metadata.Deleted ? -1 : Metadata.Added - CountAfter(id);

    /// <summary>Returns the stream with an entry appended. Its id must be higher than all earlier ids.</summary>
    public StreamValue Add(StreamId id, ReadOnlySpan<byte> fields, TreeWriter? writer = null)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        id.Write(key);
        return new StreamValue(Elements.Put(key, fields, writer), Metadata with { Last = id, Added = Metadata.Added + 1 });
    }

    /// <summary>Returns the stream without the entry at a cursor.</summary>
    public StreamValue Delete(in TreeCursor cursor)
    {
        var id = IdAt(cursor);
        return new StreamValue(cursor.Remove(), id > Metadata.Deleted ? Metadata with { Deleted = id } : Metadata);
    }

    /// <summary>Returns true if any group has not yet read or acknowledged an entry.</summary>
    public bool IsNeeded(StreamId id)
    {
        foreach (var group in StreamGroup.In(Metadata.Groups))
        {
            if (group.Last < id || group.TryFindPending(id, out _)) return true;
        }

        return false;
    }

    /// <summary>Returns the stream with an id removed from the pending entries of all groups.</summary>
    public StreamValue RemovePending(StreamId id)
    {
        var groups = Metadata.Groups;
        foreach (var group in StreamGroup.In(groups))
        {
            if (group.TryFindPending(id, out var entry)) groups = (group with { All = groups }).Remove(id, entry).All;
        }

        return WithGroups(groups);
    }

    /// <summary>Returns the stream without its oldest entries.</summary>
    /// <param name="count">The number of entries to remove, at least one.</param>
    public StreamValue Trim(long count) => this with { Elements = Elements.First.RemoveTo(Elements.At(count)) };

    /// <summary>Estimates the memory that writing this many elements of the groups at random places copies.</summary>
    public long GroupPagesOf(long writes) => Math.Min(Tree.HeapBytesOf(Metadata.Groups.Bytes), writes * Limits.ElementWriteBytes);

    public StreamValue WithGroups(Tree groups) => this with { Metadata = Metadata with { Groups = groups } };
}
