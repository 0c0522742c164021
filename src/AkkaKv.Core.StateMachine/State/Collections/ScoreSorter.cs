using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Builds the <see cref="ScoreIndex.Order"/> of some members. Sorting takes 24 bytes for each, which a full heap does not have for a set
/// that is most of its data. A large set is therefore sorted in ranges, with one pass over the members for each.
/// </summary>
internal sealed class ScoreSorter
{
    /// <summary>A range has at least about this many members.</summary>
    private const int RangeMembersMin = 32 * 1024;

    /// <summary>With this many ranges, sorting takes less than a tenth of the memory of the set.</summary>
    private const int RangesMax = 8;

    /// <summary>With this many samples for each, the sizes of the ranges differ by a few percent.</summary>
    private const int SamplesPerRange = 1024;

    private readonly List<ulong> _numbers;
    private readonly List<NameInPage> _names;

    private ScoreSorter(int capacity) => (_numbers, _names) = (new(capacity), new(capacity));

    public static Tree OrderOf(Tree members)
    {
        var ranges = (int)Math.Clamp(members.Count / RangeMembersMin, 1, RangesMax);
        var sorter = new ScoreSorter((int)(ranges == 1 ? members.Count : members.Count / ranges * 9 / 8));
        var bounds = ranges == 1 ? [] : sorter.FindBounds(members, ranges);
        var order = new TreeBuilder();
        for (var range = 0; range < ranges; range++)
        {
            for (var cursor = members.First; cursor.IsFound; cursor.MoveNext())
            {
                var member = Member.At(cursor);
                if (range > 0 && member.Precedes(bounds[range - 1])) continue;
                if (range == bounds.Length || member.Precedes(bounds[range])) sorter.Add(member);
            }

            sorter.MoveTo(order);
        }

        return order.Complete();
    }

    /// <summary>Returns the first member of each range after the first. Members are in hash order, so any sample is random.</summary>
    private Member[] FindBounds(Tree members, int ranges)
    {
        var samples = ranges * SamplesPerRange;
        for (var i = 0; i < samples; i++) Add(Member.At(members.At(members.Count * i / samples)));
        Sort();
        var bounds = new Member[ranges - 1];
        for (var i = 1; i < ranges; i++) bounds[i - 1] = new Member(_numbers[i * SamplesPerRange], _names[i * SamplesPerRange]);
        Clear();
        return bounds;
    }

    private void Add(in Member member)
    {
        _numbers.Add(member.Number);
        _names.Add(member.Name);
    }

    private void MoveTo(TreeBuilder order)
    {
        Sort();
        Span<byte> buffer = stackalloc byte[ScoreIndex.StackBufferBytes];
        Span<byte> number = stackalloc byte[ScoreIndex.NumberBytes];
        for (var i = 0; i < _numbers.Count; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(number, _numbers[i]);
            order.TryAdd(ScoreIndex.KeyOf(_names[i].Bytes, number, buffer), [], isOrdered: false);
        }

        Clear();
    }

    private void Sort()
    {
        var numbers = CollectionsMarshal.AsSpan(_numbers);
        var names = CollectionsMarshal.AsSpan(_names);
        numbers.Sort(names);
        for (var start = 0; start < numbers.Length;)
        {
            var equal = numbers[start..].IndexOfAnyExcept(numbers[start]);
            var tied = equal < 0 ? names[start..] : names.Slice(start, equal);
            if (tied.Length > 1) tied.Sort(static (left, right) => left.Bytes.SequenceCompareTo(right.Bytes));
            start += tied.Length;
        }
    }

    private void Clear()
    {
        _numbers.Clear();
        _names.Clear();
    }

    private readonly record struct Member(ulong Number, NameInPage Name)
    {
        public static Member At(in TreeCursor cursor) =>
            new(BinaryPrimitives.ReadUInt64BigEndian(cursor.Value), new NameInPage(cursor.CurrentPage, cursor.Start));

        public bool Precedes(in Member other) =>
            Number != other.Number ? Number < other.Number : Name.Bytes.SequenceCompareTo(other.Name.Bytes) < 0;
    }

    /// <summary>The location of an element whose key is a name.</summary>
    private readonly record struct NameInPage(byte[] Page, int At)
    {
        public ReadOnlySpan<byte> Bytes => NameTree.In(Collections.Page.KeyAt(Page, At));
    }
}
