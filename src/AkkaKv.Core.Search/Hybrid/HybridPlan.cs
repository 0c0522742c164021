using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Hybrid;

/// <summary>
/// A hybrid query whose names are resolved. Its columns follow from the definition and the command, so they are the same in all shards.
/// Those of the scores stay empty until the fusion.
/// </summary>
internal sealed class HybridPlan
{
    private readonly HybridOptions _options;
    private readonly IndexDefinition _definition;
    private readonly PipelineRun _run;
    private readonly Pipeline _pipeline;
    private readonly SortedList<int, Func<HybridScores, double?>> _scoreColumns = [];

    private HybridPlan(HybridOptions options, Subqueries subqueries, IndexDefinition definition, PipelineRun run)
    {
        _options = options;
        _definition = definition;
        _run = run;
        Subqueries = subqueries;
        Documents = new DocumentRows(definition, run, options.Query);
        _pipeline = new Pipeline(Documents, options.Query, run);
    }

    public Subqueries Subqueries { get; }

    public DocumentRows Documents { get; }

    private static ReadOnlySpan<byte> ScoreName => "__score"u8;

    /// <summary>Returns null if the run has stopped.</summary>
    public static HybridPlan? Parse(RequestArguments arguments, IndexDefinition definition, QueryContext context, PipelineRun run)
    {
        var options = new HybridOptions(definition, context);
        run.Fail(options.Read(arguments, run.Budget));
        if (run.IsStopped || Subqueries.Parse(options, definition, run) is not { } subqueries) return null;
        var plan = new HybridPlan(options, subqueries, definition, run);
        plan.ResolveSteps();
        return run.IsStopped ? null : plan;
    }

    /// <summary>Fuses the candidates of all stores, and passes their rows through the steps.</summary>
    /// <param name="read">Returns the rows of documents as they are asked for, so that those after a LIMIT cost nothing.</param>
    public AggregateResult Finish<TSource>(List<Candidate<TSource>> candidates, Func<IEnumerable<TSource>, IEnumerable<Value[]>> read)
    {
        var fused = Subqueries.Fusion.Fuse(candidates);
        if (!_options.Steps.SortsDocuments) fused = [.. fused.OrderByDescending(static one => one.Scores.Combined)];
        _run.Total = fused.Count;
        _options.Query.Context.Profiler?.EndStage("Hybrid Merger", fused.Count);

        var rows = read(fused.Select(static one => one.Source)).Zip(fused, (row, one) => WithScores(row, one.Scores));
        return AggregateResult.Of(_pipeline.Transform(rows, isPaged: false), _pipeline.Columns, _run);
    }

    private void ResolveSteps()
    {
        AddSteps(_options.Steps.Loads);
        if (_options.Steps.Loads is [])
        {
            Documents.Load([.. DocumentProperties.KeyName], [.. DocumentProperties.KeyName]);
            if (_options.Combination.ScoreName is null) Documents.Columns.Add([.. ScoreName]);
        }

        AddScore(_options.TextScoreName, static scores => scores.Text);
        AddScore(_options.Vector.ScoreName, static scores => scores.Vector);
        AddScore(_options.Combination.ScoreName, static scores => scores.Combined);
        AddSteps(_options.Steps.AfterLoads);

        // After LOAD *, the first step that names the score adds its column.
        if (Documents.Columns.Find(ScoreName) is { } column) _scoreColumns.TryAdd(column, static scores => scores.Combined);
    }

    private void AddSteps(IEnumerable<Action<Pipeline>> steps)
    {
        foreach (var addStep in steps.TakeWhile(_ => !_run.IsStopped)) addStep(_pipeline);
    }

    /// <param name="name">Null if the query does not ask for the score.</param>
    private void AddScore(byte[]? name, Func<HybridScores, double?> select)
    {
        if (name is null) return;
        var isOfDocument = _definition.FindField(name) is not null || name.AsSpan().SequenceEqual(DocumentProperties.KeyName);
        var isLoaded = isOfDocument && Documents.Columns.Find(name) is not null;
        if (isLoaded || !_scoreColumns.TryAdd(Documents.Columns.Add(name), select))
            _run.Fail($"Could not create score alias, name already exists in query: `{BoundedText.Quote(name)}`");
    }

    private Value[] WithScores(Value[] row, HybridScores scores)
    {
        foreach (var (column, select) in _scoreColumns) row[column] = select(scores) is { } score ? Value.Of(score) : default;
        return row;
    }
}
