using System.Buffers.Text;

namespace AkkaKv.Resp;

/// <summary>Parses integers as strictly as Redis: no plus sign, whitespace, leading zeros or trailing bytes.</summary>
internal static class RespNumber
{
    /// <summary>The maximum length of a formatted <c>long</c>, including its sign.</summary>
    public const int DigitsMax = 20;

    /// <summary>Parses all of <paramref name="text"/> as a signed 64-bit integer. Returns false if it is anything else.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out long value)
    {
        value = 0;
        if (text.IsEmpty || text.Length > DigitsMax)
            return false;

        var digits = text[0] == (byte)'-' ? text[1..] : text;
        if (digits.IsEmpty)
            return false;
        if (digits[0] == (byte)'0')
            return text.Length == 1; // Only "0" may start with a zero; "-0" is invalid.
        if (digits[0] is < (byte)'1' or > (byte)'9')
            return false;

        return Utf8Parser.TryParse(text, out value, out var consumed) && consumed == text.Length;
    }
}
