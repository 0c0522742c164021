using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.VectorSets.Filtering;

internal enum FilterValueKind : byte
{
    Null,
    Number,
    Text,

    /// <summary>A list in the expression.</summary>
    List,

    /// <summary>An array in the attributes, whose text is read again when it is searched.</summary>
    Array,
}

/// <summary>A value in a filter. It refers to the attributes by position, so that testing a member allocates nothing.</summary>
/// <param name="Content">The bytes that hold a text, or a <see cref="ConstantList"/>; null for a part of the attributes.</param>
internal readonly record struct FilterValue(FilterValueKind Kind, double Number = 0, object? Content = null, int Start = 0, int Length = 0)
{
    /// <summary>A longer text does not count as a number in Redis.</summary>
    private const int NumberBytesMax = 255;

    public bool IsTrue => Kind switch
    {
        FilterValueKind.Null or FilterValueKind.Number => Number != 0,
        FilterValueKind.Text => Length > 0,
        _ => true,
    };

    public static FilterValue Of(double number) => new(FilterValueKind.Number, number);

    public static FilterValue Of(bool isTrue) => Of(isTrue ? 1 : 0);

    public static FilterValue Of(byte[] text) => new(FilterValueKind.Text, Content: text, Length: text.Length);

    /// <summary>Returns the bytes of a text.</summary>
    public ReadOnlySpan<byte> TextIn(ReadOnlySpan<byte> attributes) => (Content is byte[] own ? own : attributes).Slice(Start, Length);

    /// <summary>A value that is no number counts as the number that it spells, or else as 0.</summary>
    public double NumberIn(ReadOnlySpan<byte> attributes, WorkBudget budget) =>
        Kind != FilterValueKind.Text ? Number
        : Length <= NumberBytesMax && budget.Visit(Evaluation.ConversionCost + FloatText.CostOf(TextIn(attributes)))
            && FloatText.TryParseBound(TextIn(attributes), out var number) ? number
        : 0;
}
