using System.Globalization;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Parses scores, weights and coordinates. Every machine rounds a text to the same nearest double.</summary>
internal static class FloatText
{
    /// <summary>The largest double has 309 digits, and some clients add 17 decimals.</summary>
    private const int CharsMax = 512;

    /// <summary>Every integer of this many digits is exactly a double. Most scores are such integers, which parse much faster.</summary>
    private const int ExactDigits = 15;

    /// <summary>Parses a number, or <c>inf</c> with an optional sign. NaN is refused.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double value)
    {
        const NumberStyles styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        value = 0;
        if (text.IsEmpty || text.Length > CharsMax) return false;
        if (text.Length <= ExactDigits && RespNumber.TryParse(text, out var integer))
        {
            value = integer;
            return true;
        }

        var digits = text[0] is (byte)'+' or (byte)'-' ? text[1..] : text;
        if (Ascii.EqualsIgnoreCase(digits, "inf"u8) || Ascii.EqualsIgnoreCase(digits, "infinity"u8))
        {
            value = text[0] == (byte)'-' ? double.NegativeInfinity : double.PositiveInfinity;
            return true;
        }

        // Refuse an overflow, and the words (such as NaN) that .NET's parser accepts.
        return !digits.IsEmpty && digits[0] is (>= (byte)'0' and <= (byte)'9') or (byte)'.' && !text.Contains((byte)0)
            && double.TryParse(text, styles, CultureInfo.InvariantCulture, out value) && double.IsFinite(value);
    }

    /// <summary>Parses a text that the command has validated. Returns 0 if it is not a number.</summary>
    public static double Read(ReadOnlySpan<byte> text) => TryParse(text, out var value) ? value : 0;
}
