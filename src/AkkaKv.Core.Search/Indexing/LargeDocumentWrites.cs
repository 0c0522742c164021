using System.Runtime.InteropServices;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Estimates the indexing work for writes of large documents from the indexed values that changed (rule R34). The size of such a document
/// says little, because most of it may be unindexed or unchanged. A write only keeps the version before it. The versions are compared when
/// an estimate is needed: once for any number of writes, and not at all in most entries.
/// </summary>
internal sealed class LargeDocumentWrites(LoadBudget loads)
{
    /// <summary>Comparing stops after this work in elements, or a quarter of it in one version. It covers 16 MB of text.</summary>
    private const long ComparingWorkMax = Limits.CommandElementsMax;

    /// <summary>A large command, which runs off the replica's thread, may compare this many times as much.</summary>
    private const int LargeFactor = 32;

    /// <summary>Clearing a dictionary takes time in proportion to its capacity, so one with more keys is replaced instead.</summary>
    private const int RetainedKeysMax = 1024;

    private readonly DocumentValues _before = new();
    private readonly DocumentValues _after = new();

    /// <summary>
    /// The pinned version of each document before its first write; null if there was none. A cold one stays a stub, because one command
    /// can delete more documents than fit into memory.
    /// </summary>
    private Dictionary<DocumentKey, Item?> _originals = [];

    /// <summary>The <see cref="IndexingWeight"/> of the writes by the sizes of their documents.</summary>
    public long WorstWeight { get; private set; }

    /// <summary>
    /// Keeps a document from being changed in place if it may become an original. An index has usually pinned it already, but not on a
    /// replica that is still building.
    /// </summary>
    public void Preserve(KeyTable table, CollectionItem document)
    {
        if (!loads.IsOverdrawn && !_originals.ContainsKey(new DocumentKey(table, document.Hash, document.KeyArray))) document.Pin();
    }

    /// <summary>Notes that a key is about to change. Returns false, and notes nothing, if both versions are small.</summary>
    public bool TryAdd(KeyTable table, Item? old, Item? item, long worstWeight)
    {
        if ((AsLarge(old) ?? AsLarge(item)) is not { } large) return false;
        WorstWeight = Math.Min(IndexDebt.Max, WorstWeight + worstWeight);

        // Nothing will be compared, and the keys of all cold documents might not fit into memory.
        if (loads.IsOverdrawn) return true;
        var key = new DocumentKey(table, large.Hash, large.KeyArray!);
        ref var original = ref CollectionsMarshal.GetValueRefOrAddDefault(_originals, key, out var exists);
        if (!exists && PrefixRouter.IsDocument(old)) original = table.Heap.Read(old.Location.Address, old.Hash)!.Pin();
        return true;
    }

    /// <summary>
    /// Returns the <see cref="IndexingWeight"/> of the writes. If comparing is too much work, all of them count as the worst case, because
    /// replicas may have written the keys in different orders.
    /// </summary>
    /// <param name="entry">The entry that has made the writes.</param>
    /// <param name="isLarge">True in a large command (rule R27).</param>
    public long Measure(LogIndex entry, bool isLarge)
    {
        if (loads.IsOverdrawn) return WorstWeight;
        var weight = 0L;
        var work = 0L;
        var workMax = ComparingWorkMax * (isLarge ? LargeFactor : 1);
        foreach (var ((table, hash, key), original) in _originals)
        {
            var item = table.FindStored(key, hash);
            var current = PrefixRouter.IsDocument(item) ? (CollectionItem)ColdItem.LoadAndPin(item) : null;
            var isRolledBack = current is not null && current.Version == original?.Version && current.Version != entry;
            foreach (var index in ((PrefixRouter)table.Observer!).IndexesOf(key))
            {
                if (index.IsDropped) continue;
                var before = original is null ? null : (CollectionItem)ColdItem.LoadAndPin(original);

                // A command that was rolled back as too large is submitted again. A worst-case debt would then exceed its budget.
                if (Compare(index, before, current, workMax / 4, ref work) is { } change) weight += change;
                else if (isRolledBack) weight += 2 * index.Weight.OfReading(current!.Elements.Bytes);
                else work = long.MaxValue;
                if (work > workMax) return WorstWeight + (workMax / IndexReader.IndexingCost);
            }
        }

        // The values are read here, and again for the index.
        return weight + (2 * work / IndexReader.IndexingCost);
    }

    public void Clear()
    {
        WorstWeight = 0;
        if (_originals.Count > RetainedKeysMax) _originals = [];
        else _originals.Clear();
    }

    private static Item? AsLarge(Item? item) =>
        item is CollectionItem { Elements.Bytes: > Page.OnlyPageBytesMax }
            or ColdItem { Type: not ItemType.String, Outline.Header.ValueLength: > Page.OnlyPageBytesMax } ? item : null;

    /// <summary>A document that is invalid or filtered out has no values, so a write that makes it so changes all of them.</summary>
    /// <returns>Null if a version takes more than <paramref name="readingMax"/> to read.</returns>
    private long? Compare(LiveIndex index, CollectionItem? before, CollectionItem? after, long readingMax, ref long work)
    {
        var (definition, bytesMax) = (index.Definition, index.DocumentBytesMax);
        if (before?.Type == definition.KeyType) _before.Read(definition, before, readingMax, bytesMax);
        if (after?.Type == definition.KeyType && !_before.IsCutShort) _after.Read(definition, after, readingMax, bytesMax);
        long? weight = _before.IsCutShort || _after.IsCutShort ? null
            : _before.Work + _after.Work > 0 ? IndexingWeight.WorstOfChange(definition, _before, _after)
            : 0;
        work += 1 + _before.Work + _after.Work;
        _before.Clear();
        _after.Clear();
        return weight;
    }

    /// <param name="Table">An entry that swaps databases can write to several tables with indexes.</param>
    private readonly record struct DocumentKey(KeyTable Table, ulong Hash, byte[] Key)
    {
        public bool Equals(DocumentKey other) => Table == other.Table && Key.AsSpan().SequenceEqual(other.Key);

        public override int GetHashCode() => (int)Hash;
    }
}
