using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Numbers that follow from the first one, all equally likely: SplitMix64. In the log every replica draws the same.</summary>
internal struct Chances(long seed)
{
    /// <summary>Numbers that can be looked at in the time of one draw that must not be repeated, and its place in the order.</summary>
    private const int LooksPerDraw = 32;

    /// <summary>So many draws take a few milliseconds.</summary>
    private const int LargeCount = 10_000;

    private ulong _state = (ulong)seed;

    /// <summary>Validates the optional count. A negative count is the length of the reply, so it has a bound.</summary>
    public static string? CheckCount(RequestArguments arguments, int at) =>
        arguments.Count <= at ? null
        : !RespNumber.TryParse(arguments[at], out var count) ? Errors.NotAnInteger
        : count == long.MinValue ? Errors.OutOfSymmetricRange
        : count < -int.MaxValue / 2 ? Errors.OutOfRange
        : null;

    /// <summary>Validates <c>key [count [option]]</c>, where the option adds values or scores to the reply.</summary>
    public static string? CheckCountWith(RequestArguments arguments, ReadOnlySpan<byte> option) =>
        CheckCount(arguments, 2) ?? (arguments.Count < 4 ? null
            : arguments.Count > 4 || !arguments.Is(3, option) ? Errors.Syntax
            : RespNumber.TryParse(arguments[2], out var count) && count > long.MaxValue / 2 ? Errors.OutOfRange
            : null);

    /// <summary>True if a command wants very many elements.</summary>
    public static bool IsLargeCount(RequestArguments arguments, int at) =>
        arguments.Count > at && RespNumber.TryParse(arguments[at], out var count) && count is < -LargeCount or > LargeCount;

    /// <summary>A number from 0 to below <paramref name="bound"/>.</summary>
    public long Below(long bound)
    {
        _state = unchecked(_state + 0x9E3779B97F4A7C15);
        var bits = _state;
        bits = unchecked((bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9);
        bits = unchecked((bits ^ (bits >> 27)) * 0x94D049BB133111EB);
        return (long)Math.BigMul(bits ^ (bits >> 31), (ulong)bound, out _);
    }

    /// <summary>So many of the numbers from 0 to below <paramref name="bound"/>, each at most once, in their order.</summary>
    /// <param name="count">Not more than there are.</param>
    public long[] Distinct(long count, long bound)
    {
        var (chosen, found) = (new long[count], 0);
        if (count <= bound / LooksPerDraw)
        {
            // R. W. Floyd's way, which draws as many as it needs.
            var seen = new Dictionary<long, bool>((int)count);
            for (var last = bound - count; last < bound; last++)
            {
                var number = Below(last + 1);
                if (!seen.TryAdd(number, true)) seen.Add(number = last, true);
                chosen[found++] = number;
            }

            chosen.AsSpan().Sort();
            return chosen;
        }

        // One look at each number: it is chosen as likely as any of those that are left.
        for (var number = 0L; found < count; number++)
        {
            if (Below(bound - number) < count - found) chosen[found++] = number;
        }

        return chosen;
    }
}
