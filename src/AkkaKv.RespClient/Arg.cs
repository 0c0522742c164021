using System.Globalization;
using System.Text;

namespace AkkaKv.RespClient;

/// <summary>Converts between command arguments and text.</summary>
internal static class Arg
{
    private const int QuotedBytesMax = 100;

    public static ReadOnlyMemory<byte> Of(string text) => Encoding.UTF8.GetBytes(text);

    public static ReadOnlyMemory<byte> Of(long number) => Of(number.ToString(CultureInfo.InvariantCulture));

    /// <param name="arguments">Strings, numbers and <see cref="ReadOnlyMemory{T}"/> of bytes.</param>
    public static ReadOnlyMemory<byte>[] Command(params object[] arguments) => Array.ConvertAll(
        arguments, static argument => argument as ReadOnlyMemory<byte>? ?? Of(Convert.ToString(argument, CultureInfo.InvariantCulture)!));

    public static string Text(ReadOnlyMemory<byte> argument) => Encoding.UTF8.GetString(argument.Span);

    /// <summary>Returns a command name or an option in upper case.</summary>
    public static string Upper(ReadOnlyMemory<byte> argument) => Encoding.Latin1.GetString(argument.Span).ToUpperInvariant();

    public static bool Is(this ReadOnlyMemory<byte> argument, string token) => Ascii.EqualsIgnoreCase(argument.Span, token);

    /// <summary>Formats a key for a message: quoted, shortened, and without control characters.</summary>
    public static string Quote(ReadOnlySpan<byte> key, int bytesMax = QuotedBytesMax)
    {
        var text = Encoding.UTF8.GetString(key[..Math.Min(key.Length, bytesMax)]);
        var escaped = string.Concat(text.Select(static c => char.IsControl(c) ? $"\\x{(int)c:x2}" : $"{c}"));
        return key.Length > bytesMax ? $"'{escaped}...'" : $"'{escaped}'";
    }
}
