using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>One step of a pipeline, which runs once. It knows only rows, and nothing of documents or indexes.</summary>
internal interface IStep
{
    /// <summary>Redis's name for the step, which FT.PROFILE shows.</summary>
    string Name { get; }

    /// <summary>Transforms rows as they are asked for. A row is valid until the next is taken, and its taker may change it.</summary>
    IEnumerable<Value[]> Transform(IEnumerable<Value[]> rows, PipelineRun run);
}

internal sealed class ApplyStep(Expression expression, int column) : IStep
{
    public string Name => "Projector";

    public IEnumerable<Value[]> Transform(IEnumerable<Value[]> rows, PipelineRun run)
    {
        foreach (var row in rows)
        {
            row[column] = run.Evaluate(expression, row);
            if (!run.Budget.Visit(1) || run.IsStopped) break;
            yield return row;
        }
    }
}

internal sealed class FilterStep(Expression condition) : IStep
{
    public string Name => "Filter";

    public IEnumerable<Value[]> Transform(IEnumerable<Value[]> rows, PipelineRun run)
    {
        foreach (var row in rows)
        {
            var isKept = run.Evaluate(condition, row).IsTrue;
            if (!run.Budget.Visit(1) || run.IsStopped) break;
            if (isKept) yield return row;
            else run.Total--;
        }
    }
}

/// <param name="readsAll">True to take the rows after the last one too, so that a FILTER before this step counts them.</param>
internal sealed class LimitStep(RowRange range, bool readsAll) : IStep
{
    public string Name => "Pager/Limiter";

    public RowRange Range => range;

    public IEnumerable<Value[]> Transform(IEnumerable<Value[]> rows, PipelineRun run)
    {
        var index = 0L;
        foreach (var row in rows)
        {
            if (!run.Budget.Visit(1)) break;
            if (index >= range.Offset && index < range.End) yield return row;
            if (++index >= range.End && !readsAll) break;
        }
    }
}

/// <summary>The arguments of LIMIT.</summary>
internal readonly record struct RowRange(long Offset, long Count)
{
    public static RowRange All => new(0, long.MaxValue);

    public long End => Offset + Math.Min(Count, long.MaxValue - Offset);
}

internal sealed class SortStep(RowOrder order, bool reversesTies) : IStep
{
    public string Name => "Sorter";

    /// <summary>The number of rows that the step passes on; null for all.</summary>
    public long? CountMax { get; set; }

    /// <summary>True in a shard's part. It keeps the order of its input, by which the merging server breaks ties.</summary>
    public bool OnlySelects { get; set; }

    public IEnumerable<Value[]> Transform(IEnumerable<Value[]> rows, PipelineRun run)
    {
        var top = new TopRows(order, CountMax ?? long.MaxValue, run) { ReversesTies = reversesTies };
        foreach (var row in rows) top.Add(row);
        foreach (var row in OnlySelects ? top.ToSelected() : top.ToSorted())
        {
            if (run.IsStopped) break;
            yield return row;
        }
    }
}
