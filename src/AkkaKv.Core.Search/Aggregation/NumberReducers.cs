using System.Numerics;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Aggregation;

internal sealed class CountReducer : Reducer<long>
{
    public override void Add(int group, Value[] row, PipelineRun run) => StateOf(group)++;

    public override Value ResultOf(int group, PipelineRun run) => Value.Of(StateOf(group));
}

/// <summary>SUM and AVG. Like the other reducers of numbers, it skips any other value.</summary>
internal sealed class SumReducer(int column, bool isAverage) : Reducer<(double Sum, long Count)>
{
    public override void Add(int group, Value[] row, PipelineRun run)
    {
        ref var state = ref StateOf(group);
        if (run.NumberOf(row[column]) is { } number) state = (state.Sum + number, state.Count + 1);
    }

    public override Value ResultOf(int group, PipelineRun run) => Value.Of(StateOf(group).Sum / (isAverage ? StateOf(group).Count : 1));
}

/// <summary>The standard deviation of a sample, by Welford's method.</summary>
internal sealed class DeviationReducer(int column) : Reducer<(double Mean, double Squares, long Count)>
{
    public override void Add(int group, Value[] row, PipelineRun run)
    {
        ref var state = ref StateOf(group);
        if (run.NumberOf(row[column]) is not { } number) return;
        var mean = state.Mean + ((number - state.Mean) / (state.Count + 1));
        state = (mean, state.Squares + ((number - state.Mean) * (number - mean)), state.Count + 1);
    }

    public override Value ResultOf(int group, PipelineRun run) =>
        Value.Of(StateOf(group) is (_, var squares, > 1 and var count) ? Math.Sqrt(squares / (count - 1)) : 0);
}

/// <summary>The smallest number that at least a fraction of the numbers do not exceed.</summary>
internal sealed class QuantileReducer(int column, double fraction) : Reducer<List<double>>
{
    public override void Add(int group, Value[] row, PipelineRun run)
    {
        var numbers = StateOf(group) ??= [];
        if (run.NumberOf(row[column]) is { } number && run.Budget.Allocate(2 * sizeof(double))) numbers.Add(number);
    }

    public override Value ResultOf(int group, PipelineRun run)
    {
        var numbers = StateOf(group)!;
        var comparisons = (long)numbers.Count * BitOperations.Log2((uint)numbers.Count);
        if (numbers.Count == 0 || !run.Budget.Scan(2 * comparisons)) return Value.Of(double.NaN);
        numbers.Sort();
        return Value.Of(numbers[Math.Max(0, (int)Math.Ceiling(fraction * numbers.Count) - 1)]);
    }
}
