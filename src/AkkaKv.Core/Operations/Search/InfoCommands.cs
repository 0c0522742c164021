using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Search;

internal sealed class FtList() : SearchCommand(647, "FT._LIST", "Lists the indexes.", CommandFlags.ReadOnly, KeySpec.WholeStore)
{
    protected override string? Execute(ref Execution x, WorkBudget budget)
    {
        var names = new List<byte[]>();
        for (var cursor = x.GetIndexes().Elements.First; cursor.IsFound && budget.Visit(IndexReader.SortCost); cursor.MoveNext())
            if (!new IndexEntry(cursor.Value).IsAlias) names.Add(NameTree.At(cursor).ToArray());
        names.Sort(static (left, right) => left.AsSpan().SequenceCompareTo(right));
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
        for (var block = reader.Content.Fields[field.Ordinal].First; block.IsFound && !reader.Budget.IsExhausted; block.MoveNext())
        {
            PostingLists.MoveToLast(ref block);
            var tag = PostingLists.TermAt(block).ToArray();
            if (!reader.Budget.Visit(IndexReader.SortCost) || !reader.Budget.Allocate(HeapSize.OfBytes(tag.Length))) break;
            if (!hasExpired || reader.Find(new TermsNode([field], new TermPattern(PatternKind.Exact, tag))).Count > 0) tags.Add(tag);
        }

        x.Reply.Set(tags.Count);
        foreach (var tag in tags) x.Reply.Bulk(Terms.TextOf(tag).AsSpan());
        return null;
    }
}

/// <summary>Has the members that clients read, in Redis's order. Those about Redis's own data structures are left out.</summary>
internal sealed class FtInfo() : IndexRead(649, "FT.INFO index", "Returns the definition and the size of an index.")
{
    private const double Megabyte = 1024 * 1024;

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
        var progress = reader is not null ? 1 : x.IsInLog ? 0 : listed.Index.Progress;
        foreach (var isResp3 in x.Reply.PerProtocol())
        {
            x.Reply.Map(DefinitionReply.MembersOf(listed.Index.Definition) + 9);
            DefinitionReply.Write(x.Reply, listed.Name, listed.Index.Definition, isResp3);
            WriteSizes(x.Reply, reader);
            x.Reply.Field("indexing", isIndexing ? 1 : 0);
            x.Reply.Bulk("percent_indexed"u8);
            x.Reply.Double(progress);
            WriteFailures(x.Reply, reader?.Content.Failures ?? default, !x.IsInLog && reader is null && x.Read.State!.Indexes.LacksMemory);
        }

        return null;
    }

    private static void WriteSizes(ReplyWriter reply, IndexReader? reader)
    {
        reply.Field("num_docs", reader?.DocumentCount ?? 0);
        reply.Field("max_doc_id", reader?.DocumentCount ?? 0);
        reply.Field("num_terms", reader?.Content.TermCount ?? 0);
        reply.Field("num_records", reader?.Content.PostingCount ?? 0);
        reply.Bulk("total_index_memory_sz_mb"u8);
        reply.Double((reader?.Content.MemoryBytes ?? 0) / Megabyte);
        reply.Field("hash_indexing_failures", reader?.Content.Failures.Count ?? 0);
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
        reply.Bulk(first.IsFound ? first.Key : "N/A"u8);
        reply.Field("background indexing status", lacksMemory ? "OOM failure" : "OK");
    }
}
