using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Search;

internal sealed class FtList() : SearchCommand(647, "FT._LIST", "Lists the indexes.", CommandFlags.ReadOnly, KeySpec.WholeStore)
{
    protected override bool WorksInShard(int arguments) => true;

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
        if (reader.Definition.FindField(x[2]) is not { } field) return "No such field";
        if (field.Kind != FieldKind.Tag) return "Not a tag field";
        var tags = new List<byte[]>();
        var hasExpired = reader.DocumentCount < reader.Content.Documents.Count;
        for (var block = reader.Content[field].First; block.IsFound && !reader.Budget.IsExhausted; block.MoveNext())
        {
            PostingLists.MoveToLast(ref block);
            var tag = PostingLists.TermAt(block).ToArray();
            if (!reader.Budget.Visit(IndexReader.SortCost) || !reader.Budget.Allocate(HeapSize.OfBytes(tag.Length))) break;
            if (!hasExpired || reader.Find(new TagNode(field, new TermPattern(PatternKind.Exact, tag))).Count > 0) tags.Add(tag);
        }

        x.Reply.Set(tags.Count);
        foreach (var tag in tags) x.Reply.Bulk(Terms.TextOf(tag).AsSpan());
        return null;
    }
}

/// <summary>
/// Has the members that clients read. node-redis 4 reads them by position, and throws if there are too few, so those up to the stop words
/// have a fixed order.
/// </summary>
internal sealed class FtInfo() : IndexRead(649, "FT.INFO index", "Returns the definition and the size of an index.")
{
    private const double Megabyte = 1024 * 1024;

    /// <summary>The members besides the definition, the counts and the sizes.</summary>
    private const int OtherMembers = 7;

    /// <summary>It reports the progress of a build instead of waiting for it.</summary>
    public override bool MustWaitFor(IndexSnapshot index) => index.IsBehind && index.Listed?.Index.IsBuilt != false;

    protected override string UnknownError(ReadOnlySpan<byte> name) => "Unknown index name";

    protected override string? Read(ref Execution x, IndexSnapshot index, WorkBudget budget)
    {
        var listed = index.Listed!;
        var reader = index.IsBehind ? null : new IndexReader(index, budget);
        if (!budget.Visit(listed.Index.Encoded.Length)) return null;

        // A script must be able to query an index that is reported as complete.
        var isIndexing = reader is null || (!x.IsInLog && listed.BuildingSince != LogIndex.Zero);
        var content = reader?.Content ?? new IndexContent(listed.Index.Definition);
        (string Name, long Value)[] counts =
        [
            ("num_docs", reader?.DocumentCount ?? 0), ("max_doc_id", reader?.DocumentCount ?? 0), ("num_terms", content.TermCount),
            ("num_records", content.PostingCount),
        ];
        var sizes = SizesOf(content);
        var lacksMemory = x.IsInLog ? index.IsTooLarge : reader is null && x.Read.State!.Indexes.LacksMemory;
        foreach (var isResp3 in x.Reply.PerProtocol())
        {
            x.Reply.Map(DefinitionReply.MembersOf(content.Definition) + counts.Length + sizes.Length + OtherMembers);
            DefinitionReply.Write(x.Reply, listed.Name, content.Definition, isResp3);
            foreach (var (name, count) in counts) x.Reply.Field(name, count);
            foreach (var (name, size) in sizes) WriteFigure(x.Reply, name, size);
            x.Reply.Field("hash_indexing_failures", content[IndexTree.Failures].Count);
            x.Reply.Field("indexing", isIndexing ? 1 : 0);
            WriteFigure(x.Reply, "percent_indexed", reader is not null ? 1 : x.IsInLog ? 0 : listed.Index.Progress);

            // An index has no garbage to collect. Cursors belong to one server, so a reply in the log cannot count them.
            WriteEmptyMap(x.Reply, "gc_stats"u8);
            WriteEmptyMap(x.Reply, "cursor_stats"u8);
            DefinitionReply.WriteStopWords(x.Reply, content.Definition);
            WriteFigure(x.Reply, "total_index_memory_sz_mb", content.MemoryBytes / Megabyte);
            WriteFailures(x.Reply, content[IndexTree.Failures], lacksMemory);
        }

        return null;
    }

    /// <summary>The figures about structures that only Redis has, such as the offsets of words, are 0.</summary>
    private static (string Name, double Value)[] SizesOf(IndexContent content)
    {
        var postingBytes = PostingLists.BytesOf(content.TermCount, content.TermBytes, content.PostingCount);
        var vectorBytes = content.Definition.Fields.Where(static field => field.Vector is not null).Sum(field => content[field].Bytes);
        return
        [
            ("inverted_sz_mb", postingBytes / Megabyte), ("vector_index_sz_mb", vectorBytes / Megabyte),
            ("total_inverted_index_blocks", 0), ("offset_vectors_sz_mb", 0), ("doc_table_size_mb", content.Documents.Bytes / Megabyte),
            ("sortable_values_size_mb", 0), ("key_table_size_mb", content[IndexTree.Ids].Bytes / Megabyte),
            ("records_per_doc_avg", (double)content.PostingCount / Math.Max(1, content.Documents.Count)),
            ("bytes_per_record_avg", (double)postingBytes / Math.Max(1, content.PostingCount)),
            ("offsets_per_term_avg", 0), ("offset_bits_per_record_avg", 0),
        ];
    }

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

    private static void WriteFailures(ReplyWriter reply, Tree failures, bool lacksMemory)
    {
        reply.Bulk("Index Errors"u8);
        reply.Map(4);
        reply.Field("indexing failures", failures.Count);
        var first = failures.First;
        reply.Bulk("last indexing error"u8);
        reply.Bulk(first.IsFound ? first.Value : "N/A"u8);
        reply.Bulk("last indexing error key"u8);
        reply.Bulk(first.IsFound ? NameTree.At(first) : "N/A"u8);
        reply.Field("background indexing status", lacksMemory ? "OOM failure" : "OK");
    }
}
