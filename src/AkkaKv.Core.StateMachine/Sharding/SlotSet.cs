using System.Collections;
using System.Globalization;
using System.Numerics;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>An immutable set of hash slots. It enumerates them in ascending order.</summary>
internal sealed class SlotSet : IReadOnlyCollection<int>, IEquatable<SlotSet>
{
    /// <summary>The longest text of a set that a command may contain. No set needs more than a tenth of it.</summary>
    public const int TextBytesMax = 1024 * 1024;

    private const int Words = HashSlot.Count / 64;

    private readonly ulong[] _bits;

    private SlotSet(ulong[] bits)
    {
        _bits = bits;
        foreach (var word in bits) Count += BitOperations.PopCount(word);
    }

    public static SlotSet Empty { get; } = new(new ulong[Words]);

    public static SlotSet All { get; } = Of([(0, HashSlot.Count - 1)]);

    public int Count { get; }

    public bool IsEmpty => Count == 0;

    /// <summary>The maximal runs of consecutive slots, with inclusive ends.</summary>
    public IEnumerable<(int First, int Last)> Ranges
    {
        get
        {
            for (var first = Next(0, isMember: true); first < HashSlot.Count;)
            {
                var end = Next(first, isMember: false);
                yield return (first, end - 1);
                first = Next(end, isMember: true);
            }
        }
    }

    public static SlotSet Of(IEnumerable<int> slots) => Of(slots.Select(static slot => (slot, slot)));

    /// <summary>Creates a set from inclusive ranges, which may overlap.</summary>
    public static SlotSet Of(IEnumerable<(int First, int Last)> ranges)
    {
        var bits = new ulong[Words];
        foreach (var (first, last) in ranges)
        {
            for (var word = first >> 6; word <= last >> 6; word++)
                bits[word] |= (word == first >> 6 ? ~0UL << first : ~0UL) & (word == last >> 6 ? ~0UL >> (63 - (last & 63)) : ~0UL);
        }

        return new SlotSet(bits);
    }

    /// <summary>Parses slots and ranges, such as <c>0-99,200</c>. Returns null if the text is malformed.</summary>
    public static SlotSet? Parse(string text)
    {
        var ranges = new List<(int, int)>();
        foreach (var range in text.Length == 0 ? [] : text.Split(',', HashSlot.Count))
        {
            var ends = range.Split('-', 2);
            if (!TryParse(ends[0], out var first) || !TryParse(ends[^1], out var last) || last < first) return null;
            ranges.Add((first, last));
        }

        return Of(ranges);

        static bool TryParse(string number, out int slot) =>
            int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out slot) && slot < HashSlot.Count;
    }

    /// <summary>Like <see cref="Parse(string)"/>, for ASCII of at most <see cref="TextBytesMax"/> bytes.</summary>
    public static SlotSet? Parse(ReadOnlySpan<byte> text) =>
        text.Length > TextBytesMax ? null : Parse(BoundedText.Ascii(text, TextBytesMax));

    public bool Contains(int slot) => (_bits[slot >> 6] & (1UL << slot)) != 0;

    public SlotSet Union(SlotSet other) => Combine(other, static (left, right) => left | right);

    public SlotSet Intersect(SlotSet other) => Combine(other, static (left, right) => left & right);

    public SlotSet Except(SlotSet other) => Combine(other, static (left, right) => left & ~right);

    public IEnumerator<int> GetEnumerator()
    {
        for (var slot = Next(0, isMember: true); slot < HashSlot.Count; slot = Next(slot + 1, isMember: true)) yield return slot;
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public bool Equals(SlotSet? other) => other is not null && _bits.AsSpan().SequenceEqual(other._bits);

    public override bool Equals(object? obj) => Equals(obj as SlotSet);

    public override int GetHashCode() => Count;

    /// <summary>Returns the format that <see cref="Parse(string)"/> reads. Logs and snapshots store it.</summary>
    public override string ToString() => string.Join(',', Ranges.Select(static range => range.First == range.Last
        ? range.First.ToString(CultureInfo.InvariantCulture)
        : string.Create(CultureInfo.InvariantCulture, $"{range.First}-{range.Last}")));

    private SlotSet Combine(SlotSet other, Func<ulong, ulong, ulong> combine)
    {
        var bits = new ulong[Words];
        for (var word = 0; word < Words; word++) bits[word] = combine(_bits[word], other._bits[word]);
        return new SlotSet(bits);
    }

    /// <summary>Returns the first member or non-member from a slot on; <see cref="HashSlot.Count"/> if there is none.</summary>
    private int Next(int slot, bool isMember)
    {
        for (; slot < HashSlot.Count; slot = (slot | 63) + 1)
        {
            var rest = (isMember ? _bits[slot >> 6] : ~_bits[slot >> 6]) >> slot;
            if (rest != 0) return slot + BitOperations.TrailingZeroCount(rest);
        }

        return HashSlot.Count;
    }
}
