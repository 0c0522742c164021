using System.Text;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>Computes a function from arguments that fit its <see cref="Function.Parameters"/>.</summary>
internal delegate Value FunctionBody(ReadOnlySpan<Value> arguments, Evaluation evaluation);

/// <summary>A function of expressions.</summary>
/// <param name="Parameters">
/// One letter for each: <see cref="Text"/>, <see cref="Any"/>, or <c>v</c> for any value but null. A null for any but <see cref="Any"/>
/// makes the result null.
/// </param>
/// <param name="Cost">The part of the work that does not depend on the arguments, in elements. The body charges the rest.</param>
internal sealed record Function(string Name, string Parameters, int Cost, FunctionBody Body)
{
    public const char Text = 's';
    public const char Any = '*';
    public const string Exists = "exists";

    private static readonly Function[] Basic =
    [
        new(Exists, "*", 0, static (arguments, _) => Value.Of(!arguments[0].IsNull)),
        .. NumberFunctions.All, .. TextFunctions.All, .. TimeFunctions.All,
    ];

    public static IEnumerable<Function> All => [.. Basic, .. ConversionFunctions.All];

    public int ArgumentsMin { get; init; } = Parameters.Length;

    public int ArgumentsMax { get; init; } = Parameters.Length;

    public static Function? Find(ReadOnlySpan<byte> name, bool hasConversions) =>
        FindIn(Basic, name) ?? (hasConversions ? FindIn(ConversionFunctions.All, name) : null);

    private static Function? FindIn(Function[] functions, ReadOnlySpan<byte> name)
    {
        foreach (var function in functions)
            if (Ascii.EqualsIgnoreCase(name, function.Name)) return function;
        return null;
    }
}
