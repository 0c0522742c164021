namespace AkkaKv.Core.Search.Expressions;

/// <summary>The functions that convert between numbers and strings. They exist from feature level 7 on.</summary>
internal static class ConversionFunctions
{
    public static readonly Function[] All =
    [
        new("to_number", "v", 0, ToNumber),
        new("to_str", "*", Evaluation.ConversionCost, ToText),
    ];

    private static Value ToNumber(ReadOnlySpan<Value> arguments, Evaluation evaluation) =>
        evaluation.NumberOf(arguments[0]) is { } number ? Value.Of(number) : evaluation.FailToConvert(arguments[0]);

    private static Value ToText(ReadOnlySpan<Value> arguments, Evaluation evaluation) => arguments[0].Kind switch
    {
        ValueKind.Text => Value.Of(arguments[0].Text),
        ValueKind.Number => evaluation.NewText(Value.Format(arguments[0].Number)),
        _ => evaluation.NewText([]),
    };
}
