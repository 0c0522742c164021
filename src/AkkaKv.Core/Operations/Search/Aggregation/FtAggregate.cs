using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Aggregation;

namespace AkkaKv.Core.Operations.Search;

internal sealed class FtAggregate() : IndexQuery(
    651,
    "FT.AGGREGATE index query [VERBATIM] [LOAD count field [field ...]] [APPLY expression AS name] [FILTER expression] "
        + "[GROUPBY count property [property ...] [REDUCE function count argument [argument ...] [AS name]]] "
        + "[SORTBY count property [ASC|DESC] [MAX num]] [LIMIT offset num] [WITHCURSOR [COUNT size] [MAXIDLE milliseconds]] "
        + "[ADDSCORES] [SCORER scorer] [PARAMS count name value [name value ...]] [DIALECT dialect]",
    "Groups, sorts and transforms the documents that match a query.")
{
    protected override string? Read(ref Execution x, IndexReader reader)
    {
        var options = new AggregateOptions();
        if (options.Read(x.Arguments, reader.Definition, reader.Budget) is { } badOption) return badOption;
        var handover = x.IsInLog ? null : x.Read.Inputs.Cursor;
        if (options.Cursor is not null && handover is null) return "ERR WITHCURSOR is not allowed in a script or transaction; use LIMIT";
        if (QueryParser.Parse(x[2], reader.Definition, options.Query, reader.Budget, out var query) is { } badQuery) return badQuery;

        var ids = query.Find(reader);
        var run = new PipelineRun(reader.Budget, reader.Comparer, x.RandomSeed) { Total = ids.Count };
        var documents = new DocumentRows(reader, run, listsMatches: options.Query.Dialect >= 3);
        foreach (var distances in query.Distances) documents.Add(distances.Name!, distances);
        if (options.AddsScores) documents.Add("__score"u8.ToArray(), new Scores(reader, query.Filter, ids, options.Query));
        var pipeline = new Pipeline(documents, options.Query, run);
        foreach (var addStep in options.Steps.TakeWhile(_ => !run.IsStopped)) addStep(pipeline);
        if (run.IsStopped) return run.Error;

        var hits = DocumentOrder.Sort(reader, ids, query.Nearest?.Distances);
        var rows = pipeline.Transform(documents.Read(hits), isPaged: options.Cursor is not null);
        var result = AggregateResult.Of(rows, pipeline.Columns, run);
        if (run.IsStopped) return run.Error;
        if (options.Cursor is { } cursor) handover!.Cursor = new AggregateCursor(result, cursor, reader.Definition.Prefixes);
        else result.Write(x.Reply, ..);
        return null;
    }
}
