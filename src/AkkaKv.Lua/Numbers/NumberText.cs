using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace AkkaKv.Lua;

/// <summary>
/// Formats and parses numbers as C's printf and strtod do. .NET produces exact digits, rounded half to even, on every platform.
/// </summary>
internal static class NumberText
{
    /// <summary>The buffer size for any number formatted with %.14g.</summary>
    public const int LengthMax = 32;

    /// <summary>The cost in steps of parsing a number or formatting a non-integer.</summary>
    public const int Steps = 30;

    /// <summary>The number of significant digits when a number is converted to a string.</summary>
    private const int Digits = 14;

    /// <summary>Formats a number with %.14g and returns the length.</summary>
    public static int Write(double number, Span<byte> text)
    {
        var integer = (long)number;
        if (integer == number && Math.Abs(number) < 1e14 && (integer != 0 || !double.IsNegative(number)))
        {
            Utf8Formatter.TryFormat(integer, text, out var length);
            return length;
        }

        return WriteGeneral(number, Digits, keepTrailingZeros: false, text);
    }

    public static byte[] Of(double number)
    {
        Span<byte> text = stackalloc byte[LengthMax];
        return text[..Write(number, text)].ToArray();
    }

    /// <summary>Returns the text of an infinity or NaN. The sign of NaN differs between CPUs, so it is fixed here.</summary>
    public static ReadOnlySpan<byte> OfNonFinite(double number) =>
        double.IsNaN(number) ? "-nan"u8 : number > 0 ? "inf"u8 : "-inf"u8;

    /// <summary>
    /// Formats as %g does: <paramref name="precision"/> significant digits, with an exponent if that is below -4 or at least the precision.
    /// </summary>
    /// <returns>The length.</returns>
    public static int WriteGeneral(double number, int precision, bool keepTrailingZeros, Span<byte> text)
    {
        if (!double.IsFinite(number))
        {
            OfNonFinite(number).CopyTo(text);
            return OfNonFinite(number).Length;
        }

        precision = Math.Max(1, precision);
        var length = WriteExponential(number, precision - 1, text);
        var exponentMarker = text[..length].IndexOf((byte)'e');
        if (!Utf8Parser.TryParse(text[(exponentMarker + 1)..length], out int exponent, out _)) return length;
        if (exponent >= -4 && exponent < precision)
        {
            length = WriteFixed(number, precision - 1 - exponent, text);
            return keepTrailingZeros ? length : LengthWithoutTrailingZeros(text[..length]);
        }

        if (keepTrailingZeros) return length;
        var end = LengthWithoutTrailingZeros(text[..exponentMarker]);
        text[exponentMarker..length].CopyTo(text[end..]);
        return end + length - exponentMarker;
    }

    /// <summary>Formats as %e does: one digit before the point, and an exponent of at least two digits.</summary>
    public static int WriteExponential(double number, int precision, Span<byte> text)
    {
        number.TryFormat(text, out var length, Format('E', precision), CultureInfo.InvariantCulture);
        var exponentMarker = text[..length].IndexOf((byte)'E');
        text[exponentMarker] = (byte)'e';
        if (text[exponentMarker + 2] != '0') return length; // .NET writes three exponent digits.
        text[(exponentMarker + 3)..length].CopyTo(text[(exponentMarker + 2)..]);
        return length - 1;
    }

    /// <summary>Formats as %f does: <paramref name="precision"/> digits after the point.</summary>
    public static int WriteFixed(double number, int precision, Span<byte> text)
    {
        number.TryFormat(text, out var length, Format('F', precision), CultureInfo.InvariantCulture);
        return length;
    }

