namespace AkkaKv.Core.Operations;

/// <summary>Parses the hexadecimal floating-point numbers of C, such as <c>0x1.8p3</c> for 12.</summary>
internal static class HexFloatText
{
    /// <summary>A mantissa from here on has more bits than a double, so further digits matter only for rounding.</summary>
    private const long MantissaMax = 1L << 56;

    /// <summary>A larger exponent gives zero or infinity with the digits of any accepted text.</summary>
    private const int ExponentMax = 1 << 24;

    /// <param name="text">The text after <c>0x</c>.</param>
    /// <param name="value">The nearest double; infinity after an overflow.</param>
    public static bool TryParse(ReadOnlySpan<byte> text, out double value)
    {
        value = 0;
        var (end, exponent) = (text.IndexOfAny("pP"u8), 0);
        if (end >= 0 && !TryParseExponent(text[(end + 1)..], out exponent)) return false;

        var mantissa = 0L;
        var hasDigit = false;
        var isFraction = false;
        foreach (var character in end < 0 ? text : text[..end])
        {
            if (character == '.' && !isFraction)
            {
                isFraction = true;
                continue;
            }

            if (!char.IsAsciiHexDigit((char)character)) return false;
            hasDigit = true;
            long digit = character <= '9' ? character - '0' : (character | 0x20) - 'a' + 10;
            if (isFraction) exponent -= 4;
            if (mantissa < MantissaMax) mantissa = (mantissa << 4) | digit;
            else (mantissa, exponent) = (mantissa | Math.Min(digit, 1), exponent + 4); // The lowest bit breaks a tie.
        }

        value = Math.ScaleB(mantissa, exponent);
        return hasDigit;
    }

    private static bool TryParseExponent(ReadOnlySpan<byte> text, out int exponent)
    {
        exponent = 0;
        var digits = text is [(byte)'+' or (byte)'-', .. var rest] ? rest : text;
        if (digits.IsEmpty || digits.ContainsAnyExceptInRange((byte)'0', (byte)'9')) return false;
        foreach (var digit in digits) exponent = Math.Min(ExponentMax, (10 * exponent) + digit - '0');
        if (text[0] == '-') exponent = -exponent;
        return true;
    }
}
