using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>An index as the <see cref="IndexTable"/> lists it.</summary>
/// <param name="BuildingSince">See <see cref="IndexEntry.BuildingSince"/>.</param>
internal sealed record ListedIndex(byte[] Name, LiveIndex Index, LogIndex BuildingSince)
{
    /// <inheritdoc cref="IndexEntry.Ceiling"/>
    public long Ceiling { get; init; }

    /// <summary>True until the log lists the index as built.</summary>
    public bool IsNew => BuildingSince != LogIndex.Zero;
}

/// <summary>
/// Gives each definition of the <see cref="IndexTable"/> a <see cref="LiveIndex"/> on database 0. It compares the two when an entry ends,
/// so commands, rollbacks, restores and snapshots need not tell it anything. Used by the thread that applies entries.
/// </summary>
internal sealed class IndexCatalog(Databases databases, KeyComparer comparer, IndexMaintainer maintainer)
{
    private readonly SystemTableReference _definitions = new(databases, IndexTable.Table);

    /// <summary>The indexes of each name. Within an entry there may be several, so that a rollback needs no new build.</summary>
    private readonly Dictionary<byte[], List<LiveIndex>>.AlternateLookup<ReadOnlySpan<byte>> _live = comparer.NewMap<List<LiveIndex>>();

    /// <summary>All indexes that observe a table, including dropped ones that queries are still reading.</summary>
    private readonly List<LiveIndex> _attached = [];

    private readonly List<LiveIndex> _dropped = [];

    /// <summary>The memory of the definitions that the current entry has written, so that each is decoded only once.</summary>
    private readonly Dictionary<byte[], long>.AlternateLookup<ReadOnlySpan<byte>> _measured = comparer.NewMap<long>();

    /// <summary>The indexes by their names and aliases; null until the first <see cref="Refresh"/>. Replaced, never modified.</summary>
    private volatile Dictionary<byte[], ListedIndex>? _published;

    private (Item? Definitions, KeyTable? Table) _source;

    /// <summary>The indexes as of the last <see cref="Refresh"/>. Replaced, never modified, so any thread may read it.</summary>
    public IReadOnlyList<ListedIndex> All { get; private set; } = [];

    /// <summary>False in a state that has just been loaded. For any thread.</summary>
    public bool IsPublished => _published is not null;

    /// <summary>True if the table lists an index now, which may be in the middle of an entry.</summary>
    public bool HasDefinitions => _definitions.Find() is not null;

    /// <summary>Finds an index by its name or an alias, as of the last <see cref="Refresh"/>. For any thread.</summary>
    public ListedIndex? Find(ReadOnlySpan<byte> name) =>
        _published?.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var index) == true ? index : null;

    /// <summary>Returns the index for an entry of the table, which may have been written by the current command.</summary>
    public LiveIndex Get(ReadOnlySpan<byte> name, IndexEntry entry)
    {
        var table = databases.First.Table;
        if (!_live.TryGetValue(name, out var indexes)) _live[name] = indexes = [];
        LiveIndex? similar = null;
        foreach (var known in indexes)
        {
            if (!entry.Content.SequenceEqual(known.Encoded)) continue;
            if (!known.IsDropped && known.Table == table) return known;
            similar = known;
        }

        // Definitions may fill the heap, so the index of a new table shares that of the previous one.
        var encoded = similar?.Encoded ?? entry.Content.ToArray();
        var definition = similar?.Definition ?? DefinitionCodec.Decode(encoded)!;
        var index = new LiveIndex(encoded, definition, table, maintainer.Workspace, maintainer.Readers)
        {
            Name = name.ToArray(),
            ReplacedAt = databases.Removals.ReplacedAt(0),
        };
        ((PrefixRouter)(table.Observer ??= new PrefixRouter(table, maintainer))).Add(index);
        indexes.Add(index);
        _attached.Add(index);
        _source = default;
        maintainer.OnCreated(index, entry.IsBuilding);
        return index;
    }

    /// <summary>Returns the <see cref="IndexDefinition.HeapBytes"/> of all indexes in the live table, or in a staged one.</summary>
    /// <param name="stopAbove">No further index is decoded once the sum exceeds this.</param>
    public long MeasureDefinitions(Tree table, long stopAbove)
    {
        var sum = 0L;
        for (var cursor = table.First; cursor.IsFound && sum <= stopAbove; cursor.MoveNext())
            if (new IndexEntry(cursor.Value) is { IsAlias: false } entry) sum += Measure(NameTree.At(cursor), entry.Content);
        return sum;
    }

    /// <summary>Follows the table. Returns true if the indexes may have changed.</summary>
    public bool Refresh()
    {
        _measured.Dictionary.Clear();
        if (_dropped.Count > 0) _dropped.RemoveAll(TryDetach);
        var definitions = _definitions.Find();
        if (_source == (definitions, databases.First.Table)) return false;

        // The prefixes of a replaced table are freed before those of the new one are added.
        var hasDropped = Drop(_attached.Where(index => !index.IsDropped && index.Table != databases.First.Table));
        var (table, published) = (HashValue.Of(definitions?.Elements ?? default, null, timestamp: 0), comparer.NewMap<ListedIndex>());
        var (all, aliases) = (new List<ListedIndex>((int)table.Count), new List<byte[]>());
        published.Dictionary.EnsureCapacity((int)table.Count);
        for (var cursor = table.Elements.First; cursor.IsFound; cursor.MoveNext())
        {
            var name = NameTree.At(cursor);
            var entry = new IndexEntry(cursor.Value);
            if (entry.IsAlias) aliases.Add(name.ToArray());
            else all.Add(new(name.ToArray(), Get(name, entry), entry.BuildingSince) { Ceiling = entry.Ceiling });
        }

        foreach (var listed in all) published.Dictionary[listed.Name] = listed;
        foreach (var alias in aliases)
            if (table.Resolve(alias) is { IsFound: true } index) published[alias] = published[NameTree.At(index)];

        All = all;
        _published = published.Dictionary;
        _source = (definitions, databases.First.Table);

        // Creating thousands of indexes would otherwise spend most of its time here.
        if (hasDropped || _attached.Count != All.Count + _dropped.Count) DropUnlisted();
        return true;
    }

    private long Measure(ReadOnlySpan<byte> name, ReadOnlySpan<byte> encoded)
    {
        if (Find(name)?.Index is { } index && encoded.SequenceEqual(index.Encoded)) return index.Definition.HeapBytes;
        if (!_measured.TryGetValue(encoded, out var bytes)) _measured[encoded] = bytes = DefinitionCodec.Decode(encoded)!.HeapBytes;
        return bytes;
    }

    private void DropUnlisted()
    {
        _live.Dictionary.Clear();
        foreach (var listed in All) _live[listed.Name] = [listed.Index];
        Drop(_attached.Except(All.Select(static listed => listed.Index)).Except(_dropped));
    }

    /// <summary>Returns false if there is no index to drop.</summary>
    private bool Drop(IEnumerable<LiveIndex> indexes)
    {
        var dropping = indexes.ToList();
        foreach (var index in dropping)
        {
            index.IsDropped = true;
            index.Discard();
            _dropped.Add(index);
        }

        _dropped.RemoveAll(TryDetach);
        return dropping.Count > 0;
    }

    private bool TryDetach(LiveIndex dropped)
    {
        Invariant.Holds(dropped.IsDropped);
        if (dropped.HasReaders) return false;
        var router = (PrefixRouter)dropped.Table.Observer!;
        router.Remove(dropped);
        if (router.IsEmpty) dropped.Table.Observer = null;
        dropped.Close();
        return _attached.Remove(dropped);
    }
}
