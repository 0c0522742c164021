using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

internal sealed class FtAggregate() : IndexQuery(
    651,
    "FT.AGGREGATE index query [VERBATIM] [LOAD count field [field ...]] [APPLY expression AS name] [FILTER expression] "
        + "[GROUPBY count property [property ...] [REDUCE function count argument [argument ...] [AS name]]] "
        + "[SORTBY count property [ASC|DESC] [MAX num]] [LIMIT offset num] [WITHCURSOR [COUNT size] [MAXIDLE milliseconds]] "
        + "[ADDSCORES] [SCORER scorer] [PARAMS count name value [name value ...]] [FORMAT STRING|EXPAND] [DIALECT dialect]",
    "Groups, sorts and transforms the documents that match a query.")
{
    /// <summary>A reply in the log has the rows in both protocols.</summary>
    protected override int Overhead => 2;

    public override string? Read(ref Execution x, scoped RequestArguments arguments, IndexReader reader)
    {
        var handover = x.IsInLog ? null : x.Read.Handover;
        var options = new AggregateOptions(reader.Context);
        if (Parse(arguments, reader.Definition, options, reader.Budget, handover is not null, out var query) is { } error) return error;
        if (ExpandedValue.Check(x, options.Query, reader.Definition) is { } badFormat) return badFormat;

        var run = NewRun(reader, x.RandomSeed);
        var (documents, pipeline, hits) = Find(reader, options, query, run);
        if (run.IsStopped) return run.Error;
        var rows = pipeline.Transform(documents.Read(reader, hits), isPaged: options.Cursor is not null);
        return Reply(ref x, AggregateResult.Of(rows, pipeline.Columns, run, options.Query.IsExpanded), options, reader.Definition, run);
    }

    /// <summary>No step may see a document before the nearest of all shards are known, so with KNN the shards run none.</summary>
    public override string? WritePart(RequestArguments arguments, IndexReader reader, PartWriter part)
    {
        var options = new AggregateOptions(reader.Context);
        if (Parse(arguments, reader.Definition, options, reader.Budget, mayPage: true, out var query) is { } error) return error;
        var run = NewRun(reader, randomSeed: 0);
        var (documents, pipeline, hits) = Find(reader, options, query, run);
        if (run.IsStopped) return run.Error;
        var rows = PartRows.Read(documents, reader, hits);
        PartRows.Write(query.Nearest is null ? pipeline.TransformPart(rows, options.Cursor is not null) : rows, query, run, part);
        return run.Error;
    }

    public override string? Merge(ref Execution x, scoped RequestArguments arguments, MergeInput input)
    {
        var (index, context, parts, budget) = input;
        var definition = index.Index.Definition;
        var options = new AggregateOptions(context);
        if (Parse(arguments, definition, options, budget, x.Read.Handover is not null, out var query) is { } error)
            return error;
        if (ExpandedValue.Check(x, options.Query, definition) is { } badFormat) return badFormat;

        var run = new PipelineRun(budget, index.Index.Comparer, x.RandomSeed);
        var (documents, pipeline) = Plan(definition, options, query, scores: null, run);
        if (run.IsStopped) return run.Error;
        var merged = PartRows.Merge(parts, documents.Columns.Count, query, run);
        var rows = pipeline.Transform(merged, isPaged: options.Cursor is not null, areParts: query.Nearest is null);
        return Reply(ref x, AggregateResult.Of(rows, pipeline.Columns, run, options.Query.IsExpanded), options, definition, run);
    }

    private static PipelineRun NewRun(IndexReader reader, long randomSeed) =>
        new(reader.Budget, reader.Comparer, randomSeed) { ReleasesRows = reader.Context.Features.ChargesAllWork };

    private static string? Parse(
        RequestArguments arguments, IndexDefinition definition, AggregateOptions options, WorkBudget budget, bool mayPage, out Query query)
    {
        query = null!;
        if (options.Read(arguments, definition, budget) is { } badOption) return badOption;
        if (options.Cursor is not null && options.Query.Context.Profiler is not null) return "FT.PROFILE does not support cursor";
        if (options.Cursor is not null && !mayPage) return "ERR WITHCURSOR is not allowed in a script or transaction; use LIMIT";
        return QueryParser.Parse(arguments[2], definition, options.Query, budget, out query);
    }

    /// <summary>Finds the documents, in the order in which they enter the pipeline.</summary>
    private static (DocumentRows Documents, Pipeline Pipeline, IEnumerable<Hit> Hits) Find(
        IndexReader reader, AggregateOptions options, Query query, PipelineRun run)
    {
        var ids = query.Find(reader);
        run.Total = ids.Count;
        var scores = options.AddsScores ? new Scores(reader, query.Filter, ids, options.Query) : null;
        var (documents, pipeline) = Plan(reader.Definition, options, query, scores, run);
        return (documents, pipeline, run.IsStopped ? [] : DocumentOrder.Sort(reader, ids, query.Nearest?.Distances));
    }

    /// <summary>Resolves the steps. The columns follow from the definition and the command, so they are the same in all shards.</summary>
    private static (DocumentRows Documents, Pipeline Pipeline) Plan(
        IndexDefinition definition, AggregateOptions options, Query query, Scores? scores, PipelineRun run)
    {
        var documents = new DocumentRows(definition, run, options.Query);
        foreach (var distances in query.Distances) documents.Add(distances.Name!, distances);
        if (options.AddsScores) documents.Add("__score"u8.ToArray(), scores);
        var pipeline = new Pipeline(documents, options.Query, run);
        foreach (var addStep in options.Steps.TakeWhile(_ => !run.IsStopped)) addStep(pipeline);
        return (documents, pipeline);
    }

    private static string? Reply(
        ref Execution x, AggregateResult result, AggregateOptions options, IndexDefinition definition, PipelineRun run)
    {
        if (run.IsStopped) return run.Error;
        if (options.Cursor is { } cursor)
            x.Read.Handover!.Cursor = new AggregateCursor(result, cursor, definition.Prefixes) { Index = options.Query.Context.Counters };
        else
            result.Write(x.Reply, ..);
        return null;
    }
}
