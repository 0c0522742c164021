namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Entries in the order of their ids, and the groups of consumers who read them. A stream stays when its last entry goes: what was read
/// must not be read again.
/// </summary>
/// <param name="Elements">The entries: their fields and values by id, as <see cref="Operations.Streams.EntryFields"/> has them.</param>
/// <param name="Record">What else there is.</param>
internal readonly record struct StreamValue(Tree Elements, StreamRecord Record) : ICollectionValue<StreamValue>
{
    public static ItemType Type => ItemType.Stream;

    public bool IsEmpty => false;

    public ICollectionIndex? Index => Record;

    /// <summary>False for the one that stands for an absent key.</summary>
    public bool IsThere => !ReferenceEquals(Record, StreamRecord.None);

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
            foreach (var group in StreamGroup.In(Record.Groups)) count += 1 + group.ConsumerCount;
            return count;
        }
    }

    public static StreamValue Of(Tree elements, ICollectionIndex? index, long stamp) =>
        new(elements, index as StreamRecord ?? StreamRecord.None);

    public static StreamId IdAt(in Place place) => StreamId.Read(place.Key);

    /// <summary>Where an entry stands or would.</summary>
    public Place Find(StreamId id)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        id.Write(key);
        return Elements.Find(key);
    }

    /// <summary>The same for who looks for many in their order: most of them stand next to the one before.</summary>
    /// <param name="place">Where the last one stood; changed to where this one does.</param>
    public void Find(StreamId id, ref Place place)
    {
        if (place.IsFound) place.MoveNext();
        if (!place.IsFound || IdAt(place) != id) place = Find(id);
    }

    /// <summary>How many entries there are in front of an id.</summary>
    public long CountBefore(StreamId id) => Elements.IsEmpty ? 0 : Find(id).Index;

    public long CountAfter(StreamId id) => Count - CountBefore(id) - (Find(id).IsFound ? 1 : 0);

    /// <summary>
    /// How many entries were ever added up to an id, that one included: what was there and is not any more counts as well. -1 if entries
    /// behind it were deleted, since nobody knows how many.
    /// </summary>
    public long AddedUpTo(StreamId id) => id < Record.Deleted ? -1 : Record.Added - CountAfter(id);

    /// <summary>With an entry whose id is greater than all others.</summary>
    public StreamValue Add(StreamId id, ReadOnlySpan<byte> fields, TreeWriter? writer = null)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        id.Write(key);
        return new StreamValue(Elements.Put(key, fields, writer), Record with { Last = id, Added = Record.Added + 1 });
    }

    /// <summary>Without an entry that stands somewhere.</summary>
    public StreamValue Delete(in Place place)
    {
        var id = IdAt(place);
        return new StreamValue(place.Remove(), id > Record.Deleted ? Record with { Deleted = id } : Record);
    }

    /// <summary>True if a group has still to read an entry, or a consumer to acknowledge it.</summary>
    public bool IsNeeded(StreamId id)
    {
        foreach (var group in StreamGroup.In(Record.Groups))
        {
            if (group.Last < id || group.TryFindPending(id, out _)) return true;
        }

        return false;
    }

    /// <summary>Without an id among what is pending, in all groups.</summary>
    public StreamValue Forget(StreamId id)
    {
        var groups = Record.Groups;
        foreach (var group in StreamGroup.In(groups))
        {
            if (group.TryFindPending(id, out var entry)) groups = (group with { All = groups }).Remove(id, entry).All;
        }

        return WithGroups(groups);
    }

    /// <summary>Without the first ones.</summary>
    /// <param name="count">How many go, one or more.</param>
    public StreamValue Trim(long count) => this with { Elements = Elements.First.RemoveTo(Elements.At(count)) };

    public StreamValue WithGroups(Tree groups) => this with { Record = Record with { Groups = groups } };
}
