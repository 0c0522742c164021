namespace AkkaKv.Core.State;

/// <summary>
/// Matches the patterns of KEYS, SCAN and CONFIG GET. The limit on the pattern length bounds the work for one key to
/// <see cref="StepsMax"/>, so every match completes.
/// </summary>
internal static class Glob
{
    /// <summary>The maximum pattern length in bytes. A match costs at most the product of the pattern and text lengths.</summary>
    public const int PatternBytesMax = 1024;

    private const int StepsMax = 2 * (PatternBytesMax + 1) * (Limits.KeyBytesMax + 1);

    /// <summary>
    /// Returns true if the pattern matches the whole text. A pattern longer than <see cref="PatternBytesMax"/> matches nothing.
    /// </summary>
    public static bool IsMatch(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text) =>
        pattern.Length <= PatternBytesMax && GlobPattern.Match(pattern, text, StepsMax) == GlobMatch.Yes;
}
