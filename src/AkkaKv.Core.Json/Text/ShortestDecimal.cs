using System.Numerics;

namespace AkkaKv.Core.Json;

/// <summary>
/// Recognizes a fraction that formatting its double would give again. Clients print vectors like that, with 16 or 17 digits, and this exact
/// test takes a small part of the time of parsing and formatting.
/// </summary>
internal static class ShortestDecimal
{
    /// <summary>The cost of the test, in visited elements.</summary>
    public const int Cost = 4;

    /// <summary>The bits of a double's significand, without its leading one.</summary>
    private const int SignificandBits = 52;

    /// <summary>No double needs more than 17 digits.</summary>
    private const ulong DigitsEnd = 100_000_000_000_000_000;

    /// <summary>Returns true only if a JSON number is the shortest text of its double, and the nearest one of that length.</summary>
    public static bool Matches(ReadOnlySpan<byte> text)
    {
        if (text[0] == '-') text = text[1..];
        if (text[^1] == '0' || text.StartsWith("0.00000"u8)) return false;

        // The number is digits / (divisor * a power of two). The power of two changes only the double's exponent.
        var digits = 0UL;
        var divisor = 1UL;
        var isFraction = false;
        foreach (var character in text)
        {
            if (character == '.')
            {
                isFraction = true;
                continue;
            }

            if (!char.IsAsciiDigit((char)character) || (digits = (10 * digits) + character - '0') >= DigitsEnd) return false;
            if (isFraction) divisor *= 5;
        }

        var shift = SignificandBits + BitOperations.Log2(divisor) - BitOperations.Log2(digits);
        if (!isFraction || shift < 0) return false;
        if ((Int128)digits << shift < (Int128)divisor << SignificandBits) shift++;

        // On this scale, doubles are the multiples of the divisor, and decimals of this length are the multiples of the unit.
        var (number, unit) = ((Int128)digits << shift, Int128.One << shift);
        var significand = (ulong)((number + (divisor / 2)) / divisor);
        var error = number - ((Int128)significand * divisor);
        var errorOfShorter = error - (unit * (digits % 10));
        return !BitOperations.IsPow2(significand) // The gaps on the two sides of a power of two differ.
            && 2 * Int128.Abs(error) < unit
            && 2 * Int128.Abs(errorOfShorter) > divisor
            && 2 * Int128.Abs(errorOfShorter + (10 * unit)) > divisor;
    }
}
