using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.VectorSets.Filtering;

/// <summary>A list in a filter, sorted for binary searches. As with <c>==</c>, only two texts are compared as text.</summary>
/// <remarks>The charge for sorting depends on sizes, not on the comparisons made, which could differ between runtimes.</remarks>
internal sealed class ConstantList
{
    private static readonly Comparer<FilterValue> TextOrder =
        Comparer<FilterValue>.Create(static (one, other) => one.TextIn(default).SequenceCompareTo(other.TextIn(default)));

    private readonly FilterValue[] _texts;
    private readonly double[] _numbers;

    /// <summary>The numbers that the texts count as.</summary>
    private readonly double[] _numbersOfTexts;

    private readonly WorkBudget _budget;

    /// <summary>The most comparisons of a search.</summary>
    private readonly long _depth;

    /// <param name="items">Numbers and texts.</param>
    public ConstantList(List<FilterValue> items, WorkBudget budget)
    {
        (_budget, _depth) = (budget, int.Log2(items.Count) + 1);

        // Where would leave the buffers of a long list in the shared pool.
        _texts = [.. items.FindAll(static item => item.Kind == FilterValueKind.Text)];
        _numbers = [.. items.FindAll(static item => item.Kind == FilterValueKind.Number).Select(static item => item.Number)];
        _numbersOfTexts = Array.ConvertAll(_texts, text => text.NumberIn(default, budget));
        if (!budget.Visit(items.Count * _depth) || !budget.Compare(_texts.Sum(static text => text.Length) * _depth)) return;
        Array.Sort(_texts, TextOrder);
        Array.Sort(_numbers);
        Array.Sort(_numbersOfTexts);
    }

    public bool Contains(in FilterValue value, ReadOnlySpan<byte> attributes)
    {
        if (value.Kind == FilterValueKind.Null || !_budget.Visit(_depth)) return false;
        if (value.Kind != FilterValueKind.Text) return Contains(_numbers, value.Number) || Contains(_numbersOfTexts, value.Number);
        return ContainsText(value.TextIn(attributes)) || (_numbers.Length > 0 && Contains(_numbers, value.NumberIn(attributes, _budget)));
    }

    private static bool Contains(double[] sorted, double number) => !double.IsNaN(number) && Array.BinarySearch(sorted, number) >= 0;

    private bool ContainsText(ReadOnlySpan<byte> text)
    {
        var (low, high) = (0, _texts.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (!_budget.Compare(Math.Min(text.Length, _texts[middle].Length))) return false;
            var order = text.SequenceCompareTo(_texts[middle].TextIn(default));
            if (order == 0) return true;
            (low, high) = order < 0 ? (low, middle) : (middle + 1, high);
        }

        return false;
    }
}
