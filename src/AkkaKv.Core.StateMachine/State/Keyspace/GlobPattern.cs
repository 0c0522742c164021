using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State;

/// <summary>The result of matching a key against a pattern.</summary>
internal enum GlobMatch : byte
{
    No = 0,
    Yes,

    /// <summary>The match was abandoned at the step limit.</summary>
    TooComplex,
}

/// <summary>
/// Matches glob patterns with Redis semantics: <c>*</c> matches any bytes, <c>?</c> one byte, <c>[abc]</c>, <c>[^abc]</c> and <c>[a-z]</c>
/// one byte of a set, and a backslash escapes the next byte. An unclosed set ends with the pattern. On a mismatch the matcher backtracks
/// only to the last star, so the work is at most the product of the two lengths, and is further limited by <see cref="StepsMax"/>.
/// </summary>
internal static class GlobPattern
{
    /// <summary>The default limit on byte comparisons for one key, about ten milliseconds of work.</summary>
    public const int StepsMax = 4_000_000;

    /// <summary>Matches a whole key.</summary>
    public static GlobMatch Match(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> key, int stepsMax = StepsMax) =>
        Match(pattern, key, ref stepsMax);

    /// <summary>Matches a whole key, and subtracts the steps used from <paramref name="stepsLeft"/>.</summary>
    internal static GlobMatch Match(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> key, ref int stepsLeft)
    {
        var (p, k) = (0, 0);
        // The pattern position after the last star, and the next key byte that the star would consume.
        var (starPattern, starKey) = (-1, 0);
        for (; k < key.Length; stepsLeft--)
        {
            if (p < pattern.Length && pattern[p] == '*')
            {
                while (p < pattern.Length && pattern[p] == '*') p++;
                if (p == pattern.Length) return GlobMatch.Yes;
                (starPattern, starKey) = (p, k);
                continue;
            }

            var next = p;
            if (p < pattern.Length && MatchOne(pattern, ref next, key[k], ref stepsLeft))
            {
                p = next;
                k++;
                continue;
            }

            if (starPattern < 0) return GlobMatch.No;
            if (stepsLeft <= 0) return GlobMatch.TooComplex;
            p = starPattern;
            k = ++starKey;
        }

        while (p < pattern.Length && pattern[p] == '*') p++;
        return p == pattern.Length ? GlobMatch.Yes : GlobMatch.No;
    }

    /// <summary>Matches one byte against the pattern element at <paramref name="p"/>, and advances past that element.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool MatchOne(ReadOnlySpan<byte> pattern, ref int p, byte keyByte, ref int stepsLeft)
    {
        switch (pattern[p])
        {
            case (byte)'?':
                p++;
                return true;
            case (byte)'[':
                return MatchSet(pattern, ref p, keyByte, ref stepsLeft);
            case (byte)'\\' when p + 1 < pattern.Length:
                p += 2;
                return pattern[p - 1] == keyByte;
            default:
                return pattern[p++] == keyByte;
        }
    }

    private static bool MatchSet(ReadOnlySpan<byte> pattern, ref int p, byte keyByte, ref int stepsLeft)
    {
        p++;
        var negated = p < pattern.Length && pattern[p] == '^';
        if (negated) p++;
        var found = false;
        while (p < pattern.Length && pattern[p] != ']')
        {
            stepsLeft--;
            if (pattern[p] == '\\' && p + 1 < pattern.Length)
            {
                found |= pattern[p + 1] == keyByte;
                p += 2;
            }
            else if (p + 2 < pattern.Length && pattern[p + 1] == '-')
            {
                var (low, high) = (pattern[p], pattern[p + 2]);
                if (low > high) (low, high) = (high, low);
                found |= low <= keyByte && keyByte <= high;
                p += 3;
            }
            else
            {
                found |= pattern[p++] == keyByte;
            }
        }

        if (p < pattern.Length) p++; // Skip the closing bracket.
        return found != negated;
    }
}
