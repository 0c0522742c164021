using System.Numerics;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>
/// Keeps the first rows of an order; equal ones stay as they came. It holds up to twice as many, and then drops the worse half. The charges
/// follow from the rows, and not from the comparisons that the runtime's sort happens to make.
/// </summary>
internal sealed class TopRows(RowOrder order, long countMax, PipelineRun run)
{
    private const int RowBytes = 64;

    private readonly List<(Value[] Row, long Number)> _rows = [];

    /// <summary>A row that is not before this one is not among the first; null until rows have been dropped.</summary>
    private Value[]? _last;
    private long _added;

    public void Add(Value[] row)
    {
        var cost = order.CostOf(row);
        if (!run.Budget.Visit(cost) || countMax == 0 || (_last is not null && order.Compare(row, _last) >= 0)) return;
        var (comparisons, bytes) = (1 + BitOperations.Log2((uint)_rows.Count), RowBytes + (Value.Bytes * (long)row.Length));

        // After the first drop, a row takes the memory of an earlier one.
        if (!run.Budget.Visit(comparisons * cost) || !(_last is null ? run.Budget.Allocate(bytes) : run.Budget.Compare(bytes))) return;
        foreach (ref readonly var value in row.AsSpan())
            if (value.Kind == ValueKind.Map && !run.Budget.Allocate((long)Value.ItemBytes * value.Items.Length)) return;
        _rows.Add(([.. row], _added++));
        if (_rows.Count / 2 < countMax) return;
        SortAndDrop();
        _last = _rows[^1].Row;
    }

    public IEnumerable<Value[]> ToSorted()
    {
        if (run.IsStopped) return [];
        SortAndDrop();
        return _rows.Select(static one => one.Row);
    }

    private void SortAndDrop()
    {
        _rows.Sort((left, right) => order.Compare(left.Row, right.Row) is not 0 and var by ? by : left.Number.CompareTo(right.Number));
        if (_rows.Count > countMax) _rows.RemoveRange((int)countMax, _rows.Count - (int)countMax);
    }
}
