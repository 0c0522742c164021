using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Operations.VectorSets.Filtering;

/// <summary>A parsed FILTER, for one command. A value that is no number counts as the number that it spells, or else as 0.</summary>
/// <param name="steps">The tokens in postfix order.</param>
/// <param name="depth">The most values that are on the stack at once.</param>
internal sealed class AttributeFilter(FilterToken[] steps, int depth, WorkBudget budget)
{
    /// <summary>A longer text does not count as a number in Redis.</summary>
    private const int NumberBytesMax = 255;

    /// <summary>Reading attributes takes one element of work for this many bytes.</summary>
    private const int BytesPerElement = 8;

    private readonly FilterValue[] _stack = new FilterValue[depth];
    private readonly Evaluation _evaluation = new(budget);

    /// <summary>Returns false if a member has no attributes, or lacks any that the expression names, wherever it does so.</summary>
    public bool Accepts(ReadOnlySpan<byte> attributes)
    {
        if (attributes.IsEmpty || !budget.Visit(steps.Length)) return false;
        var top = -1;
        foreach (ref readonly var step in steps.AsSpan())
        {
            if (step.Kind == FilterTokenKind.Constant) _stack[++top] = step.Value;
            else if (step.Kind == FilterTokenKind.Not) _stack[top] = FilterValue.Of(!_stack[top].IsTrue);
            else if (step.IsBinary) _stack[--top] = Apply(step.Kind, _stack[top], _stack[top + 1], attributes);
            else if (Select(step.Value, attributes) is { } value) _stack[++top] = value;
            else return false;
            if (budget.IsExhausted) return false;
        }

        return _stack[0].IsTrue;
    }

    /// <summary>The charge also pays for searching an array once.</summary>
    private FilterValue? Select(in FilterValue name, ReadOnlySpan<byte> attributes) =>
        budget.Visit(attributes.Length / BytesPerElement) ? new AttributeReader(attributes, budget).Find(name.TextIn(default)) : null;

    private FilterValue Apply(FilterTokenKind operation, in FilterValue left, in FilterValue right, ReadOnlySpan<byte> attributes) =>
        operation switch
        {
            FilterTokenKind.Or => FilterValue.Of(left.IsTrue || right.IsTrue),
            FilterTokenKind.And => FilterValue.Of(left.IsTrue && right.IsTrue),
            FilterTokenKind.Equal => FilterValue.Of(AreEqual(left, right, attributes)),
            FilterTokenKind.NotEqual => FilterValue.Of(!AreEqual(left, right, attributes)),
            FilterTokenKind.In => FilterValue.Of(IsIn(left, right, attributes)),
            _ => Calculate(operation, NumberOf(left, attributes), NumberOf(right, attributes)),
        };

    private FilterValue Calculate(FilterTokenKind operation, double left, double right) => operation switch
    {
        FilterTokenKind.Less => FilterValue.Of(left < right),
        FilterTokenKind.LessOrEqual => FilterValue.Of(left <= right),
        FilterTokenKind.Greater => FilterValue.Of(left > right),
        FilterTokenKind.GreaterOrEqual => FilterValue.Of(left >= right),
        FilterTokenKind.Add => FilterValue.Of(left + right),
        FilterTokenKind.Subtract => FilterValue.Of(left - right),
        FilterTokenKind.Multiply => FilterValue.Of(left * right),
        FilterTokenKind.Divide => FilterValue.Of(left / right),
        _ => FilterValue.Of(Operators.Apply(
            operation == FilterTokenKind.Power ? Operator.Power : Operator.Remainder, Value.Of(left), Value.Of(right), _evaluation).Number),
    };

    private bool AreEqual(in FilterValue left, in FilterValue right, ReadOnlySpan<byte> attributes)
    {
        if (left.Kind == FilterValueKind.Null || right.Kind == FilterValueKind.Null) return left.Kind == right.Kind;
        if (left.Kind != FilterValueKind.Text || right.Kind != FilterValueKind.Text)
            return NumberOf(left, attributes) == NumberOf(right, attributes);
        return left.Length == right.Length && budget.Compare(left.Length)
            && left.TextIn(attributes).SequenceEqual(right.TextIn(attributes));
    }

    /// <summary>Returns true for an item of a list or an array, and for a part of a text.</summary>
    private bool IsIn(in FilterValue part, in FilterValue whole, ReadOnlySpan<byte> attributes)
    {
        if (whole.Content is List<FilterValue> items)
        {
            for (var i = 0; i < items.Count && budget.Visit(1); i++)
                if (AreEqual(part, items[i], attributes)) return true;
        }
        else if (whole.Kind == FilterValueKind.Array)
        {
            for (var array = new AttributeReader(attributes, budget, whole.Start); array.ReadItem() is { } item;)
                if (AreEqual(part, item, attributes)) return true;
        }

        // At worst, the part is compared at every position.
        return part.Kind == FilterValueKind.Text && whole.Kind == FilterValueKind.Text && part.Length <= whole.Length
            && budget.Compare((whole.Length - part.Length + 1L) * part.Length)
            && whole.TextIn(attributes).IndexOf(part.TextIn(attributes)) >= 0;
    }

    private double NumberOf(in FilterValue value, ReadOnlySpan<byte> attributes) =>
        value.Kind != FilterValueKind.Text ? value.Number
        : value.Length <= NumberBytesMax && budget.Visit(Evaluation.ConversionCost + (value.Length / BytesPerElement))
            && FloatText.TryParseBound(value.TextIn(attributes), out var number) ? number
        : 0;
}
