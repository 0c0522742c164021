using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>Finds the indexes that a change of one table concerns. A write is no slower when every tenant has an index.</summary>
internal sealed class PrefixRouter(KeyTable table, IndexMaintainer maintainer) : ITableObserver
{
    /// <summary>With more indexes on one prefix, queueing the writes of a single entry can take seconds.</summary>
    private const int CrowdSize = 32;

    private readonly PrefixTree<LiveIndex> _indexes = new();
    private int _crowdedPrefixes;

    public bool IsEmpty => _indexes.IsEmpty;

    /// <summary>True if many indexes cover the same keys.</summary>
    public bool IsCrowded => _crowdedPrefixes > 0;

    public static bool IsDocument([NotNullWhen(true)] Item? item) => item?.Type is ItemType.Hash or ItemType.Json;

    public void Add(LiveIndex index)
    {
        foreach (var prefix in index.Definition.DisjointPrefixes())
            if (_indexes.Add(prefix, index) == CrowdSize + 1) _crowdedPrefixes++;
    }

    public void Remove(LiveIndex index)
    {
        foreach (var prefix in index.Definition.DisjointPrefixes())
            if (_indexes.Remove(prefix, index) == CrowdSize + 1) _crowdedPrefixes--;
    }

    /// <summary>Returns the indexes that have a prefix of a key. The list is valid until the next call.</summary>
    public List<LiveIndex> IndexesOf(ReadOnlySpan<byte> key) => _indexes.Find(key);

    /// <summary>Returns the number of indexes that cover an item, and the most work of adding it to them or of removing it.</summary>
    public (int Indexes, long Weight) WeightOf(Item item)
    {
        var (count, weight) = (0, 0L);
        foreach (var index in IndexesOf(item.Key))
        {
            if (index.IsDropped || index.Definition.KeyType != item.Type) continue;
            (count, weight) = (count + 1, weight + index.Weight.WorstOfDocument(item.MemoryBytes));
        }

        return (count, weight);
    }

    /// <summary>Estimates the memory that all indexes have for an item.</summary>
    public long BytesOf(Item item)
    {
        var bytes = 0L;
        if (!IsDocument(item)) return bytes;
        foreach (var index in IndexesOf(item.Key))
            if (index.Definition.KeyType == item.Type) bytes += index.BytesOf(item);
        return bytes;
    }

    public bool ReadsValueOf(Item item) => IsDocument(item) && IndexesOf(item.Key).Count > 0;

    public void OnEditing(CollectionItem item)
    {
        if (ReadsValueOf(item)) maintainer.Charges.LargeWrites.Preserve(table, item);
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

        maintainer.Charges.AddWrite(table, indexes, old, item);
    }
}
