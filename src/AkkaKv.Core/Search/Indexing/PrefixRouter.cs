using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Finds the indexes that a change of one table concerns. It looks up the start of the key once for each length that a prefix has, so a
/// write is no slower when every tenant has an index.
/// </summary>
internal sealed class PrefixRouter(KeyTable table, KeyComparer comparer, IndexMaintainer maintainer) : ITableObserver
{
    /// <summary>With more indexes on one prefix, queueing the writes of a single entry can take seconds.</summary>
    private const int CrowdSize = 32;

    private static readonly List<LiveIndex> NoIndexes = [];

    private readonly Dictionary<byte[], List<LiveIndex>>.AlternateLookup<ReadOnlySpan<byte>> _indexes = comparer.NewMap<List<LiveIndex>>();

    /// <summary>The number of prefixes of each length.</summary>
    private readonly SortedList<int, int> _lengths = [];

    /// <summary>The indexes of a key that has several of the prefixes.</summary>
    private readonly List<LiveIndex> _joined = [];

    private int _crowdedPrefixes;

    public bool IsEmpty => _lengths.Count == 0;

    /// <summary>True if many indexes cover the same keys.</summary>
    public bool IsCrowded => _crowdedPrefixes > 0;

    public static bool IsDocument([NotNullWhen(true)] Item? item) => item?.Type is ItemType.Hash or ItemType.Json;

    public void Add(LiveIndex index)
    {
        foreach (var prefix in index.Definition.DisjointPrefixes())
        {
            if (!_indexes.TryGetValue(prefix, out var indexes)) _indexes[prefix] = indexes = [];
            indexes.Add(index);
            if (indexes.Count == CrowdSize + 1) _crowdedPrefixes++;
            _lengths[prefix.Length] = _lengths.GetValueOrDefault(prefix.Length) + 1;
        }
    }

    public void Remove(LiveIndex index)
    {
        _joined.Clear();
        foreach (var prefix in index.Definition.DisjointPrefixes())
        {
            if (_indexes[prefix].Count == CrowdSize + 1) _crowdedPrefixes--;
            _indexes[prefix].Remove(index);
            if (_indexes[prefix].Count == 0) _indexes.Remove(prefix);
            if (--_lengths[prefix.Length] == 0) _lengths.Remove(prefix.Length);
        }
    }

    /// <summary>Returns the indexes that have a prefix of a key. The list is valid until the next call.</summary>
    public List<LiveIndex> IndexesOf(ReadOnlySpan<byte> key)
    {
        var found = NoIndexes;
        for (var i = 0; i < _lengths.Count && _lengths.GetKeyAtIndex(i) is var length && length <= key.Length; i++)
        {
            if (_indexes.TryGetValue(key[..length], out var indexes)) found = found.Count == 0 ? indexes : Join(found, indexes);
        }

        return found;
    }

    public void OnEditing(CollectionItem item)
    {
        if (IsDocument(item) && IndexesOf(item.Key).Count > 0) maintainer.Ledger.LargeWrites.Preserve(table, item);
    }

    public void OnChanging(Item? old, Item? item)
    {
        if (!IsDocument(old) && !IsDocument(item)) return;
        var indexes = IndexesOf((item ?? old)!.Key);
        foreach (var index in indexes)
        {
            var type = index.Definition.KeyType;
            var (before, after) = (old?.Type == type ? old : null, item?.Type == type ? item : null);
            if ((after ?? before) is not null) maintainer.OnChanging(index, before, after);
        }

        maintainer.Ledger.AddWrite(table, indexes, old, item);
    }

    private List<LiveIndex> Join(List<LiveIndex> found, List<LiveIndex> more)
    {
        if (found != _joined)
        {
            _joined.Clear();
            _joined.AddRange(found);
        }

        _joined.AddRange(more);
        return _joined;
    }
}
