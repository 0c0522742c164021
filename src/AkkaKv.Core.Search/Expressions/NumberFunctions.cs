using AkkaKv.Core.RedisTypes.Geo;
using AkkaKv.Lua;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>The numeric and geographic functions. Every CPU computes the same bits.</summary>
internal static class NumberFunctions
{
    /// <summary>The cost of a function of <c>PreciseMath</c>, in elements.</summary>
    public const int PreciseCost = 24;

    private const double Ln2 = 0.6931471805599453;

    public static readonly Function[] All =
    [
        Of("abs", 0, Math.Abs),
        Of("ceil", 0, Math.Ceiling),
        Of("floor", 0, Math.Floor),
        Of("sqrt", 0, Math.Sqrt),
        Of("exp", PreciseCost, PreciseMath.Exp),
        Of("log", PreciseCost, PreciseMath.Log),
        Of("log2", PreciseCost, static number => double.IsPow2(number) ? Math.ILogB(number) : PreciseMath.Log(number) / Ln2),
        new("geodistance", "vv", PreciseCost, Distance) { ArgumentsMax = 4 },
    ];

    private static Function Of(string name, int cost, Func<double, double> compute) =>
        new(name, "v", cost, (arguments, evaluation) => Value.Of(compute(evaluation.NumberOf(arguments[0]) ?? double.NaN)));

    /// <summary>As in Redis, the meters are rounded to two places.</summary>
    private static Value Distance(ReadOnlySpan<Value> arguments, Evaluation evaluation) =>
        TakePoint(ref arguments, evaluation) is { } one && TakePoint(ref arguments, evaluation) is { } other && arguments.IsEmpty
            ? Value.Of(Math.Round(100 * Sphere.Distance(one, other), MidpointRounding.AwayFromZero) / 100)
            : Value.Null;

    /// <summary>Takes a string with both coordinates, or two numbers.</summary>
    private static Coordinates? TakePoint(ref ReadOnlySpan<Value> arguments, Evaluation evaluation)
    {
        if (arguments is [{ Kind: ValueKind.Text, Text: var text }, ..]
            && evaluation.Budget.Visit((2 * Evaluation.ConversionCost) + text.Length) && DocumentValues.TryParsePoint(text, out var point))
        {
            arguments = arguments[1..];
            return point;
        }

        if (arguments.Length < 2) return null;
        point = new Coordinates(evaluation.NumberOf(arguments[0]) ?? double.NaN, evaluation.NumberOf(arguments[1]) ?? double.NaN);
        arguments = arguments[2..];
        return point.IsValid ? point : null;
    }
}
