using AkkaKv.Core.Search.Expressions;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>
/// Collects the steps of an aggregation, and resolves the names in them. A name that cannot be resolved fails the run, and the steps must
/// then not be used.
/// </summary>
internal sealed class Pipeline(DocumentRows documents, QueryOptions options, PipelineRun run) : IExpressionScope
{
    /// <summary>The most steps. Each is a level of recursion when a row is taken, and may nest lists more deeply.</summary>
    public const int StepsMax = 256;

    /// <summary>As in Redis, this many rows remain of a SORTBY that has neither MAX nor LIMIT.</summary>
    private const int DefaultSortCount = 10;

    private readonly List<IStep> _steps = [];

    /// <summary>True if a FILTER follows the last GROUPBY, so that the number of rows is known only when all have been taken.</summary>
    private bool _isFiltered;

    /// <summary>The columns after the steps so far.</summary>
    public Columns Columns { get; private set; } = documents.Columns;

    public Features Features => options.Context.Features;

    public bool HasConversions => Features.HasCorrectedQueries;

    private bool IsGrouped => Columns != documents.Columns;

    /// <summary>The first steps, which look at one row at a time.</summary>
    private List<IStep> RowSteps => [.. _steps.TakeWhile(static step => step is ApplyStep or FilterStep)];

    public int? FindProperty(ReadOnlySpan<byte> name) =>
        Columns.Find(name) ?? (IsGrouped ? null : documents.TryAdd(name.ToArray(), mayLoad: false));

    public byte[]? FindParameter(ReadOnlySpan<byte> name) => options.Parameters.GetValueOrDefault(BoundedText.KeyOf(name));

    /// <summary>Returns the column of a property that a step or a reducer names.</summary>
    public int ColumnOf(byte[] name)
    {
        var column = Columns.Find(name) ?? (IsGrouped ? null : documents.TryAdd(name, mayLoad: true));
        if (column is null) run.Fail($"Property `{BoundedText.Quote(name)}` not loaded nor in {(IsGrouped ? "pipeline" : "schema")}");
        return column ?? 0;
    }

    public RowOrder OrderOf(List<(byte[] Name, bool IsDescending)> keys) =>
        new([.. keys.Select(key => (ColumnOf(key.Name), key.IsDescending))]);

    /// <param name="properties">Null for all.</param>
    public void Load(List<(byte[] Identifier, byte[] Name)>? properties)
    {
        if (IsGrouped) run.Fail("LOAD cannot be applied after GROUPBY");
        if (properties is null) documents.LoadAll();
        foreach (var (identifier, name) in (properties ?? []).TakeWhile(_ => !run.IsStopped)) documents.Load(identifier, name);
    }

    public void Apply(byte[] expression, byte[] name) => _steps.Add(new ApplyStep(Parse(expression), Columns.Add(name)));

    public void Filter(byte[] condition)
    {
        _steps.Add(new FilterStep(Parse(condition)));
        _isFiltered = true;
    }

    /// <summary>As in Redis, a LIMIT right before a SORTBY applies to the sorted rows.</summary>
    public void Sort(RowOrder order, long? countMax)
    {
        // SORTBY 0 sorts nothing, and so has no default count.
        if (order.IsEmpty && Features.HasCorrectedQueries) countMax ??= long.MaxValue;
        var isLimited = _steps is [.., LimitStep] and not [.., SortStep, LimitStep];
        var reversesTies = !IsGrouped && TieOrder.At(Features, order.EndsDescending).IsReversed;
        _steps.Insert(_steps.Count - (isLimited ? 1 : 0), new SortStep(order, reversesTies) { CountMax = countMax });
    }

    public void Limit(RowRange range) => _steps.Add(new LimitStep(range, readsAll: _isFiltered));

    public void Group(List<byte[]> keys, List<(byte[] Name, Reducer Reducer)> reducers)
    {
        var output = new Columns(run);
        foreach (var name in keys.Concat(reducers.Select(static one => one.Name)))
        {
            if (output.Find(name) is not null) run.Fail($"Property `{BoundedText.Quote(name)}` specified more than once");
            output.Add(name);
        }

        _steps.Add(new GroupStep([.. keys.Select(ColumnOf)], [.. reducers.Select(static one => one.Reducer)], output));
        (Columns, _isFiltered) = (output, false);
    }

    /// <summary>Passes rows through all steps.</summary>
    /// <param name="isPaged">True if the client reads the result through a cursor, and so wants all sorted rows.</param>
    /// <param name="areParts">True if the rows come from <see cref="TransformPart"/>.</param>
    public IEnumerable<Value[]> Transform(IEnumerable<Value[]> rows, bool isPaged, bool areParts = false)
    {
        rows = Measure("Loader", rows);
        for (var i = areParts ? RowSteps.Count : 0; i < _steps.Count; i++)
        {
            if (_steps[i] is SortStep sort) Bound(sort, _steps[(i + 1)..], isPaged);
            rows = Pass(rows, _steps[i]);
        }

        return rows;
    }

    /// <summary>
    /// Passes one shard's rows through the first steps, which need no other rows. If a SORTBY or LIMIT follows, it then drops the rows that
    /// this would drop among all.
    /// </summary>
    public IEnumerable<Value[]> TransformPart(IEnumerable<Value[]> rows, bool isPaged)
    {
        var steps = RowSteps;
        var next = _steps.ElementAtOrDefault(steps.Count);
        if (next is SortStep sort)
        {
            Bound(sort, _steps[(steps.Count + 1)..], isPaged);
            sort.OnlySelects = true;
            if (sort.CountMax is not null) steps.Add(sort);
        }

        if (next is LimitStep { Range.End: var end })
            steps.Add(new LimitStep(new RowRange(0, end), readsAll: steps.Exists(static step => step is FilterStep)));
        return steps.Aggregate(Measure("Loader", rows), Pass);
    }

    /// <summary>Lets a sort keep only the rows that the later steps use.</summary>
    private static void Bound(SortStep sort, List<IStep> later, bool isPaged)
    {
        if (later.Find(static step => step is not ApplyStep) is LimitStep limit)
            sort.CountMax = Math.Min(sort.CountMax ?? long.MaxValue, limit.Range.End);
        else if (!isPaged && later.TrueForAll(static step => step is ApplyStep or FilterStep))
            sort.CountMax ??= DefaultSortCount;
    }

    private IEnumerable<Value[]> Pass(IEnumerable<Value[]> rows, IStep step) => Measure(step.Name, step.Transform(rows, run));

    private IEnumerable<Value[]> Measure(string name, IEnumerable<Value[]> rows) => options.Context.Profiler?.Measure(name, rows) ?? rows;

    private Expression Parse(byte[] text)
    {
        run.Fail(ExpressionParser.Parse(text, this, run.Budget, out var expression));
        return expression;
    }
}
