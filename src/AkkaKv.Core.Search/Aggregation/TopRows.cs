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
    private (Value[] Row, long Number)? _last;
    private long _added;

    /// <summary>True if equal rows are in the reverse of the order in which they came.</summary>
    public bool ReversesTies { get; init; }

    public void Add(Value[] row)
    {
        var cost = order.CostOf(row);
        if (!run.Budget.Visit(cost) || countMax == 0 || (_last is { } last && Compare((row, _added), last) > 0)) return;
        var (comparisons, bytes) = (1 + BitOperations.Log2((uint)_rows.Count), RowBytes + (Value.Bytes * (long)row.Length));

        // After the first drop, a row takes the memory of an earlier one.
        if (!run.Budget.Visit(comparisons * cost) || !(_last is null ? run.Budget.Allocate(bytes) : run.Budget.Compare(bytes))) return;
        foreach (ref readonly var value in row.AsSpan())
            if (value.Kind == ValueKind.Map && !run.Budget.Allocate((long)Value.ItemBytes * value.Items.Length)) return;
        run.KeepRow();
        _rows.Add(([.. row], _added++));
        if (_rows.Count / 2 < countMax) return;
        SortAndDrop();
        _last = _rows[^1];
    }

    public IEnumerable<Value[]> ToSorted()
    {
        if (run.IsStopped) return [];
        SortAndDrop();
        return _rows.Select(static one => one.Row);
    }

    /// <summary>Returns the same rows as <see cref="ToSorted"/>, in the order in which they came.</summary>
    public IEnumerable<Value[]> ToSelected()
    {
        if (run.IsStopped) return [];
        SortAndDrop();
        _rows.Sort(static (left, right) => left.Number.CompareTo(right.Number));
        return _rows.Select(static one => one.Row);
    }

    private int Compare((Value[] Row, long Number) left, (Value[] Row, long Number) right) =>
        order.Compare(left.Row, right.Row) is not 0 and var by ? by : (ReversesTies ? -1 : 1) * left.Number.CompareTo(right.Number);

    private void SortAndDrop()
    {
        _rows.Sort(Compare);
        if (_rows.Count > countMax) _rows.RemoveRange((int)countMax, _rows.Count - (int)countMax);
    }
}
