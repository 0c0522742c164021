using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace AkkaKv.Compatibility.Tests;

/// <summary>Renders bytes as one line of ASCII. Fixtures contain this form, so it must not change.</summary>
internal static class Printable
{
    /// <summary>Longer values are replaced by their digest, which keeps fixtures small.</summary>
    private const int BytesMax = 32 * 1024;

    public static string Of(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > BytesMax) return $"<{bytes.Length} bytes, SHA-256 {Convert.ToHexStringLower(SHA256.HashData(bytes))}>";
        var text = new StringBuilder();
        foreach (var value in bytes)
        {
            if (value is >= (byte)' ' and <= (byte)'~' and not (byte)'\\') text.Append((char)value);
            else text.Append(CultureInfo.InvariantCulture, $"\\{value:x2}");
        }

        return text.ToString();
    }
}
