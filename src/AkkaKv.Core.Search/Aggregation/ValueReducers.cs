using System.Runtime.InteropServices;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>MIN and MAX. A string that spells a number counts as that number.</summary>
internal sealed class ExtremeReducer(int column, bool isMax, Features features) : Reducer<Value>
{
    /// <summary>The result for a group without values.</summary>
    private readonly Value _ofNone =
        features.HasCorrectedQueries ? Value.Of(isMax ? double.NegativeInfinity : double.PositiveInfinity) : Value.Null;

    public override void Add(int group, Value[] row, PipelineRun run)
    {
        ref var best = ref StateOf(group);
        var value = run.NumberOf(row[column]) is { } number ? Value.Of(number) : row[column];
        if (!run.Budget.Compare(value.Size) || RowOrder.Compare(value, best, isMax) >= 0) return;
        best = value;
        if (value.Kind != ValueKind.Number) run.KeepRow();
    }

    public override Value ResultOf(int group, PipelineRun run) => StateOf(group).IsNull ? _ofNone : StateOf(group);
}

/// <param name="by">The column that decides which row is first; null for the row that comes first.</param>
internal sealed class FirstValueReducer(int column, int? by, bool isDescending) : Reducer<(Value Result, Value Key)>
{
    public override void Add(int group, Value[] row, PipelineRun run)
    {
        ref var first = ref StateOf(group);
        var key = by is { } other ? row[other] : default;
        if (first.Result.Kind == ValueKind.Missing || (run.Budget.Compare(key.Size) && RowOrder.Compare(key, first.Key, isDescending) < 0))
        {
            first = (row[column].IsNull ? Value.Null : row[column], key);
            run.KeepRow();
        }
    }

    public override Value ResultOf(int group, PipelineRun run) => StateOf(group).Result;
}

internal sealed class DistinctCountReducer(int column) : Reducer<long>
{
    private DistinctTuples? _seen;

    public override void Add(int group, Value[] row, PipelineRun run) =>
        StateOf(group) += !row[column].IsNull && (_seen ??= new DistinctTuples(run)).TryAdd([Value.Of(group), row[column]], out _) ? 1 : 0;

    public override Value ResultOf(int group, PipelineRun run) => Value.Of(StateOf(group));
}

/// <summary>TOLIST: the different values, in the order in which they first appear. A list counts as its items.</summary>
internal sealed class ListReducer(int column) : Reducer<List<Value>>
{
    private DistinctTuples? _seen;

    public override void Add(int group, Value[] row, PipelineRun run)
    {
        var values = StateOf(group) ??= [];
        _seen ??= new DistinctTuples(run);
        foreach (var value in row[column].Kind == ValueKind.List ? row[column].Items : row.AsSpan(column, 1))
        {
            if (!_seen.TryAdd([Value.Of(group), value], out _) || value.IsNull || !run.Budget.Allocate(2 * Value.Bytes)) continue;
            values.Add(value);
            run.KeepRow();
        }
    }

    public override Value ResultOf(int group, PipelineRun run) => run.NewList(CollectionsMarshal.AsSpan(StateOf(group)));
}

/// <summary>RANDOM_SAMPLE, by reservoir sampling.</summary>
internal sealed class SampleReducer(int column, long size) : Reducer<(List<Value>? Sample, long Seen)>
{
    public override void Add(int group, Value[] row, PipelineRun run)
    {
        ref var state = ref StateOf(group);
        if (row[column].IsNull) return;
        var sample = state.Sample ??= [];
        if (state.Seen++ < size && run.Budget.Allocate(2 * Value.Bytes)) sample.Add(row[column]);
        else if (run.RandomBelow(state.Seen) is var index && index < sample.Count) sample[(int)index] = row[column];
        else return;
        run.KeepRow();
    }

    public override Value ResultOf(int group, PipelineRun run) => run.NewList(CollectionsMarshal.AsSpan(StateOf(group).Sample));
}

/// <summary>COLLECT: the rows of a group, as maps.</summary>
/// <param name="selected">The columns in each map; null for all.</param>
internal sealed class CollectReducer(Columns columns, int[]? selected, RowOrder order, RowRange range, bool isDistinct) : Reducer<TopRows>
{
    private DistinctTuples? _seen;

    public override void Add(int group, Value[] row, PipelineRun run) =>
        (StateOf(group) ??= new TopRows(order, isDistinct ? long.MaxValue : range.End, run)).Add(row);

    public override Value ResultOf(int group, PipelineRun run)
    {
        var (maps, index) = (new List<Value>(), 0L);
        foreach (var row in StateOf(group)!.ToSorted())
        {
            if (index == range.End || run.IsStopped) break;
            var map = run.NewList(columns.PairsOf(row, selected), ValueKind.Map);
            var isNew = !isDistinct || (_seen ??= new DistinctTuples(run)).TryAdd([Value.Of(group), map], out _);
            if (isNew && index++ >= range.Offset) maps.Add(map);
        }

        return run.NewList(CollectionsMarshal.AsSpan(maps));
    }
}
