using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

internal sealed class FtDropIndex() : DropCommand(
    642, "FT.DROPINDEX index [DD]", "Removes an index with its aliases, and optionally its documents.")
{
    protected override ReadOnlySpan<byte> Option => "DD"u8;

    protected override string ShardsError =>
        "ERR DD cannot delete the documents of several shards; drop the index without DD, and delete the keys with SCAN and UNLINK";

    protected override bool DeletesDocuments(bool hasOption) => hasOption;
}

internal sealed class FtDrop() : DropCommand(
    704, "FT.DROP index [KEEPDOCS]", "Removes an index with its aliases and, unless they are kept, its documents.")
{
    public override int Level => FeatureLevel.V7;

    protected override ReadOnlySpan<byte> Option => "KEEPDOCS"u8;

    protected override string ShardsError =>
        "ERR FT.DROP cannot delete the documents of several shards; add KEEPDOCS, and delete the keys with SCAN and UNLINK";

    protected override bool DeletesDocuments(bool hasOption) => !hasOption;
}

internal abstract class DropCommand(int code, string line, string summary)
    : DefinitionCommand(code, line, summary, CommandFlags.Dangerous, KeySpec.WholeStore)
{
    /// <summary>The cost of finding and removing one document, in elements.</summary>
    private const int RemovalCost = 64;

    internal override bool OnlyRemoves => true;

    /// <summary>No log could delete the documents and the index in one step, and a moving slot would keep its documents.</summary>
    protected abstract string ShardsError { get; }

    protected abstract ReadOnlySpan<byte> Option { get; }

    internal sealed override bool IgnoresValues(RequestArguments arguments) => true;

    protected abstract bool DeletesDocuments(bool hasOption);

    protected override string? Change(ref Execution x, WorkBudget budget)
    {
        // Some clients send an empty argument in place of the option.
        var hasOption = x.Count == 3 && x.Arguments.Is(2, Option);
        var deletes = DeletesDocuments(hasOption);
        if (x.Count > 3 || (x.Count == 3 && !hasOption && !x[2].IsEmpty)) return "Unknown argument";
        if (Find(x, x[1], budget, out var name, out var definition) is { } denial) return denial;
        if (name is null) return "Unknown Index name"; // Redis OM for Node compares the whole text.
        if (deletes && Authorize(x, definition, budget, KeyRights.Both) is { } error) return error;
        if (deletes && x.Log.Shard is { ServesAll: false }) return ShardsError;
        if (deletes) DeleteDocuments(ref x, name, definition, budget);
        if (budget.IsExhausted || x.Budget.IsRefused) return null;

        var table = x.GetIndexes().Remove(name);
        for (var cursor = table.Elements.First; cursor.IsFound; cursor.MoveNext())
        {
            if (new IndexEntry(cursor.Value) is { IsAlias: true } alias && alias.Content.SequenceEqual(name))
                table = table.Remove(NameTree.At(cursor));
        }

        x.SetIndexes(table);
        x.Reply.Ok();
        return null;
    }

    /// <summary>Without a complete index it scans the database, so it also frees a store whose index does not fit into memory.</summary>
    private static void DeleteDocuments(ref Execution x, byte[] name, IndexDefinition definition, WorkBudget budget)
    {
        using var index = x.Log.IsStaged ? null : OpenInLog(ref x, name, budget);
        var table = x.Log.Databases.First.Table;
        var countMax = index?.Content?.Documents.Count ?? StagedIndexes.CountCandidates(table, definition, budget, x.Log.Loads);
        if (budget.IsExhausted || !x.Budget.TryHold(sizeof(long) * countMax)) return;

        // Only the addresses are kept, so that a store that is full of small documents can be emptied.
        var (documents, isLegacy) = (new List<BlockAddress>((int)countMax), !x.Features.ChargesTemporaryMemory);
        var found = index?.Content is { } content
            ? Find(table, content, budget)
            : StagedIndexes.Find(table, definition, budget, x.Log.DocumentBytesMax);
        foreach (var item in found)
        {
            documents.Add(item.Location.Address);
            if (isLegacy) budget.Allocate(HeapSize.OfBytes(item.Key.Length));
        }

        if (!budget.Visit(RemovalCost * (long)documents.Count)) return;
        if (x.Log.Databases.UndoLog.IsRecording && !x.Budget.TryFit(UndoLog.ChangeBytes * (long)documents.Count)) return;

        // The index need not follow its own end.
        if (index?.Listed is { } listed) x.Log.Databases.Indexes.Discard(listed.Index);

        // The order in which the keys were found differs between servers.
        var (one, other) = (new RecordItem(), new RecordItem());
        documents.Sort((left, right) => table.Heap.Read(left, 0, one)!.Key.SequenceCompareTo(table.Heap.Read(right, 0, other)!.Key));
        x.SelectDatabase(0);
        foreach (var address in documents)
        {
            x.Remove(x.Peek(table.Heap.Read(address, 0, one)!.Key));
            x.Log.Databases.Reclaimer.Reclaim();
        }
    }

    private static IEnumerable<Item> Find(KeyTable table, IndexContent content, WorkBudget budget)
    {
        for (var cursor = content.Documents.First; cursor.IsFound && budget.Visit(IndexReader.StepCost); cursor.MoveNext())
        {
            var key = new DocumentRecord(cursor.Value).Key;
            yield return table.FindStored(key, table.Hash(key))!;
        }
    }
}
