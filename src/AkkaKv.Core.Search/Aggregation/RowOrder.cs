using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>Orders rows by some of their columns. A row without a value comes last in both directions.</summary>
internal sealed class RowOrder((int Column, bool IsDescending)[] keys)
{
    public bool IsEmpty => keys is [];

    public bool EndsDescending => keys is [.., (_, true)];

    public static int Compare(in Value left, in Value right, bool isDescending) =>
        left.IsNull || right.IsNull ? left.IsNull.CompareTo(right.IsNull)
        : isDescending ? Value.Compare(right, left)
        : Value.Compare(left, right);

    public int Compare(Value[] left, Value[] right)
    {
        foreach (var (column, isDescending) in keys)
            if (Compare(left[column], right[column], isDescending) is not 0 and var order) return order;
        return 0;
    }

    /// <summary>Returns the most elements that it costs to compare a row with another.</summary>
    public long CostOf(Value[] row)
    {
        var cost = 1L;
        foreach (var (column, _) in keys) cost += 1 + (row[column].Size / Limits.ElementBytes);
        return cost;
    }
}
