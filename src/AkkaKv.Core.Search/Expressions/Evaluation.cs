using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>The budget and first error of a computation, and the conversions that it pays for. Once it stops, results are void.</summary>
internal class Evaluation(WorkBudget budget)
{
    /// <summary>The cost of parsing or formatting a number, in elements.</summary>
    public const int ConversionCost = 8;

    public WorkBudget Budget => budget;

    public string? Error { get; private set; }

    public bool IsStopped => Error is not null || budget.IsExhausted;

    /// <summary>
    /// True if an absent property is not null, as in the FILTER of an index in Redis 8: a comparison with it is false, and so is the
    /// property itself as an operand of a logical operator. Calculating with it, negating it and any function but <c>exists</c> fail.
    /// </summary>
    public bool IsStrict { get; init; }

    /// <summary>Returns true for an absent property under <see cref="IsStrict"/>.</summary>
    public bool Lacks(in Value value) => IsStrict && value.Kind == ValueKind.Missing;

    public Value FailForAbsence() => Fail("A property is absent");

    /// <param name="error">Null for no failure.</param>
    public Value Fail(string? error)
    {
        Error ??= error;
        return Value.Null;
    }

    /// <summary>Fails because a string or a list is not a number.</summary>
    public Value FailToConvert(in Value value)
    {
        var shown = value.Kind == ValueKind.Text ? $"'{BoundedText.Quote(value.Text)}'" : "a list";
        return Fail($"Could not convert {shown} to a number");
    }

    /// <summary>Returns a number, or the number that a string spells; otherwise null. As in Redis, an empty string is 0.</summary>
    public double? NumberOf(in Value value)
    {
        if (value.Kind != ValueKind.Text) return value.Kind == ValueKind.Number ? value.Number : null;
        if (value.Text.Length == 0) return 0;
        return budget.Visit(ConversionCost + value.Text.Length) && FloatText.TryParse(value.Text, out var number) ? number : null;
    }

    public Value NewText(ReadOnlySpan<byte> text) => budget.Allocate(Value.Bytes + (long)text.Length) ? Value.Of(text.ToArray()) : default;

    /// <summary>Creates a list or a map. Its items count as copies, so that no value is larger than the memory limit.</summary>
    public Value NewList(ReadOnlySpan<Value> items, ValueKind kind = ValueKind.List) =>
        budget.Allocate((Value.Bytes * (items.Length + 1L)) + Value.SizeOf(items)) ? Value.Of(kind, items.ToArray()) : default;
}
