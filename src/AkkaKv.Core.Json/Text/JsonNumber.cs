using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>A number in a document: a signed or unsigned 64-bit integer, or a double. As in Redis, 1 and 1.0 stay apart.</summary>
/// <param name="Integer">The exact value; null for a double.</param>
internal readonly record struct JsonNumber(Int128? Integer, double Real)
{
    /// <summary>The cost of parsing a double or of formatting one, in visited elements.</summary>
    public const int Cost = 12;

    /// <summary>Any decimal number with this many digits is the shortest text of its double.</summary>
    private const int ExactDigitsMax = 15;

    /// <summary>The most digits before the point, and the most zeroes after it, with which Redis writes no exponent.</summary>
    private const int IntegerDigitsMax = 16;
    private const int LeadingZeroesMax = 4;

    public static JsonNumber Of(Int128 integer) => new(integer, (double)integer);

    public static JsonNumber Of(double real) => new(null, real);

    /// <summary>Parses a number in JSON's syntax. One that is too large for a double becomes infinite.</summary>
    public static JsonNumber Parse(ReadOnlySpan<byte> text)
    {
        if (IsIntegral(text) && !text.SequenceEqual("-0"u8))
        {
            if (long.TryParse(text, CultureInfo.InvariantCulture, out var signed)) return new(signed, signed);
            if (ulong.TryParse(text, CultureInfo.InvariantCulture, out var unsigned)) return new(unsigned, unsigned);
        }

        return Of(double.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture));
    }

    public static bool IsIntegral(ReadOnlySpan<byte> text) => !text.ContainsAny((byte)'.', (byte)'e', (byte)'E');

    /// <summary>Returns true for most short numbers that parsing and formatting would leave as they are.</summary>
    public static bool IsKnownCompact(ReadOnlySpan<byte> text)
    {
        var digits = text[0] == '-' ? text[1..] : text;
        if (digits.Length > ExactDigitsMax || digits.ContainsAny((byte)'e', (byte)'E')) return false;
        return digits.Contains((byte)'.')
            ? (digits[^1] != '0' || digits[^2] == '.') && !digits.StartsWith("0.00000"u8)
            : !text.SequenceEqual("-0"u8);
    }

    public int CompareTo(JsonNumber other) =>
        Integer is { } left && other.Integer is { } right ? left.CompareTo(right) : Real.CompareTo(other.Real);

    /// <summary>Writes a finite number. A double has the shortest digits that round-trip, and always a point or an exponent.</summary>
    public void Write(JsonBuffer output)
    {
        Span<byte> digits = stackalloc byte[RespDouble.CharsMax];
        if (Integer is { } integer)
        {
            integer.TryFormat(digits, out var length, provider: CultureInfo.InvariantCulture);
            output.Add(digits[..length]);
            return;
        }

        if (double.IsNegative(Real)) output.Add('-');
        if (Real == 0) output.Add("0.0"u8);
        else WriteDigits(digits[..RespDouble.ExtractDigits(Math.Abs(Real), digits, out var zeroes)], zeroes, output);
    }

    private static void WriteDigits(ReadOnlySpan<byte> digits, int zeroes, JsonBuffer output)
    {
        var point = digits.Length + zeroes;
        var padding = "0000000000000000"u8;
        if (point is > IntegerDigitsMax or < -LeadingZeroesMax)
        {
            output.Add(digits[..1]).Add(digits.Length > 1 ? "."u8 : []).Add(digits[1..]).Add('e');
            Of((Int128)(point - 1)).Write(output);
        }
        else if (zeroes >= 0)
        {
            output.Add(digits).Add(padding[..zeroes]).Add(".0"u8);
        }
        else if (point > 0)
        {
            output.Add(digits[..point]).Add('.').Add(digits[point..]);
        }
        else
        {
            output.Add("0."u8).Add(padding[..-point]).Add(digits);
        }
    }
}
