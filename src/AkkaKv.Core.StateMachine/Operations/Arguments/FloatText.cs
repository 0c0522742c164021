using System.Globalization;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Parses scores, weights and coordinates. Every machine rounds a text to the same nearest double.</summary>
internal static class FloatText
{
    /// <summary>The longest text that <see cref="TryParseDecimal"/> accepts. The largest double has 309 digits.</summary>
    private const int DecimalCharsMax = 512;

    /// <summary>Far more than the exact expansion of any double, and still parsed in a fraction of a millisecond.</summary>
    private const int CharsMax = 64 * 1024;

    /// <summary>Every integer of this many digits is exactly a double. Most scores are such integers, which parse much faster.</summary>
    private const int ExactDigits = 15;

    /// <summary>The characters that C's parsers skip before a number.</summary>
    public static ReadOnlySpan<byte> Whitespace => " \t\n\v\f\r"u8;

    /// <summary>Returns what a long text adds to the cost of parsing, in elements. Many digits need slow, exact arithmetic.</summary>
    public static int CostOf(ReadOnlySpan<byte> text) => text.Length > ExactDigits ? text.Length : 0;

    /// <summary>Parses a decimal or hexadecimal number, or <c>inf</c>, with an optional sign. NaN and an overflow are refused.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double value) => TryParse(text, mayOverflow: false, out value);

    /// <summary>Parses a number after charging its <see cref="CostOf"/>. Returns false also if the budget is exhausted.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, WorkBudget budget, out double value)
    {
        value = 0;
        return budget.Visit(CostOf(text)) && TryParse(text, out value);
    }

    /// <summary>Parses the bound of a range. As in Redis, it may also overflow, begin with whitespace, or be empty for 0.</summary>
    public static bool TryParseBound(ReadOnlySpan<byte> text, out double value)
    {
        value = 0;
        return text.IsEmpty || (text.Length <= CharsMax && TryParse(text.TrimStart(Whitespace), mayOverflow: true, out value));
    }

    /// <summary>Parses a decimal number or <c>inf</c>. These are the only spellings below feature level 6.</summary>
    public static bool TryParseDecimal(ReadOnlySpan<byte> text, out double value)
    {
        value = 0;
        return text.Length <= DecimalCharsMax && !text.ContainsAny("xX"u8) && TryParse(text, out value);
    }

    /// <summary>Parses a text that the command has validated. Returns 0 if it is not a number.</summary>
    public static double Read(ReadOnlySpan<byte> text) => TryParse(text, out var value) ? value : 0;

    private static bool TryParse(ReadOnlySpan<byte> text, bool mayOverflow, out double value)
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

        bool isValid;
        if (digits is [(byte)'0', (byte)'x' or (byte)'X', .. var hexadecimal])
        {
            isValid = HexFloatText.TryParse(hexadecimal, out value);
            if (text[0] == (byte)'-') value = -value;
        }
        else
        {
            // Refuse the words, such as NaN, that .NET's parser accepts.
            isValid = digits is [(>= (byte)'0' and <= (byte)'9') or (byte)'.', ..] && !text.Contains((byte)0)
                && double.TryParse(text, styles, CultureInfo.InvariantCulture, out value);
        }

        return isValid && (mayOverflow || double.IsFinite(value));
    }
}
