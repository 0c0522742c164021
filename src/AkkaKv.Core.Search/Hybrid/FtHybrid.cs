using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Hybrid;

/// <summary>
/// Ranks documents by a text query and a vector together. A document that is within a window among all documents is also within that of
/// its shard, so the shards send only those, and the asking server ranks them as one store would.
/// </summary>
internal sealed class FtHybrid() : IndexQuery(
    705,
    "FT.HYBRID index SEARCH query [SCORER scorer] [YIELD_SCORE_AS name] VSIM field vector "
        + "[KNN count K k [EF_RUNTIME ef]] [RANGE count RADIUS radius [EPSILON epsilon]] [FILTER [count] query [POLICY ADHOC|BATCHES]] "
        + "[YIELD_SCORE_AS name] [COMBINE RRF|LINEAR count [CONSTANT constant] [ALPHA alpha BETA beta] [WINDOW window] "
        + "[YIELD_SCORE_AS name]] [LOAD count field [field ...]] "
        + "[GROUPBY count property [property ...] [REDUCE function count argument [argument ...] [AS name]]] [APPLY expression AS name] "
        + "[FILTER expression] [SORTBY count property [ASC|DESC]] [NOSORT] [LIMIT offset num] [PARAMS count name value [name value ...]]",
    "Returns the documents that best match a text query and a vector together.")
{
    private const int ReplyMembers = 4;

    public override int Level => FeatureLevel.V7;

    public override bool RunsInLog => false;

    public override string? Read(ref Execution x, scoped RequestArguments arguments, IndexReader reader)
    {
        var start = Now(reader.Context);
        var run = new PipelineRun(reader.Budget, reader.Comparer, x.RandomSeed);
        if (HybridPlan.Parse(arguments, reader.Definition, reader.Context, run) is not { } plan) return run.Error;

        var result = plan.Finish(plan.Subqueries.Find(reader), hits => plan.Documents.Read(reader, hits));
        if (!run.IsStopped) WriteReply(x.Reply, result, run.Total, reader.Context, start);
        return run.Error;
    }

    public override string? WritePart(RequestArguments arguments, IndexReader reader, PartWriter part)
    {
        var start = Now(reader.Context);
        var run = new PipelineRun(reader.Budget, reader.Comparer, randomSeed: 0);
        if (HybridPlan.Parse(arguments, reader.Definition, reader.Context, run) is not { } plan) return run.Error;

        var candidates = plan.Subqueries.Find(reader);
        PartCandidates.Write(candidates, plan.Documents.Read(reader, candidates.Select(static one => one.Source)), part);
        part.Add(Now(reader.Context) - start);
        return run.Error;
    }

    public override string? Merge(ref Execution x, scoped RequestArguments arguments, MergeInput input)
    {
        var (index, context, parts, budget) = input;
        var start = Now(context);
        var run = new PipelineRun(budget, index.Index.Comparer, x.RandomSeed);
        if (HybridPlan.Parse(arguments, index.Index.Definition, context, run) is not { } plan) return run.Error;

        var candidates = new List<Candidate<EncodedRow>>();
        var slowestPart = 0.0;
        foreach (var part in parts)
        {
            candidates.AddRange(PartCandidates.Read(part, budget));
            if (budget.IsExhausted) return null;
            slowestPart = double.MaxNumber(slowestPart, part.TakeDouble());
        }

        var result = plan.Finish(candidates, rows => EncodedRow.Decode(rows, plan.Documents.Columns.Count, run));
        if (!run.IsStopped) WriteReply(x.Reply, result, run.Total, context, start - slowestPart);
        return run.Error;
    }

    private static double Now(QueryContext context) => context.Local?.Clock() ?? 0;

    private static void WriteReply(ReplyWriter reply, AggregateResult result, long total, QueryContext context, double start)
    {
        // FT.PROFILE appends its report as one more member, which has no name in RESP2.
        var reports = context.Profiler is null ? 0 : 1;
        if (reply.IsResp3) reply.Map(ReplyMembers + reports);
        else reply.Array((2 * ReplyMembers) + reports);

        reply.Field("total_results", total);
        reply.Bulk("results"u8);
        result.WriteRows(reply);
        reply.Bulk("warnings"u8);
        reply.Array(0);
        reply.Bulk("execution_time"u8);
        reply.Double(ProfileReport.Time(Now(context) - start).Number);
    }
}
