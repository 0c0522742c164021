using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>A seeded pseudo-random generator (SplitMix64). In the log, every replica draws the same numbers.</summary>
internal struct DeterministicRandom(long seed)
{
    /// <summary>The number of candidates that a sequential pass can consider in the time of one hashed and sorted draw.</summary>
    private const int CandidatesPerDraw = 32;

    /// <summary>This many draws take a few milliseconds.</summary>
    private const int LargeCount = 10_000;

    private ulong _state = (ulong)seed;

    /// <summary>Validates the optional count. A negative count is the length of the reply, so it has a bound.</summary>
    public static string? CheckCount(RequestArguments arguments, int index) =>
        arguments.Count <= index ? null
        : !RespNumber.TryParse(arguments[index], out var count) ? Errors.NotAnInteger
        : count == long.MinValue ? Errors.OutOfSymmetricRange
        : count < -int.MaxValue / 2 ? Errors.OutOfRange
        : null;

    /// <summary>Validates <c>key [count [option]]</c>, where the option adds values or scores to the reply.</summary>
    public static string? CheckCountWith(RequestArguments arguments, ReadOnlySpan<byte> option) =>
        CheckCount(arguments, 2) ?? (arguments.Count < 4 ? null
            : arguments.Count > 4 || !arguments.Is(3, option) ? Errors.Syntax
            : RespNumber.TryParse(arguments[2], out var count) && count > long.MaxValue / 2 ? Errors.OutOfRange
            : null);

    /// <summary>Returns true if the count argument asks for very many elements.</summary>
    public static bool IsLargeCount(RequestArguments arguments, int index) =>
        arguments.Count > index && RespNumber.TryParse(arguments[index], out var count) && count is < -LargeCount or > LargeCount;

    /// <summary>Returns a uniformly distributed number from 0 up to, but not including, <paramref name="bound"/>.</summary>
    public long NextBelow(long bound)
    {
        _state = unchecked(_state + 0x9E3779B97F4A7C15);
        var bits = _state;
        bits = unchecked((bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9);
        bits = unchecked((bits ^ (bits >> 27)) * 0x94D049BB133111EB);
        return (long)Math.BigMul(bits ^ (bits >> 31), (ulong)bound, out _);
    }

    /// <summary>Returns the memory that <see cref="NextDistinct"/> takes.</summary>
    public static long BytesOfDistinct(long count, long bound) => count * (sizeof(long) + (count <= bound / CandidatesPerDraw ? 32 : 0));

    /// <summary>Returns <paramref name="count"/> distinct numbers below <paramref name="bound"/>, in ascending order.</summary>
    /// <param name="count">At most <paramref name="bound"/>.</param>
    public long[] NextDistinct(long count, long bound)
    {
        var (chosen, found) = (new long[count], 0);
        if (count <= bound / CandidatesPerDraw)
        {
            // Floyd's sampling algorithm needs only one draw for each result.
            var seen = new Dictionary<long, bool>((int)count);
            for (var last = bound - count; last < bound; last++)
            {
                var number = NextBelow(last + 1);
                if (!seen.TryAdd(number, true)) seen.Add(number = last, true);
                chosen[found++] = number;
            }

            chosen.AsSpan().Sort();
            return chosen;
        }

        // Selection sampling: one pass, in which every remaining number is equally likely to be chosen.
        for (var number = 0L; found < count; number++)
        {
            if (NextBelow(bound - number) < count - found) chosen[found++] = number;
        }

        return chosen;
    }
}
