using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>
/// Makes one row of all rows with equal keys, in the order of their first rows. A row with a list as a key is in the group of each item.
/// </summary>
/// <param name="keys">The columns of the keys in the input. In the output they come first, and the results of the reducers next.</param>
internal sealed class GroupStep(int[] keys, Reducer[] reducers, Columns output) : IStep
{
    /// <summary>The memory of the state that a reducer has for a group, without the values that it collects.</summary>
    private const int StateBytes = 128;
    private const int ReducerCost = 2;

    private readonly List<Value[]> _groups = [];
    private readonly Value[] _key = new Value[keys.Length];

    /// <summary>For each key that is a list, the index of the current item.</summary>
    private readonly int[] _items = new int[keys.Length];

    public string Name => "Grouper";

    public IEnumerable<Value[]> Transform(IEnumerable<Value[]> rows, PipelineRun run)
    {
        var numbers = new DistinctTuples(run);
        foreach (var row in rows)
        {
            do Add(row, numbers, run);
            while (!run.IsStopped && MoveToNextItems(row));
        }

        run.Total = _groups.Count;
        var result = new Value[output.Count];
        for (var group = 0; group < _groups.Count && run.Budget.Visit(ReducerCost * (long)result.Length); group++)
        {
            _groups[group].CopyTo(result, 0);
            for (var i = 0; i < reducers.Length && !run.IsStopped; i++) result[keys.Length + i] = reducers[i].ResultOf(group, run);
            if (run.IsStopped) break;
            yield return result;
        }
    }

    private void Add(Value[] row, DistinctTuples numbers, PipelineRun run)
    {
        if (!run.Budget.Visit(keys.Length + (ReducerCost * (long)reducers.Length))) return;
        for (var i = 0; i < keys.Length; i++)
        {
            var value = row[keys[i]];
            if (value.Kind == ValueKind.List) value = value.Items.ElementAtOrDefault(_items[i]);
            _key[i] = value.Kind == ValueKind.Missing ? Value.Null : value;
        }

        var isNew = numbers.TryAdd(_key, out var group);
        if (isNew) run.KeepRow();
        if (isNew && run.Budget.Allocate((Value.Bytes * (keys.Length + 1L)) + (StateBytes * (long)reducers.Length))) _groups.Add([.. _key]);
        for (var i = 0; i < reducers.Length && !run.IsStopped; i++) reducers[i].Add(group, row, run);
    }

    /// <summary>Moves to the next combination of the lists' items. After the last, it returns false and is at the first again.</summary>
    private bool MoveToNextItems(Value[] row)
    {
        for (var i = keys.Length - 1; i >= 0; i--)
        {
            if (row[keys[i]] is { Kind: ValueKind.List, Items.Length: var count } && ++_items[i] < count) return true;
            _items[i] = 0;
        }

        return false;
    }
}
