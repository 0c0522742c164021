using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace AkkaKv.Resp;

/// <summary>
/// The only way in which a server turns bytes into strings; <c>BannedSymbols.Text.txt</c> bans the others. A string takes twice the memory
/// of its bytes, each use may copy it again, and no budget counts that, so every call states a constant bound and gets only that prefix.
/// </summary>
/// <remarks>Where a longer input must not be mistaken for its prefix, pass a bound above the longest valid one.</remarks>
[SuppressMessage("ApiDesign", "RS0030", Justification = "This class replaces the banned methods.")]
internal static class BoundedText
{
    /// <summary>The bytes of an argument that an error quotes.</summary>
    public const int QuotedBytesMax = 128;

    /// <summary>The bytes of an argument that are used as a name, a keyword or a setting.</summary>
    public const int NameBytesMax = 1024;

    /// <summary>The highest bound. Only stored users and files need so much.</summary>
    public const int BytesMax = 16 * 1024 * 1024;

    private const int DigestBytesMax = 64;

    /// <summary>The characters that are decoded at once where no string is created. Each may become three bytes again.</summary>
    private const int ChunkChars = 2048;
    private const int ChunkBytesMax = 3 * ChunkChars;

    /// <summary>Decodes the beginning of an argument for an error.</summary>
    public static string Quote(ReadOnlySpan<byte> argument) => Utf8(argument, QuotedBytesMax);

    /// <summary>Decodes at most <see cref="NameBytesMax"/> bytes of UTF-8.</summary>
    public static string Name(ReadOnlySpan<byte> argument) => Utf8(argument, NameBytesMax);

    public static string Utf8(ReadOnlySpan<byte> bytes, [ConstantExpected(Max = BytesMax)] int bytesMax) =>
        Decode(Encoding.UTF8, bytes, bytesMax);

    public static string Latin1(ReadOnlySpan<byte> bytes, [ConstantExpected(Max = BytesMax)] int bytesMax) =>
        Decode(Encoding.Latin1, bytes, bytesMax);

    public static string Ascii(ReadOnlySpan<byte> bytes, [ConstantExpected(Max = BytesMax)] int bytesMax) =>
        Decode(Encoding.ASCII, bytes, bytesMax);

    public static string Decode(Encoding encoding, ReadOnlySpan<byte> bytes, [ConstantExpected(Max = BytesMax)] int bytesMax) =>
        encoding.GetString(Prefix(bytes, bytesMax));

    public static string Base64(ReadOnlySpan<byte> bytes, [ConstantExpected(Max = BytesMax)] int bytesMax) =>
        Convert.ToBase64String(Prefix(bytes, bytesMax));

    /// <summary>Formats a hash or an id in lower case.</summary>
    public static string Hex(ReadOnlySpan<byte> digest) => Convert.ToHexStringLower(Prefix(digest, DigestBytesMax));

    public static ReadOnlySpan<byte> Prefix(ReadOnlySpan<byte> bytes, int bytesMax) => bytes[..Math.Min(bytes.Length, bytesMax)];

    /// <summary>
    /// Returns a short key for a dictionary, which is equal only for equal bytes. A long input is hashed, and marked with a character
    /// that Latin-1 lacks.
    /// </summary>
    public static string KeyOf(ReadOnlySpan<byte> bytes) =>
        bytes.Length <= NameBytesMax ? Latin1(bytes, NameBytesMax) : "\u0100" + Hex(SHA256.HashData(bytes));

    /// <summary>Reads a file or a resource, and closes it.</summary>
    /// <param name="assumed">The encoding of a text without a byte order mark.</param>
    /// <exception cref="IOException">The text has more than <see cref="BytesMax"/> characters.</exception>
    public static (string Text, Encoding Encoding) Read(Stream stream, Encoding assumed)
    {
        using var reader = new StreamReader(stream, assumed);
        var text = new StringBuilder();
        Span<char> chunk = stackalloc char[ChunkChars];
        while (reader.Read(chunk) is > 0 and var count)
        {
            if (text.Append(chunk[..count]).Length > BytesMax)
                throw new IOException($"The text is longer than {BytesMax} characters.");
        }

        return (text.ToString(), reader.CurrentEncoding);
    }

    /// <summary>
    /// Decodes UTF-8 between two texts without a bound, into one string. It serves clients, and errors that earlier feature levels have
    /// fixed; a test lists its callers.
    /// </summary>
    public static string Unbounded(ReadOnlySpan<byte> bytes, string before = "", string after = "") =>
        string.Create(before.Length + Encoding.UTF8.GetCharCount(bytes) + after.Length, bytes, (text, bytes) =>
        {
            before.CopyTo(text);
            after.CopyTo(text[(before.Length + Encoding.UTF8.GetChars(bytes, text[before.Length..]))..]);
        });

    /// <summary>Returns the bytes that decoding and encoding UTF-8 would give, without creating a string.</summary>
    public static ReadOnlySpan<byte> Repair(ReadOnlySpan<byte> text)
    {
        if (System.Text.Unicode.Utf8.IsValid(text))
            return text;
        var repaired = new ArrayBufferWriter<byte>();
        while (!text.IsEmpty)
            repaired.Advance(RepairChunk(ref text, repaired.GetSpan(ChunkBytesMax)));
        return repaired.WrittenSpan;
    }

    /// <summary>Writes what <see cref="ReplyWriter.Error"/> would for <see cref="Unbounded"/>, without creating a string.</summary>
    public static void WriteError(ReplyWriter reply, string before, ReadOnlySpan<byte> text, string after)
    {
        reply.Raw("-"u8);
        WriteInLine(reply, Encoding.UTF8.GetBytes(before));
        WriteInLine(reply, text);
        WriteInLine(reply, Encoding.UTF8.GetBytes(after));
        reply.Raw("\r\n"u8);
    }

    private static void WriteInLine(ReplyWriter reply, ReadOnlySpan<byte> text)
    {
        Span<byte> buffer = stackalloc byte[ChunkBytesMax];
        while (!text.IsEmpty)
        {
            var chunk = buffer[..RepairChunk(ref text, buffer)];
            chunk.Replace((byte)'\r', (byte)' ');
            chunk.Replace((byte)'\n', (byte)' ');
            reply.RawUnlessTooLong(chunk);
        }
    }

    /// <summary>Moves whole characters from the text to the output, replaces invalid ones, and returns the bytes written.</summary>
    private static int RepairChunk(ref ReadOnlySpan<byte> text, scoped Span<byte> output)
    {
        Span<char> characters = stackalloc char[ChunkChars];
        System.Text.Unicode.Utf8.ToUtf16(text, characters, out var read, out var written);
        text = text[read..];
        return Encoding.UTF8.GetBytes(characters[..written], output);
    }
}
