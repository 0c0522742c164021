using System.Runtime.InteropServices;

namespace AkkaKv.Core.Operations.Json;

/// <summary>
/// A set of Unicode code points. The classes and the letter cases are defined here, because the runtime's tables change with its version,
/// and a match in the log must not.
/// </summary>
internal sealed class CharacterSet
{
    private const int Last = 0x10FFFF;

    /// <summary>Runs of capital letters, each with the distance to the small ones. With the distance 1, the two alternate.</summary>
    private static readonly (int First, int Last, int Distance)[] Capitals =
    [
        ('A', 'Z', 32), (0xC0, 0xD6, 32), (0xD8, 0xDE, 32), (0x100, 0x12E, 1), (0x132, 0x136, 1), (0x139, 0x147, 1), (0x14A, 0x176, 1),
        (0x178, 0x178, -121), (0x179, 0x17D, 1), (0x218, 0x21A, 1), (0x386, 0x386, 38), (0x388, 0x38A, 37), (0x38C, 0x38C, 64),
        (0x38E, 0x38F, 63), (0x391, 0x3A1, 32), (0x3A3, 0x3AB, 32), (0x400, 0x40F, 80), (0x410, 0x42F, 32), (0x460, 0x480, 1),
        (0x48A, 0x4BE, 1), (0x531, 0x556, 48), (0x1E00, 0x1E94, 1), (0x1EA0, 0x1EFE, 1),
    ];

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

    /// <summary>Returns a Latin, Greek, Cyrillic or Armenian letter in the other case; any other character as it is.</summary>
    public static int OtherCase(int character)
    {
        if (character < 0x80) return char.IsAsciiLetter((char)character) ? character ^ 0x20 : character;
        foreach (var (first, last, distance) in Capitals)
        {
            if (IsCapital(character)) return character + distance;
            if (IsCapital(character - distance)) return character - distance;

            bool IsCapital(int letter) => letter >= first && letter <= last && (distance != 1 || (letter - first) % 2 == 0);
        }

        return character;
    }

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
