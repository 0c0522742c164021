using System.Globalization;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>A format in which Redis packs an array of floats: the smallest that is exact, or that of the option FPHA.</summary>
internal sealed record FloatFormat(string Name, int Bits, Func<double, double> Round)
{
    public static readonly FloatFormat Half = new("FP16", 16, static value => (double)(System.Half)value);
    public static readonly FloatFormat Brain = new("BF16", 16, RoundToBrain);
    public static readonly FloatFormat Single = new("FP32", 32, static value => (float)value);
    public static readonly FloatFormat Double = new("FP64", 64, static value => value);

    /// <summary>The decimal places that tell all 16-bit values apart. The smallest is 9e-41.</summary>
    private const int PlacesMax = 41;

    private static readonly double[] Scales = [.. Enumerable.Range(1, PlacesMax).Select(static places => Power(10, places))];

    public static FloatFormat? Find(ReadOnlySpan<byte> name)
    {
        foreach (var format in (ReadOnlySpan<FloatFormat>)[Half, Brain, Single, Double])
        {
            if (System.Text.Ascii.EqualsIgnoreCase(name, format.Name)) return format;
        }

        return null;
    }

    /// <summary>Rounds all arrays in a value that hold only numbers. Returns the error reply, or null.</summary>
    public string? RoundArrays(ref JsonLiteral value, WorkBudget budget, Features features)
    {
        using var output = new JsonBuffer(budget);
        if (!TryWrite(new JsonTree(default, budget), value.Node, output, features)) return $"ERR value out of range for {Name}";
        if (budget.Allocate(output.Length)) value = value with { Text = output.Written.ToArray() };
        return null;
    }

    /// <summary>Rounds a number to this format, and writes what Redis prints for that. Returns false if it is out of range.</summary>
    public bool TryWrite(double value, JsonBuffer output, WorkBudget budget, Features features)
    {
        var rounded = Round(value);
        if (!double.IsFinite(rounded)) return false;
        var printed = features.KeepsPackedFloats ? Shorten(rounded, budget) : LegacyFloats.Shorten(rounded, this, budget);
        budget.Visit(JsonNumber.Cost);
        JsonNumber.Of(printed).Write(output);
        return true;
    }

    /// <summary>Powers beyond 10^22 are inexact. Repeated squaring gives them the same error as in Redis, on every machine.</summary>
    private static double Power(double factor, int exponent)
    {
        var power = 1.0;
        for (; exponent > 0; exponent /= 2)
        {
            if (exponent % 2 == 1) power *= factor;
            factor *= factor;
        }

        return power;
    }

    /// <summary>Keeps the upper half of a single, and rounds to the nearest even value.</summary>
    private static double RoundToBrain(double value)
    {
        var bits = BitConverter.SingleToUInt32Bits((float)value);
        return double.IsNaN(value) ? value : BitConverter.UInt32BitsToSingle((bits + 0x7FFF + ((bits >> 16) & 1)) & 0xFFFF0000);
    }

    /// <summary>Returns the shortest decimal that identifies a value of this format, but a whole 16-bit value as it is.</summary>
    private double Shorten(double value, WorkBudget budget)
    {
        if (Bits == 64) return value;
        budget.Visit(2 * JsonNumber.Cost);
        if (Bits == 16) return double.IsInteger(value) ? value : DropDecimalPlaces(value);
        Span<char> text = stackalloc char[32];
        ((float)value).TryFormat(text, out var length, "R", CultureInfo.InvariantCulture);
        return double.Parse(text[..length], CultureInfo.InvariantCulture);
    }

    private double DropDecimalPlaces(double value)
    {
        foreach (var scale in Scales)
        {
            if (Math.Abs(value * scale) < 1) continue;
            var shorter = Math.Round(value * scale, MidpointRounding.AwayFromZero) / scale;
            if (Round(shorter) == value) return shorter;
        }

        return value;
    }

    private bool TryWrite(JsonTree reader, in JsonNode node, JsonBuffer output, Features features)
    {
        if (!node.IsContainer)
        {
            output.Add(node.Text);
            return true;
        }

        var holdsNumbers = JsonText.EndOfNumbers(node.Text) > 0;
        output.Add(node.Text[..1]);
        foreach (var child in reader.ChildrenOf(node))
        {
            output.Separate().Add(child.Prefix);
            if (!(holdsNumbers ? TryWrite(child.Number.Real, output, reader.Budget, features) : TryWrite(reader, child, output, features)))
                return false;
        }

        output.Add(node.Text[^1..]);
        return true;
    }
}
