using System.Text;

namespace AkkaKv.Gateway.Commands;

/// <summary>Converts arguments to text.</summary>
internal static class ArgumentText
{
    /// <summary>The maximum length of an argument that is used as text, such as a client name.</summary>
    public const int TextBytesMax = 1024;

    /// <summary>Decodes an argument for a name or a message, truncated to <see cref="TextBytesMax"/>.</summary>
    public static string Decode(ReadOnlySpan<byte> argument) =>
        Encoding.UTF8.GetString(argument[..Math.Min(argument.Length, TextBytesMax)]);
}
