using System.Text;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.Suggestions;

/// <summary>
/// The key of a suggestion in its tree: the case-folded text, a separator, and the original text if that differs. All completions of a
/// prefix are therefore adjacent. A folded text is valid UTF-8 without a zero byte.
/// </summary>
internal static class SuggestionKey
{
    /// <summary>Redis ignores a text that exceeds either of these limits.</summary>
    private const int TextBytesMax = 512;
    private const int CharactersMax = 255;

    /// <summary>One byte that is not UTF-8 folds to the three bytes of the replacement character.</summary>
    private const int FoldingGrowthMax = 3;

    /// <summary>Three bytes, because the key of an element must have four.</summary>
    private static ReadOnlySpan<byte> Separator => [0, 0, 0];

    /// <summary>Returns the key for a text; null if the text is empty or too long.</summary>
    public static byte[]? Of(ReadOnlySpan<byte> text)
    {
        if (text.Length > TextBytesMax) return null;
        var original = BeforeZero(text);
        var folded = Fold(original);
        if (CountCharacters(folded) is 0 or > CharactersMax) return null;
        return original.SequenceEqual(folded) ? [.. folded, .. Separator] : [.. folded, .. Separator, .. original];
    }

    public static bool IsValid(ReadOnlySpan<byte> key) =>
        key[FoldedIn(key).Length..].StartsWith(Separator) && Of(TextIn(key)) is { } expected && key.SequenceEqual(expected);

    public static ReadOnlySpan<byte> FoldedIn(ReadOnlySpan<byte> key) => BeforeZero(key);

    public static ReadOnlySpan<byte> TextIn(ReadOnlySpan<byte> key)
    {
        var folded = FoldedIn(key);
        var original = key[(folded.Length + Separator.Length)..];
        return original.IsEmpty ? folded : original;
    }

    /// <summary>Folds a text of at most <see cref="TextBytesMax"/> bytes. Each character becomes exactly one.</summary>
    public static byte[] Fold(ReadOnlySpan<byte> text)
    {
        Span<byte> folded = stackalloc byte[FoldingGrowthMax * text.Length];
        var length = 0;
        var rest = BeforeZero(text);
        while (!rest.IsEmpty)
        {
            _ = Rune.DecodeFromUtf8(rest, out var character, out var taken);
            length += new Rune(Fold(character.Value)).EncodeToUtf8(folded[length..]);
            rest = rest[taken..];
        }

        return folded[..length].ToArray();
    }

    public static int CountCharacters(ReadOnlySpan<byte> folded)
    {
        var count = 0;
        foreach (var next in folded)
            if (BeginsCharacter(next)) count++;
        return count;
    }

    public static bool BeginsCharacter(byte utf8) => (utf8 & 0xC0) != 0x80;

    /// <summary>Unicode folds a few small letters too. Of the "ss" for a sharp s, Redis keeps only the first letter.</summary>
    private static int Fold(int character) => LetterCase.ToLower(character) switch
    {
        'ß' or 'ſ' => 's',
        'ς' => 'σ',
        '\u00B5' => '\u03BC', // The micro sign and the Greek mu look the same.
        var small => small,
    };

    /// <summary>As in Redis, a zero byte ends a text.</summary>
    private static ReadOnlySpan<byte> BeforeZero(ReadOnlySpan<byte> text) => text.IndexOf((byte)0) is >= 0 and var end ? text[..end] : text;
}
