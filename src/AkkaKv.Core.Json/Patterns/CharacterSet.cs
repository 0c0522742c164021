using System.Runtime.InteropServices;

namespace AkkaKv.Core.Json;

/// <summary>
/// A set of Unicode code points. The classes are defined here, because the runtime's tables change with its version, and a match in the log
/// must not.
/// </summary>
internal sealed class CharacterSet
{
    private const int Last = 0x10FFFF;

    /// <summary>Ascending, and apart from each other.</summary>
    private readonly List<(int First, int Last)> _ranges = [];

    public CharacterSet(List<(int First, int Last)> ranges)
    {
        ranges.Sort();
        foreach (var range in ranges)
        {
            if (_ranges is [.., var last] && range.First <= last.Last + 1) _ranges[^1] = (last.First, Math.Max(last.Last, range.Last));
            else _ranges.Add(range);
        }
    }

    public static CharacterSet Digits { get; } = Of("09");

    public static CharacterSet Spaces { get; } =
        Of("\t\r  \u0085\u0085\u00A0\u00A0\u1680\u1680\u2000\u200A\u2028\u2029\u202F\u202F\u3000\u3000");

    /// <summary>Letters, digits and the underscore. Beyond ASCII, all but the blocks of punctuation and symbols count.</summary>
    public static CharacterSet Words { get; } =
        new([.. Of("09AZ__az\u00C0\u00D6\u00D8\u00F6\u00F8\u1FFF\u2C00\u2DFF\u3040\uD7FF\uF900\uFDFF").Ranges, (0x20000, 0x3FFFF)]);

    public ReadOnlySpan<(int First, int Last)> Ranges => CollectionsMarshal.AsSpan(_ranges);

    /// <param name="bounds">The first and the last character of each range.</param>
    public static CharacterSet Of(string bounds) => new([.. bounds.Chunk(2).Select(static pair => ((int)pair[0], (int)pair[1]))]);

    public CharacterSet Complement()
    {
        var (gaps, next) = (new List<(int, int)>(), 0);
        foreach (var (first, last) in _ranges)
        {
            if (first > next) gaps.Add((next, first - 1));
            next = last + 1;
        }

        if (next <= Last) gaps.Add((next, Last));
        return new CharacterSet(gaps);
    }

    public bool Contains(int character)
    {
        var before = ~_ranges.BinarySearch((character, int.MaxValue)) - 1;
        return before >= 0 && character <= _ranges[before].Last;
    }
}
