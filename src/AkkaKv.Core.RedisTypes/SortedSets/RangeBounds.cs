using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

/// <summary>How the bounds of a range are interpreted.</summary>
internal enum RangeKind
{
    /// <summary>Ranks. Negative ranks count from the end.</summary>
    Rank,

    /// <summary>Scores, inclusive unless prefixed with <c>(</c>.</summary>
    Score,

    /// <summary>
    /// Member names (BYLEX), prefixed with <c>[</c> if inclusive or <c>(</c> if exclusive. <c>-</c> and <c>+</c> are unbounded.
    /// </summary>
    Lex,
}

internal static class RangeBounds
{
    /// <summary>Validates two bounds. Returns the error reply, or null if they are valid.</summary>
    public static string? Check(RangeKind kind, ReadOnlySpan<byte> min, ReadOnlySpan<byte> max) => kind switch
    {
        RangeKind.Score when !TryReadScore(min, out _, out _) || !TryReadScore(max, out _, out _) => "ERR min or max is not a float",
        RangeKind.Lex when !IsLexBound(min) || !IsLexBound(max) => "ERR min or max not valid string range item",
        RangeKind.Rank when !RespNumber.TryParse(min, out _) || !RespNumber.TryParse(max, out _) => Errors.NotAnInteger,
        _ => null,
    };

    /// <summary>Returns the rank range between two bounds, which is empty if they are invalid.</summary>
    /// <param name="features">See <see cref="Execution.Features"/>.</param>
    /// <param name="isReversed">Whether rank bounds count from the highest score.</param>
    public static RankRange Find(
        this SortedSetValue set, RangeKind kind, ReadOnlySpan<byte> min, ReadOnlySpan<byte> max, Features features,
        bool isReversed = false) =>
        kind switch
        {
            RangeKind.Lex => new RankRange(CountBefore(set, min, isEnd: false, features), CountBefore(set, max, isEnd: true, features)),
            RangeKind.Score when TryReadScore(min, out var from, out var excludesMin)
                && TryReadScore(max, out var to, out var excludesMax) =>
                new RankRange(set.CountBelow(from, orEqual: excludesMin), set.CountBelow(to, orEqual: !excludesMax)),
            RangeKind.Rank when RespNumber.TryParse(min, out var first) && RespNumber.TryParse(max, out var last) =>
                Between(first, last, set.Count, isReversed),
            _ => default,
        };

    private static RankRange Between(long first, long last, long size, bool isReversed)
    {
        first = Math.Max(0, first < 0 ? first + size : first);
        last = Math.Min(size - 1, last < 0 ? last + size : last);
        if (first > last) return default;
        return isReversed ? new RankRange(size - 1 - last, size - first) : new RankRange(first, last + 1);
    }

    private static long CountBefore(SortedSetValue set, ReadOnlySpan<byte> bound, bool isEnd, Features features) => bound[0] switch
    {
        (byte)'-' => 0,
        (byte)'+' => set.Count,
        var kind => set.CountBefore(bound[1..], orEqual: (kind == '[') == isEnd, features),
    };

    private static bool IsLexBound(ReadOnlySpan<byte> bound) =>
        !bound.IsEmpty && (bound[0] is (byte)'[' or (byte)'(' || (bound.Length == 1 && bound[0] is (byte)'-' or (byte)'+'));

    private static bool TryReadScore(ReadOnlySpan<byte> bound, out double score, out bool isExcluded)
    {
        isExcluded = !bound.IsEmpty && bound[0] == '(';
        return FloatText.TryParseBound(isExcluded ? bound[1..] : bound, out score);
    }
}
