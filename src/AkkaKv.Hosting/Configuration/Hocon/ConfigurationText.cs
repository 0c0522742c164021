using System.Buffers;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Hosting.Configuration;

/// <summary>The decoded content of a configuration file. Both readings have the same length, so an index applies to either.</summary>
/// <param name="Name">The name of the file, for messages.</param>
/// <param name="Text">The content, with U+FFFD for each byte that is invalid in UTF-8.</param>
/// <param name="Windows1252Text">The content, with those bytes read as Windows-1252.</param>
internal sealed record ConfigurationText(string Name, string Text, string Windows1252Text)
{
    private const char ByteOrderMark = '\uFEFF';

    /// <summary>The empty file of a configuration that consists of environment variables.</summary>
    public static ConfigurationText None { get; } = From("", "environment");

    public static ConfigurationText From(string text, string name) => Create(name, text, text);

    /// <summary>Reads a file in UTF-8, or in the encoding that its byte order mark names.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable.</exception>
    public static ConfigurationText Read(string file)
    {
        try
        {
            return Decode(File.ReadAllBytes(file), file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ConfigurationProblemException($"{file} cannot be read: {e.Message}", e);
        }
    }

    private static ConfigurationText Decode(byte[] bytes, string name)
    {
        // A configuration starts with an ASCII character, so a zero in the first two bytes reveals UTF-16 without a byte order mark.
        var assumed = bytes switch { [_, 0, ..] => Encoding.Unicode, [0, ..] => Encoding.BigEndianUnicode, _ => Encoding.UTF8 };
        var (text, encoding) = BoundedText.Read(new MemoryStream(bytes), assumed);
        return encoding is UTF8Encoding && !System.Text.Unicode.Utf8.IsValid(bytes)
            ? DecodeMixed(bytes, name)
            : From(text, name);
    }

    /// <summary>Decodes one character at a time, so that a stray byte in a comment does not change a password in valid UTF-8.</summary>
    private static ConfigurationText DecodeMixed(ReadOnlySpan<byte> bytes, string name)
    {
        var windows1252 = CodePagesEncodingProvider.Instance.GetEncoding(1252)!;
        var (text, alternative) = (new StringBuilder(), new StringBuilder());
        while (!bytes.IsEmpty)
        {
            var isValid = Rune.DecodeFromUtf8(bytes, out var rune, out var length) == OperationStatus.Done;
            text.Append(rune.ToString());
            alternative.Append(isValid ? rune.ToString() : BoundedText.Decode(windows1252, bytes, bytesMax: 1));
            bytes = bytes[(isValid ? length : 1)..];
        }

        return Create(name, text.ToString(), alternative.ToString());
    }

    private static ConfigurationText Create(string name, string text, string windows1252Text) =>
        new(name, Normalize(text), Normalize(windows1252Text));

    private static string Normalize(string text) =>
        (text.AsSpan().TrimEnd().Contains('\n') ? text : text.Replace('\r', '\n')).TrimStart(ByteOrderMark);
}
