using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Stages the <see cref="IndexTable"/>. An area only holds definitions. It never has a <see cref="LiveIndex"/>, because nothing would keep
/// that current, and because its table moves to the store at the commit.
/// </summary>
internal static class StagedIndexes
{
    /// <summary>The cost of looking at one key for its prefix, in elements.</summary>
    private const int KeyCost = 16;

    /// <summary>Applies a <see cref="RecordKind.Index"/> record to an area. Returns the reason why it is invalid, or null.</summary>
    public static string? Add(ref Execution staged, scoped ReadOnlySpan<byte> body)
    {
        if (!Varint.TryReadBytes(ref body, out var name) || !IndexTable.IsValidEntry(name, body)) return "an index definition is malformed";
        staged.Budget.ChargeElements(body.Length);
        var table = staged.GetIndexes().Put(name, new IndexEntry(body).Shared);
        if (table.Count > IndexTable.EntriesMax) return $"a store can have {IndexTable.EntriesMax} indexes and aliases";
        staged.SetScriptTable(IndexTable.Name, table);
        return null;
    }

    /// <summary>Adds staged indexes and aliases to the store's own. A staged one replaces either of the same name.</summary>
    public static HashValue Merge(HashValue own, HashValue staged)
    {
        var table = own.IsEmpty ? staged : own;
        for (var cursor = staged.Elements.First; cursor.IsFound && !own.IsEmpty; cursor.MoveNext())
            table = table.Put(NameTree.At(cursor), cursor.Value);

        // An alias that has replaced an index leaves the aliases of that index without a target.
        for (var cursor = table.Elements.First; cursor.IsFound; cursor.MoveNext())
            if (!table.Resolve(NameTree.At(cursor)).IsFound) table = table.Remove(NameTree.At(cursor));
        return table;
    }

    /// <summary>Returns the most documents that <see cref="Find"/> can return, and charges for looking at all keys.</summary>
    public static long CountCandidates(KeyTable table, IndexDefinition definition, WorkBudget budget)
    {
        budget.Visit(KeyTable.PartitionCount + (table.Count * (long)(KeyCost + definition.Prefixes.Count)));
        return CandidatesIn(table, definition, budget).LongCount();
    }

    /// <summary>Returns the documents that an index on a staged table would hold. The cost ignores their order.</summary>
    public static IEnumerable<Item> Find(KeyTable table, IndexDefinition definition, WorkBudget budget)
    {
        var values = new DocumentValues();
        foreach (var item in CandidatesIn(table, definition, budget))
        {
            var document = (CollectionItem)table.Find(item.Key, item.Hash, ItemAccess.View)!.Pin();

            // A read that is cut short has done more work than is left, even after rounding.
            var isIndexed = values.Read(definition, document, budget.ElementsLeft + 2) is null && !values.IsFilteredOut;
            if (budget.Visit(values.Work) && isIndexed) yield return item;
        }
    }

    private static IEnumerable<Item> CandidatesIn(KeyTable table, IndexDefinition definition, WorkBudget budget)
    {
        var items = new List<Item>();
        for (var partition = 0; partition < KeyTable.PartitionCount && !budget.IsExhausted; partition++)
        {
            items.Clear();
            table.PartitionAt(partition)?.CopyTo(items, ItemAccess.View);
            foreach (var item in items)
                if (!budget.IsExhausted && definition.Covers(item)) yield return item;
        }
    }
}
