using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

internal sealed class FtList() : SearchCommand(647, "FT._LIST", "Lists the indexes.", CommandFlags.ReadOnly, KeySpec.WholeStore)
{
    protected override string? Execute(ref Execution x, WorkBudget budget)
    {
        var names = new List<byte[]>();
        for (var cursor = x.GetIndexes().Elements.First; cursor.IsFound && budget.Visit(IndexReader.SortCost); cursor.MoveNext())
            if (!new IndexEntry(cursor.Value).IsAlias) names.Add(NameTree.At(cursor).ToArray());
        names.Sort(KeyComparer.Order);
        x.Reply.Set(names.Count);
        foreach (var name in names) x.Reply.Bulk(name.AsSpan());
        return null;
    }
}

internal sealed class FtTagVals() : IndexQuery(648, "FT.TAGVALS index field", "Lists the different tags of a field.")
{
    public override string? Read(ref Execution x, scoped RequestArguments arguments, IndexReader reader)
    {
        if (Find(reader, arguments[2], out var tags) is { } error) return error;
        if (!reader.Budget.IsExhausted && x.Budget.TryHold(reader.Budget.HeapBytes)) Write(x.Reply, tags);
        return null;
    }

    public override string? WritePart(RequestArguments arguments, IndexReader reader, PartWriter part)
    {
        if (Find(reader, arguments[2], out var tags) is { } error) return error;
        part.Add(tags.Count);
        foreach (var tag in tags) part.Add(tag);
        return null;
    }

    public override string? Merge(ref Execution x, scoped RequestArguments arguments, MergeInput input)
    {
        var budget = input.Budget;
        var tags = new List<byte[]>();
        foreach (var part in input.Parts)
        {
            for (var left = part.TakeCount(); left > 0 && budget.Visit(IndexReader.SeekCost); left--)
                if (part.TakeText() is var tag && budget.Allocate(HeapSize.OfBytes(tag.Length))) tags.Add(tag.ToArray());
        }

        if (budget.IsExhausted) return null;
        tags.Sort(KeyComparer.Order);
        Write(x.Reply, [.. tags.Where((tag, i) => i == 0 || !tag.SequenceEqual(tags[i - 1]))]);
        return null;
    }

    private static string? Find(IndexReader reader, ReadOnlySpan<byte> name, out List<byte[]> tags)
    {
        tags = [];
        if (reader.Definition.FindField(name) is not { } field) return "No such field";
        if (field.Kind != FieldKind.Tag) return "Not a tag field";

        var hasExpired = reader.DocumentCount < reader.Content.Documents.Count || reader.Slots is not null;
        for (var block = reader.Content[field].First; block.IsFound && !reader.Budget.IsExhausted; block.MoveNext())
        {
            PostingLists.MoveToLast(ref block);
            var tag = PostingLists.TermAt(block).ToArray();
            var isAffordable = reader.Budget.Visit(IndexReader.SortCost) && reader.Budget.Scan(tag.Length);
            if (!isAffordable || !reader.Budget.Allocate(HeapSize.OfBytes(tag.Length))) break;
            if (!hasExpired || reader.Find(new TagNode(field, new TermPattern(PatternKind.Exact, tag))).Count > 0) tags.Add(tag);
        }

        return null;
    }

    private static void Write(ReplyWriter reply, List<byte[]> tags)
    {
        reply.Set(tags.Count);
        for (var i = 0; i < tags.Count && !reply.IsTooLong; i++) reply.Bulk(Terms.TextOf(tags[i]).AsSpan());
    }
}
