using System.Text;

namespace AkkaKv.Gateway.Commands;

/// <summary>Helpers that match arguments against keywords and convert them to text.</summary>
internal static class ArgumentText
{
    /// <summary>The maximum length of an argument that is used as text, such as a client name.</summary>
    public const int TextBytesMax = 1024;

    /// <summary>Returns true if the argument equals an uppercase keyword, ignoring case.</summary>
    public static bool Is(ReadOnlySpan<byte> argument, ReadOnlySpan<byte> upper) => Ascii.EqualsIgnoreCase(argument, upper);

    /// <summary>Returns true if the argument starts with an uppercase keyword, ignoring case.</summary>
    public static bool StartsWith(ReadOnlySpan<byte> argument, ReadOnlySpan<byte> upper) =>
        argument.Length >= upper.Length && Is(argument[..upper.Length], upper);

    /// <summary>Decodes an argument for a name or a message, truncated to <see cref="TextBytesMax"/>.</summary>
    public static string Decode(ReadOnlySpan<byte> argument) =>
        Encoding.UTF8.GetString(argument[..Math.Min(argument.Length, TextBytesMax)]);
}
