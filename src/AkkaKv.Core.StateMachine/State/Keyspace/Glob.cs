namespace AkkaKv.Core.State;

/// <summary>Matches a pattern within <see cref="StepsMax"/>, which any short pattern and key stay below.</summary>
internal static class Glob
{
    /// <summary>The length of a short pattern in bytes. A match costs at most the product of the pattern and text lengths.</summary>
    public const int ShortPatternBytesMax = 1024;

    private const int StepsMax = 2 * (ShortPatternBytesMax + 1) * (Limits.KeyBytesMax + 1);

    /// <summary>Returns true if the pattern matches the whole text. A pattern longer than the longest key matches nothing.</summary>
    public static bool IsMatch(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text) =>
        pattern.Length <= Limits.KeyBytesMax && GlobPattern.Match(pattern, text, StepsMax) == GlobMatch.Yes;
}
