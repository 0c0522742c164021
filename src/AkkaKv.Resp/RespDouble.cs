using System.Buffers.Text;
using System.Globalization;

namespace AkkaKv.Resp;

/// <summary>
/// Formats doubles as Redis does: the shortest digits that round-trip, an exponent (<c>1e+20</c>) instead of many zeros, and <c>inf</c>.
/// </summary>
internal static class RespDouble
{
    /// <summary>The maximum length of a formatted double.</summary>
    public const int CharsMax = 32;

    /// <summary>Integral values below this bound are exact and are formatted as integers.</summary>
    private const double IntegerMax = 1L << 52;

    /// <summary>Formats <paramref name="value"/> into <paramref name="target"/> and returns the number of bytes written.</summary>
    public static int Format(double value, Span<byte> target)
    {
        if (double.IsInfinity(value))
        {
            var text = value > 0 ? "inf"u8 : "-inf"u8;
            text.CopyTo(target);
            return text.Length;
        }

        if (Math.Abs(value) < IntegerMax && value == Math.Truncate(value))
        {
            Utf8Formatter.TryFormat((long)value, target, out var written);
            return written;
        }

        Span<byte> digits = stackalloc byte[CharsMax];
        var count = ExtractDigits(Math.Abs(value), digits, out var zeros);
        var sign = value < 0 ? 1 : 0;
        target[0] = (byte)'-';
        return sign + Write(digits[..count], zeros, target[sign..]);
    }

    /// <summary>
    /// Writes the significant digits and returns their count. The value equals these digits times 10 to the power of
    /// <paramref name="zeros"/>.
    /// </summary>
    public static int ExtractDigits(double value, Span<byte> digits, out int zeros)
    {
        Span<byte> text = stackalloc byte[CharsMax];
        value.TryFormat(text, out var length, "R", CultureInfo.InvariantCulture);
        text = text[..length];
        var exponent = text.IndexOf((byte)'E');
        zeros = 0;
        if (exponent > 0)
        {
            zeros = int.Parse(text[(exponent + 1)..], CultureInfo.InvariantCulture);
            text = text[..exponent];
        }

        var count = 0;
        var point = text.IndexOf((byte)'.');
        if (point >= 0) zeros -= text.Length - point - 1;
        foreach (var character in text)
        {
            if (character != '.' && (character != '0' || count > 0)) digits[count++] = character;
        }

        for (; digits[count - 1] == '0'; count--) zeros++;
        return count;
    }

    private static int Write(ReadOnlySpan<byte> digits, int zeros, Span<byte> target)
    {
        var exponent = digits.Length + zeros - 1;
        if (zeros >= 0 && exponent < digits.Length + 7)
        {
            digits.CopyTo(target);
            target.Slice(digits.Length, zeros).Fill((byte)'0');
            return digits.Length + zeros;
        }

        if (zeros < 0 && (zeros > -7 || Math.Abs(exponent) < 4))
        {
            var integerDigits = Math.Max(0, exponent + 1);
            var prefixLength = exponent < 0 ? -exponent : integerDigits; // The "0.00" prefix, or the digits before the decimal point.
            if (exponent < 0) target[..(prefixLength + 1)].Fill((byte)'0');
            else digits[..integerDigits].CopyTo(target);
            target[exponent < 0 ? 1 : integerDigits] = (byte)'.';
            digits[integerDigits..].CopyTo(target[(prefixLength + 1)..]);
            return prefixLength + 1 + digits.Length - integerDigits;
        }

        target[0] = digits[0];
        var length = 1;
        if (digits.Length > 1)
        {
            target[1] = (byte)'.';
            digits[1..].CopyTo(target[2..]);
            length = digits.Length + 1;
        }

        target[length++] = (byte)'e';
        target[length++] = exponent < 0 ? (byte)'-' : (byte)'+';
        Utf8Formatter.TryFormat(Math.Abs(exponent), target[length..], out var written);
        return length + written;
    }
}
