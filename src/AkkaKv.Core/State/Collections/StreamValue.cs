namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Entries in the order of their ids, and the groups of consumers who read them. A stream stays when its last entry goes: what was read
/// must not be read again.
/// </summary>
/// <param name="Elements">The entries: their fields and values by id, as <see cref="Operations.Streams.EntryFields"/> has them.</param>
/// <param name="Metadata">What else there is.</param>
internal readonly record struct StreamValue(Tree Elements, StreamMetadata Metadata) : ICollectionValue<StreamValue>
{
    public static ItemType Type => ItemType.Stream;

    public bool IsEmpty => false;

    public ICollectionIndex? Index => Metadata;

    /// <summary>False for the one that stands for an absent key.</summary>
    public bool Exists => !ReferenceEquals(Metadata, StreamMetadata.None);

    public long Count => Elements.Count;

    /// <summary>That of the first entry; <see cref="StreamId.Zero"/> when there is none.</summary>
    public StreamId FirstId => Elements.IsEmpty ? StreamId.Zero : IdAt(Elements.First);

    /// <summary>That of the last entry that is there.</summary>
    public StreamId LastId => Elements.IsEmpty ? StreamId.Zero : IdAt(Elements.At(Count - 1));

    /// <summary>Of all groups together, and one more for each of them.</summary>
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

    /// <summary>Where an entry stands or would.</summary>
    public TreeCursor Find(StreamId id)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        id.Write(key);
        return Elements.Find(key);
    }

    /// <summary>The same for who looks for many in their order: most of them stand next to the one before.</summary>
    /// <param name="cursor">Where the last one stood; changed to where this one does.</param>
    public void Find(StreamId id, ref TreeCursor cursor)
    {
        if (cursor.IsFound) cursor.MoveNext();
        if (!cursor.IsFound || IdAt(cursor) != id) cursor = Find(id);
    }

    /// <summary>How many entries there are in front of an id.</summary>
    public long CountBefore(StreamId id) => Elements.IsEmpty ? 0 : Find(id).Index;

    public long CountAfter(StreamId id) => Count - CountBefore(id) - (Find(id).IsFound ? 1 : 0);

    /// <summary>
    /// How many entries were ever added up to an id, that one included: what was there and is not any more counts as well. -1 if entries
    /// behind it were deleted, since nobody knows how many.
    /// </summary>
    public long AddedUpTo(StreamId id) => id < Metadata.Deleted ? -1 : Metadata.Added - CountAfter(id);

    /// <summary>With an entry whose id is greater than all others.</summary>
    public StreamValue Add(StreamId id, ReadOnlySpan<byte> fields, TreeWriter? writer = null)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        id.Write(key);
        return new StreamValue(Elements.Put(key, fields, writer), Metadata with { Last = id, Added = Metadata.Added + 1 });
    }

    /// <summary>Without an entry that stands somewhere.</summary>
    public StreamValue Delete(in TreeCursor cursor)
    {
        var id = IdAt(cursor);
        return new StreamValue(cursor.Remove(), id > Metadata.Deleted ? Metadata with { Deleted = id } : Metadata);
    }

    /// <summary>True if a group has still to read an entry, or a consumer to acknowledge it.</summary>
    public bool IsNeeded(StreamId id)
    {
        foreach (var group in StreamGroup.In(Metadata.Groups))
        {
            if (group.Last < id || group.TryFindPending(id, out _)) return true;
        }

        return false;
    }

    /// <summary>Without an id among what is pending, in all groups.</summary>
    public StreamValue RemovePending(StreamId id)
    {
        var groups = Metadata.Groups;
        foreach (var group in StreamGroup.In(groups))
        {
            if (group.TryFindPending(id, out var entry)) groups = (group with { All = groups }).Remove(id, entry).All;
        }

        return WithGroups(groups);
    }

    /// <summary>Without the first ones.</summary>
    /// <param name="count">How many go, one or more.</param>
    public StreamValue Trim(long count) => this with { Elements = Elements.First.RemoveTo(Elements.At(count)) };

    public StreamValue WithGroups(Tree groups) => this with { Metadata = Metadata with { Groups = groups } };
}
