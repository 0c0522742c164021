using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Finds the documents of an index in a staging area. An area only holds definitions. It never has a <see cref="LiveIndex"/>, because
/// nothing would keep that current, and because its table moves to the store at the commit.
/// </summary>
internal static class StagedIndexes
{
    /// <summary>The cost of looking at one key for its prefix, in elements.</summary>
    private const int KeyCost = 16;

    /// <summary>Returns the most documents that <see cref="Find"/> can return, and charges for finding and loading them.</summary>
    public static long CountCandidates(KeyTable table, IndexDefinition definition, WorkBudget budget, LoadBudget loads)
    {
        budget.Visit(KeyTable.PartitionCount + (table.Count * (long)(KeyCost + definition.Prefixes.Count)));
        return CandidatesIn(table, definition, budget).LongCount(item => budget.Visit(loads.ElementsToRead(item)));
    }

    /// <summary>Returns the documents that an index on a staged table would hold. The cost ignores their order.</summary>
    public static IEnumerable<Item> Find(KeyTable table, IndexDefinition definition, WorkBudget budget, int memoryBytesMax)
    {
        var values = new DocumentValues();
        foreach (var item in CandidatesIn(table, definition, budget))
        {
            var document = (CollectionItem)table.Find(item.Key, item.Hash, ItemAccess.View)!.Pin();

            // A read that is cut short has done more work than is left, even after rounding.
            var isIndexed = values.Read(definition, document, budget.ElementsLeft + 2, memoryBytesMax) is null && !values.IsFilteredOut;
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