    /// <summary>Parses a number as strtod does, allowing surrounding whitespace: decimal, hexadecimal, infinity or NaN.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double number)
    {
        text = text.Trim(" \t\n\v\f\r"u8);
        number = 0;
        if (text.IsEmpty) return false;
        var isNegative = text[0] == '-';
        var digits = text[0] is (byte)'-' or (byte)'+' ? text[1..] : text;
        if (digits.IsEmpty) return false;
        if (digits[0] is (>= (byte)'0' and <= (byte)'9') or (byte)'.')
        {
            if (digits.Length > 2 && digits[0] == '0' && (digits[1] | 0x20) == 'x')
            {
                if (!TryParseHexadecimal(digits[2..], out number)) return false;
                if (isNegative) number = -number;
                return true;
            }

            const NumberStyles Style = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
            return double.TryParse(text, Style, CultureInfo.InvariantCulture, out number);
        }

        if (Ascii.EqualsIgnoreCase(digits, "inf"u8) || Ascii.EqualsIgnoreCase(digits, "infinity"u8))
            number = isNegative ? double.NegativeInfinity : double.PositiveInfinity;
        else if (Ascii.EqualsIgnoreCase(digits, "nan"u8)) number = double.NaN;
        else return false;
        return true;
    }

    /// <summary>Returns the length of the prefix that strtod would parse as a number, or 0 if there is none.</summary>
    public static int LengthOfNumber(ReadOnlySpan<byte> text)
    {
        var sign = !text.IsEmpty && text[0] is (byte)'-' or (byte)'+' ? 1 : 0;
        var unsigned = text[sign..];
        foreach (var length in (ReadOnlySpan<int>)[8, 3]) // "infinity", then "inf" or "nan"
        {
            if (unsigned.Length >= length && char.IsAsciiLetter((char)unsigned[0]) && TryParse(unsigned[..length], out _))
            {
                return sign + length;
            }
        }

        var isHexadecimal = unsigned.Length > 2 && unsigned[0] == '0' && (unsigned[1] | 0x20) == 'x'
            && char.IsAsciiHexDigit((char)unsigned[2]);
        var end = isHexadecimal ? 2 : 0;
        var digits = 0;
        for (var hasPoint = false; end < unsigned.Length; end++)
        {
            if (isHexadecimal ? char.IsAsciiHexDigit((char)unsigned[end]) : char.IsAsciiDigit((char)unsigned[end])) digits++;
            else if (unsigned[end] == '.' && !hasPoint) hasPoint = true;
            else break;
        }

        if (digits == 0) return 0;
        if (end < unsigned.Length && (unsigned[end] | 0x20) == (isHexadecimal ? 'p' : 'e'))
        {
            var exponent = end + 1;
            if (exponent < unsigned.Length && unsigned[exponent] is (byte)'-' or (byte)'+') exponent++;
            var first = exponent;
            while (exponent < unsigned.Length && char.IsAsciiDigit((char)unsigned[exponent])) exponent++;
            if (exponent > first) end = exponent;
        }

        return sign + end;
    }

    private static bool TryParseHexadecimal(ReadOnlySpan<byte> digits, out double number)
    {
        number = 0;
        var scale = 0;
        var count = 0;
        var hasPoint = false;
        var i = 0;
        for (; i < digits.Length; i++)
        {
            if (digits[i] == '.' && !hasPoint)
            {
                hasPoint = true;
                continue;
            }

            if (!char.IsAsciiHexDigit((char)digits[i])) break;
            number = (number * 16) + HexValue(digits[i]);
            if (hasPoint) scale -= 4;
            count++;
        }

        if (count == 0) return false;
        if (i < digits.Length)
        {
            if ((digits[i] | 0x20) != 'p' || !Utf8Parser.TryParse(digits[(i + 1)..], out int exponent, out var used)) return false;
            if (used != digits.Length - i - 1) return false;
            scale += exponent;
        }

        number = Math.ScaleB(number, scale);
        return true;
    }

    public static int HexValue(byte digit) => digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10;

    private static int LengthWithoutTrailingZeros(ReadOnlySpan<byte> text)
    {
        if (text.IndexOf((byte)'.') < 0) return text.Length;
        text = text.TrimEnd((byte)'0');
        return text[^1] == '.' ? text.Length - 1 : text.Length;
    }

    /// <summary>Returns a .NET format string such as E13, without allocating in the common case.</summary>
    private static ReadOnlySpan<char> Format(char kind, int precision) =>
        kind == 'E' && precision == Digits - 1 ? "E13" : $"{kind}{precision}";
}
