using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>
/// Has the members that clients read. node-redis 4 reads them by position, and throws if there are too few, so those up to the stop words
/// have a fixed order.
/// </summary>
internal sealed class FtInfo() : ShardedRead(649, "FT.INFO index", "Returns the definition and the size of an index.")
{
    private const double Megabyte = 1024 * 1024;

    /// <summary>The members besides the definition, the counts, the sizes, the counters and the warnings.</summary>
    private const int OtherMembers = 5;

    /// <summary>It reports the progress of a build instead of waiting for it.</summary>
    public override bool MustWaitFor(IndexSnapshot index) => index.IsBehind && index.Listed?.Index.IsBuilt != false;

    public override string? WritePart(in Execution x, RequestArguments arguments, IndexSnapshot index, PartWriter part)
    {
        IndexFigures.Of(x, index, part.Budget, part.Slots).Write(part);
        return null;
    }

    /// <summary>Programs look for the words of Redis 7 or those of Redis 8, to decide whether to create their index.</summary>
    protected override string UnknownError(ReadOnlySpan<byte> name, Features features) =>
        WithNoSuchIndex("Unknown index name", name, features);

    protected override string? Read(ref Execution x, IndexSnapshot index, WorkBudget budget)
    {
        var figures = IndexFigures.Of(x, index, budget, slots: null);
        if (budget.Visit(index.Listed!.Index.Encoded.Length)) Write(x.Reply, index.Listed, figures, QueryContext.Of(x, index.Listed));
        return null;
    }

    public override string? Merge(ref Execution x, scoped RequestArguments arguments, MergeInput input)
    {
        Write(x.Reply, input.Index, IndexFigures.Sum(input.Parts), input.Context);
        return null;
    }

    private static void Write(ReplyWriter reply, ListedIndex index, IndexFigures figures, QueryContext context)
    {
        (string Name, long Value)[] counts =
        [
            ("num_docs", figures[Figure.Documents]), ("max_doc_id", figures[Figure.Documents]), ("num_terms", figures[Figure.Terms]),
            ("num_records", figures[Figure.Postings]),
        ];
        var (definition, sizes) = (index.Index.Definition, SizesOf(figures));
        var counters = new CountersReply(context);
        var warnings = new WarningsReply(definition, context.Features);
        var members = DefinitionReply.MembersOf(definition) + counts.Length + sizes.Length + OtherMembers;
        foreach (var isResp3 in reply.PerProtocol())
        {
            reply.Map(members + counters.Members + warnings.Members);
            DefinitionReply.Write(reply, index.Name, definition, isResp3);
            foreach (var (name, count) in counts) reply.Field(name, count);
            foreach (var (name, size) in sizes) WriteFigure(reply, name, size);
            reply.Field("hash_indexing_failures", figures[Figure.Failures]);
            reply.Field("indexing", Math.Min(1, figures[Figure.Builds]));
            WriteFigure(reply, "percent_indexed", figures.Progress);
            counters.WriteStatistics(reply);
            DefinitionReply.WriteStopWords(reply, definition);
            WriteFigure(reply, "total_index_memory_sz_mb", figures[Figure.MemoryBytes] / Megabyte);
            WriteFailures(reply, figures);
            counters.WriteRest(reply);
            warnings.Write(reply);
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
