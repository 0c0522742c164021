using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.VectorSets.Filtering;

/// <summary>A parsed FILTER, for one command.</summary>
/// <param name="steps">The tokens in postfix order.</param>
/// <param name="names">The distinct names that the selectors read.</param>
/// <param name="depth">The most values that are on the stack at once.</param>
internal sealed class AttributeFilter(FilterToken[] steps, byte[][] names, int depth, WorkBudget budget)
{
    private readonly FilterValue[] _selected = new FilterValue[names.Length];
    private readonly UnescapeBuffer _strings = new(budget);
    private readonly FilterValue[] _stack = new FilterValue[depth];
    private readonly Evaluation _evaluation = new(budget);

    /// <summary>Returns false if a member has no attributes, or lacks any that the expression names, wherever it does so.</summary>
    public bool Accepts(ReadOnlySpan<byte> attributes)
    {
        if (attributes.IsEmpty || !budget.Visit(steps.Length)) return false;
        for (var i = 0; i < names.Length; i++)
        {
            if (new AttributeReader(attributes, _strings, budget).Find(names[i]) is not { } value) return false;
            _selected[i] = value;
        }

        var top = -1;
        foreach (ref readonly var step in steps.AsSpan())
        {
            if (step.Kind == FilterTokenKind.Constant) _stack[++top] = step.Value;
            else if (step.Kind == FilterTokenKind.Not) _stack[top] = FilterValue.Of(!_stack[top].IsTrue);
            else if (step.IsBinary) _stack[--top] = Apply(step.Kind, _stack[top], _stack[top + 1], attributes);
            else _stack[++top] = _selected[step.NameIndex];
            if (budget.IsExhausted) return false;
        }

        return _stack[0].IsTrue;
    }

    private FilterValue Apply(FilterTokenKind operation, in FilterValue left, in FilterValue right, ReadOnlySpan<byte> attributes) =>
        operation switch
        {
            FilterTokenKind.Or => FilterValue.Of(left.IsTrue || right.IsTrue),
            FilterTokenKind.And => FilterValue.Of(left.IsTrue && right.IsTrue),
            FilterTokenKind.Equal => FilterValue.Of(AreEqual(left, right, attributes)),
            FilterTokenKind.NotEqual => FilterValue.Of(!AreEqual(left, right, attributes)),
            FilterTokenKind.In => FilterValue.Of(IsIn(left, right, attributes)),
            _ => Calculate(operation, left.NumberIn(attributes, budget), right.NumberIn(attributes, budget)),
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
            return left.NumberIn(attributes, budget) == right.NumberIn(attributes, budget);
        return left.Length == right.Length && budget.Compare(left.Length)
            && left.TextIn(attributes).SequenceEqual(right.TextIn(attributes));
    }

    /// <summary>Returns true for an item of a list or an array, and for a part of a text.</summary>
    private bool IsIn(in FilterValue part, in FilterValue whole, ReadOnlySpan<byte> attributes)
    {
        if (whole.Content is ConstantList list) return list.Contains(part, attributes);
        if (whole.Kind == FilterValueKind.Array)
        {
            for (var array = new AttributeReader(attributes, _strings, budget, whole.Start); array.ReadItem() is { } item;)
                if (AreEqual(part, item, attributes)) return true;
        }

        // At worst, the part is compared at every position.
        return part.Kind == FilterValueKind.Text && whole.Kind == FilterValueKind.Text && part.Length <= whole.Length
            && budget.Compare((whole.Length - part.Length + 1L) * part.Length)
            && whole.TextIn(attributes).IndexOf(part.TextIn(attributes)) >= 0;
    }
}
