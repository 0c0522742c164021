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
    protected override string? Read(ref Execution x, IndexReader reader)
    {
        if (Find(reader, x[2], out var tags) is { } error) return error;
        if (!reader.Budget.IsExhausted && x.Budget.TryHold(reader.Budget.HeapBytes)) Write(x.Reply, tags);
        return null;
    }

    protected override string? WritePart(RequestArguments arguments, IndexReader reader, PartWriter part)
    {
        if (Find(reader, arguments[2], out var tags) is { } error) return error;
        part.Add(tags.Count);
        foreach (var tag in tags) part.Add(tag);
        return null;
    }

    protected override string? Merge(ref Execution x, ListedIndex index, List<PartReader> parts, WorkBudget budget)
    {
        var tags = new List<byte[]>();
        foreach (var part in parts)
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

/// <summary>
/// Has the members that clients read. node-redis 4 reads them by position, and throws if there are too few, so those up to the stop words
/// have a fixed order.
/// </summary>
internal sealed class FtInfo() : ShardedRead(649, "FT.INFO index", "Returns the definition and the size of an index.")
{
    private const double Megabyte = 1024 * 1024;

    /// <summary>The members besides the definition, the counts and the sizes.</summary>
    private const int OtherMembers = 7;

    /// <summary>It reports the progress of a build instead of waiting for it.</summary>
    public override bool MustWaitFor(IndexSnapshot index) => index.IsBehind && index.Listed?.Index.IsBuilt != false;

    public override string? WritePart(in Execution x, RequestArguments arguments, IndexSnapshot index, PartWriter part)
    {
        IndexFigures.Of(x, index, part.Budget, part.Slots).Write(part);
        return null;
    }

    protected override string UnknownError(ReadOnlySpan<byte> name) => "Unknown index name";

    protected override string? Read(ref Execution x, IndexSnapshot index, WorkBudget budget)
    {
        var figures = IndexFigures.Of(x, index, budget, slots: null);
        if (budget.Visit(index.Listed!.Index.Encoded.Length)) Write(x.Reply, index.Listed, figures);
        return null;
    }

    protected override string? Merge(ref Execution x, ListedIndex index, List<PartReader> parts, WorkBudget budget)
    {
        Write(x.Reply, index, IndexFigures.Sum(parts));
        return null;
    }

    private static void Write(ReplyWriter reply, ListedIndex index, IndexFigures figures)
    {
        (string Name, long Value)[] counts =
        [
            ("num_docs", figures[Figure.Documents]), ("max_doc_id", figures[Figure.Documents]), ("num_terms", figures[Figure.Terms]),
            ("num_records", figures[Figure.Postings]),
        ];
        var (definition, sizes) = (index.Index.Definition, SizesOf(figures));
        foreach (var isResp3 in reply.PerProtocol())
        {
            reply.Map(DefinitionReply.MembersOf(definition) + counts.Length + sizes.Length + OtherMembers);
            DefinitionReply.Write(reply, index.Name, definition, isResp3);
            foreach (var (name, count) in counts) reply.Field(name, count);
            foreach (var (name, size) in sizes) WriteFigure(reply, name, size);
            reply.Field("hash_indexing_failures", figures[Figure.Failures]);
            reply.Field("indexing", Math.Min(1, figures[Figure.Builds]));
            WriteFigure(reply, "percent_indexed", figures.Progress);

            // An index has no garbage to collect. Cursors belong to one server, so a reply in the log cannot count them.
            WriteEmptyMap(reply, "gc_stats"u8);
            WriteEmptyMap(reply, "cursor_stats"u8);
            DefinitionReply.WriteStopWords(reply, definition);
            WriteFigure(reply, "total_index_memory_sz_mb", figures[Figure.MemoryBytes] / Megabyte);
            WriteFailures(reply, figures);
        }
    }

    /// <summary>The figures about structures that only Redis has, such as the offsets of words, are 0.</summary>
    private static (string Name, double Value)[] SizesOf(IndexFigures figures) =>
    [
        ("inverted_sz_mb", figures[Figure.PostingBytes] / Megabyte), ("vector_index_sz_mb", figures[Figure.VectorBytes] / Megabyte),
        ("total_inverted_index_blocks", 0), ("offset_vectors_sz_mb", 0), ("doc_table_size_mb", figures[Figure.RecordBytes] / Megabyte),
        ("sortable_values_size_mb", 0), ("key_table_size_mb", figures[Figure.IdBytes] / Megabyte),
        ("records_per_doc_avg", (double)figures[Figure.Postings] / Math.Max(1, figures[Figure.Records])),
        ("bytes_per_record_avg", (double)figures[Figure.PostingBytes] / Math.Max(1, figures[Figure.Postings])),
        ("offsets_per_term_avg", 0), ("offset_bits_per_record_avg", 0),
    ];

    private static void WriteFigure(ReplyWriter reply, string name, double value)
    {
        reply.Bulk(name);
        reply.Double(value);
    }

    private static void WriteEmptyMap(ReplyWriter reply, ReadOnlySpan<byte> name)
    {
        reply.Bulk(name);
        reply.Map(0);
    }

    private static void WriteFailures(ReplyWriter reply, IndexFigures figures)
    {
        reply.Bulk("Index Errors"u8);
        reply.Map(4);
        reply.Field("indexing failures", figures[Figure.Failures]);
        reply.Bulk("last indexing error"u8);
        reply.Bulk(figures.Failure is var (_, reason) ? reason : "N/A"u8);
        reply.Bulk("last indexing error key"u8);
        reply.Bulk(figures.Failure is var (key, _) ? key : "N/A"u8);
        reply.Field("background indexing status", figures[Figure.BuildsWithoutMemory] > 0 ? "OOM failure" : "OK");
    }
}
