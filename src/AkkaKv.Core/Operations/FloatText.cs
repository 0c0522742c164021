using System.Globalization;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Floating point numbers as clients write them: scores, weights, coordinates. A text is read as the number next to it, on every machine.
/// </summary>
internal static class FloatText
{
    /// <summary>The largest number of all has 309 digits, and some write 17 more behind the point.</summary>
    private const int CharsMax = 512;

    /// <summary>Each integer of so many digits is a double. Most scores are such, and are read much faster as what they are.</summary>
    private const int ExactDigits = 15;

    /// <summary>Reads a number, or <c>inf</c> with or without a sign; never NaN.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double value)
    {
        const NumberStyles styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        value = 0;
        if (text.IsEmpty || text.Length > CharsMax) return false;
        if (text.Length <= ExactDigits && RespNumber.TryParse(text, out var whole))
        {
            value = whole;
            return true;
        }

        var digits = text[0] is (byte)'+' or (byte)'-' ? text[1..] : text;
        if (Ascii.EqualsIgnoreCase(digits, "inf"u8) || Ascii.EqualsIgnoreCase(digits, "infinity"u8))
        {
            value = text[0] == (byte)'-' ? double.NegativeInfinity : double.PositiveInfinity;
            return true;
        }

        // What is too large for a double is no number, and the parser has words of its own.
        return !digits.IsEmpty && digits[0] is (>= (byte)'0' and <= (byte)'9') or (byte)'.' && !text.Contains((byte)0)
            && double.TryParse(text, styles, CultureInfo.InvariantCulture, out value) && double.IsFinite(value);
    }

    /// <summary>The number that a text is, as the operation checked before; 0 when it is none.</summary>
    public static double Read(ReadOnlySpan<byte> text) => TryParse(text, out var value) ? value : 0;
}
