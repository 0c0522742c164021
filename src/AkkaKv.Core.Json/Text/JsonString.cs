using System.Buffers;
using System.Globalization;
using System.Text;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>Escapes and unescapes strings. Only quotes, backslashes and control characters are escaped, as in Redis.</summary>
internal static class JsonString
{
    private const int UnicodeEscapeBytes = 6;

    private static readonly SearchValues<byte> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(static control => (byte)control), (byte)'"', (byte)'\\']);

    /// <summary>The characters that have a short escape, in the order of <see cref="Letters"/>.</summary>
    private static ReadOnlySpan<byte> Characters => "\"\\\b\f\n\r\t/'"u8;

    private static ReadOnlySpan<byte> Letters => "\"\\bfnrt/'"u8;

    public static bool NeedsEscapes(ReadOnlySpan<byte> content) => content.ContainsAny(Escaped);

    /// <summary>Writes a string with its quotes.</summary>
    public static void Write(ReadOnlySpan<byte> content, JsonBuffer output)
    {
        output.Add('"');
        for (int next; (next = content.IndexOfAny(Escaped)) >= 0; content = content[(next + 1)..])
        {
            var (character, hex) = (content[next], "0123456789abcdef");
            output.Add(content[..next]).Add('\\');
            if (Characters.IndexOf(character) is >= 0 and var letter) output.Add(Letters.Slice(letter, 1));
            else output.Add("u00"u8).Add(hex[character >> 4]).Add(hex[character & 0xF]);
        }

        output.Add(content).Add('"');
    }

    /// <summary>Returns the content of a string in compact text.</summary>
    public static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> quoted, WorkBudget budget) =>
        budget.Compare(quoted.Length) && TryUnescape(quoted[1..^1], budget, out var content) ? content : default;

    /// <summary>Returns false for an invalid <c>\u</c> escape. An unknown escape, which a path may contain, stays as it is.</summary>
    public static bool TryUnescape(ReadOnlySpan<byte> text, WorkBudget budget, out ReadOnlySpan<byte> content)
    {
        content = text;
        if (!text.Contains((byte)'\\') || !budget.Scan(text.Length)) return true;
        var (output, length) = (new byte[text.Length], 0);
        while (!text.IsEmpty)
        {
            if (text is [(byte)'\\', (byte)'u', ..])
            {
                if (!TryTakeRune(ref text, out var rune)) return false;
                length += rune.EncodeToUtf8(output.AsSpan(length));
                continue;
            }

            var letter = text is [(byte)'\\', var next, ..] ? Letters.IndexOf(next) : -1;
            output[length++] = letter < 0 ? text[0] : Characters[letter];
            text = text[(letter < 0 ? 1 : 2)..];
        }

        content = output.AsSpan(0, length);
        return true;
    }

    private static bool TryTakeRune(scoped ref ReadOnlySpan<byte> text, out Rune rune)
    {
        rune = default;
        return TryTakeUnit(ref text, out var first)
            && (Rune.TryCreate(first, out rune) || (TryTakeUnit(ref text, out var second) && Rune.TryCreate(first, second, out rune)));
    }

    private static bool TryTakeUnit(scoped ref ReadOnlySpan<byte> text, out char unit)
    {
        unit = default;
        if (text.Length < UnicodeEscapeBytes || !text.StartsWith("\\u"u8)
            || !ushort.TryParse(text[2..UnicodeEscapeBytes], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number))
        {
            return false;
        }

        unit = (char)number;
        text = text[UnicodeEscapeBytes..];
        return true;
    }
}
