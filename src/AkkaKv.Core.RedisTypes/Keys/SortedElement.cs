namespace AkkaKv.Core.RedisTypes.Keys;

/// <summary>An element and its sort key. Ties are ordered by the element's bytes, so that all replicas agree.</summary>
internal struct SortedElement
{
    public static readonly Comparison<SortedElement> CompareNumbers = static (left, right) =>
        left.Number != right.Number ? left.Number.CompareTo(right.Number) : left.Text.Span.SequenceCompareTo(right.Text.Span);

    public static readonly Comparison<SortedElement> CompareTexts = static (left, right) =>
    {
        var order = left.HasWeight.CompareTo(right.HasWeight);
        if (order == 0) order = left.Weight.Span.SequenceCompareTo(right.Weight.Span);
        return order != 0 ? order : left.Text.Span.SequenceCompareTo(right.Text.Span);
    };

    public ReadOnlyMemory<byte> Text;

    /// <summary>The sort key: the element itself, or the value that the BY pattern selects.</summary>
    public ReadOnlyMemory<byte> Weight;

    /// <summary>The weight as a number, or 0 if there is no weight.</summary>
    public double Number;

    /// <summary>False if the BY pattern selects nothing. With ALPHA, such elements sort first.</summary>
    public bool HasWeight;
}
