using System.Globalization;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

internal static class LegacyFloats
{
    /// <summary>Returns a short decimal that rounds to a value of a format. Unlike Redis, it shortens whole 16-bit values too.</summary>
    public static double Shorten(double value, FloatFormat format, WorkBudget budget)
    {
        var digitsMax = format.Name switch { "FP16" => 5, "BF16" => 4, "FP32" => 9, _ => 0 };
        Span<char> text = stackalloc char[32];
        for (var digits = Math.Max(1, digitsMax - 3); digits <= digitsMax; digits++)
        {
            budget.Visit(2 * JsonNumber.Cost);
            value.TryFormat(text, out var length, ['E', (char)('0' + digits - 1)], CultureInfo.InvariantCulture);
            var shorter = double.Parse(text[..length], CultureInfo.InvariantCulture);
            if (format.Round(shorter) == value) return shorter;
        }

        return value;
    }
}
