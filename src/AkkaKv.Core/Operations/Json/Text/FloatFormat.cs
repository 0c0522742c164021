using System.Globalization;

namespace AkkaKv.Core.Operations.Json;

/// <summary>A floating-point format to which the FPHA option of JSON.SET rounds arrays of numbers.</summary>
/// <param name="DigitsMax">The number of decimal digits that always identifies a value of the format.</param>
internal sealed record FloatFormat(string Name, int DigitsMax, Func<double, double> Round)
{
    public static readonly FloatFormat Half = new("FP16", 5, static value => (double)(System.Half)value);
    public static readonly FloatFormat Brain = new("BF16", 4, RoundToBrain);
    public static readonly FloatFormat Single = new("FP32", 9, static value => (float)value);
    public static readonly FloatFormat Double = new("FP64", 0, static value => value);

    public static FloatFormat? Find(ReadOnlySpan<byte> name)
    {
        foreach (var format in (ReadOnlySpan<FloatFormat>)[Half, Brain, Single, Double])
        {
            if (System.Text.Ascii.EqualsIgnoreCase(name, format.Name)) return format;
        }

        return null;
    }

    /// <summary>Rounds all arrays in a value that hold only numbers. Returns the error reply, or null.</summary>
    public string? RoundArrays(ref JsonLiteral value, WorkBudget budget)
    {
        using var output = new JsonBuffer(budget);
        if (!TryWrite(new JsonTree(default, budget), value.Node, output)) return $"ERR value out of range for {Name}";
        if (budget.Allocate(output.Length)) value = value with { Text = output.Written.ToArray() };
        return null;
    }

    /// <summary>Writes the shortest number that rounds to the same value of this format. Returns false if it has no such value.</summary>
    public bool TryWrite(double value, JsonBuffer output, WorkBudget budget)
    {
        var rounded = Round(value);
        if (!double.IsFinite(rounded)) return false;
        Span<char> text = stackalloc char[32];

        // A shorter number that identifies the value is also found with more digits, which are then zeroes.
        for (var digits = Math.Max(1, DigitsMax - 3); digits <= DigitsMax; digits++)
        {
            budget.Visit(2 * JsonNumber.Cost);
            rounded.TryFormat(text, out var length, ['E', (char)('0' + digits - 1)], CultureInfo.InvariantCulture);
            var shorter = double.Parse(text[..length], CultureInfo.InvariantCulture);
            if (Round(shorter) != rounded) continue;
            rounded = shorter;
            break;
        }

        budget.Visit(JsonNumber.Cost);
        JsonNumber.Of(rounded).Write(output);
        return true;
    }

    /// <summary>Keeps the upper half of a single, and rounds to the nearest even value.</summary>
    private static double RoundToBrain(double value)
    {
        var bits = BitConverter.SingleToUInt32Bits((float)value);
        return double.IsNaN(value) ? value : BitConverter.UInt32BitsToSingle((bits + 0x7FFF + ((bits >> 16) & 1)) & 0xFFFF0000);
    }

    private bool TryWrite(JsonTree reader, in JsonNode node, JsonBuffer output)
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
            if (!(holdsNumbers ? TryWrite(child.Number.Real, output, reader.Budget) : TryWrite(reader, child, output))) return false;
        }

        output.Add(node.Text[^1..]);
        return true;
    }
}
