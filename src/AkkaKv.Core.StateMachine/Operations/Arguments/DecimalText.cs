using System.Globalization;
using System.Text;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Parses and formats the decimal numbers of INCRBYFLOAT. The arithmetic is exact, so that every replica computes the same bytes.
/// </summary>
internal static class DecimalText
{
    private const int CharsMax = 256;

    /// <summary>Parses a decimal number with an optional sign, fraction and exponent, rounded to 28 digits.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out decimal value)
    {
        const NumberStyles styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        value = 0;
        return text.Length <= CharsMax && !text.Contains((byte)0)
            && decimal.TryParse(text, styles, CultureInfo.InvariantCulture, out value);
    }

    /// <summary>Returns the error for an invalid increment; otherwise null.</summary>
    /// <param name="notFinite">The error for a number that is infinite or beyond 7.9e28.</param>
    public static string? Validate(ReadOnlySpan<byte> text, string notFinite) =>
        TryParse(text, out _) ? null : FloatText.TryParseDecimal(text, out _) ? notFinite : Errors.NotAFloat;

    /// <summary>Adds two numbers. Returns false if the sum is beyond 7.9e28.</summary>
    public static bool TryAdd(decimal left, decimal right, out decimal sum)
    {
        sum = 0;
        if (left > 0 && right > decimal.MaxValue - left) return false;
        if (left < 0 && right < decimal.MinValue - left) return false;
        sum = left + right;
        return true;
    }

    /// <summary>Formats a number without an exponent or trailing zeros, as Redis's INCRBYFLOAT does.</summary>
    public static byte[] Format(decimal value)
    {
        var text = value.ToString(CultureInfo.InvariantCulture);
        if (text.Contains('.', StringComparison.Ordinal)) text = text.TrimEnd('0').TrimEnd('.');
        return Encoding.ASCII.GetBytes(text == "-0" ? "0" : text);
    }
}
