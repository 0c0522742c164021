using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// A Redis sorted set, ordered by score and then by the bytes of the member. A rank, a count and the start of a range each take logarithmic
/// time.
/// </summary>
internal readonly record struct SortedSetValue(ScoreIndex ScoreIndex) : ICollectionValue<SortedSetValue>
{
    public static ItemType Type => ItemType.SortedSet;

    public Tree Elements => ScoreIndex.Members;

    /// <summary>The members in score order; null for an empty set.</summary>
    public ICollectionIndex? Index => IsEmpty ? null : new SortedOrder(ScoreIndex.Order);

    public long Count => Elements.Count;

    public bool IsEmpty => Elements.IsEmpty;

    public static SortedSetValue Of(Tree elements, ICollectionIndex? index, long timestamp) =>
        new(new ScoreIndex(elements, (index as SortedOrder)?.Members ?? default));

    /// <summary>
    /// Encodes a score as an unsigned number with the same ordering, which is what elements store. Negative zero becomes zero.
    /// </summary>
    public static ulong NumberOf(double score)
    {
        var bits = BitConverter.DoubleToInt64Bits(score + 0.0);
        return (ulong)(bits ^ ((bits >> 63) | long.MinValue));
    }

    public static double ScoreOf(ulong number)
    {
        var bits = (long)number;
        return BitConverter.Int64BitsToDouble(bits ^ ((~bits >> 63) | long.MinValue));
    }

    /// <summary>Returns true if the bytes are a valid encoded score.</summary>
    public static bool IsScore(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(ulong) && BinaryPrimitives.ReadUInt64BigEndian(value) is var number
        && ScoreOf(number) is var score && !double.IsNaN(score) && NumberOf(score) == number;

    /// <summary>Returns the score at a cursor in the order tree.</summary>
    public static double ScoreAt(in TreeCursor orderCursor) => ScoreOf(ScoreIndex.NumberAt(orderCursor));

    /// <summary>Returns the score at a cursor in the member tree. A member of a plain set has the score 1.</summary>
    public static double ScoreOfElement(in TreeCursor cursor) =>
        cursor.Value.IsEmpty ? 1 : ScoreOf(BinaryPrimitives.ReadUInt64BigEndian(cursor.Value));

    public bool TryGetScore(ReadOnlySpan<byte> member, out double score)
    {
        var isFound = ScoreIndex.TryGet(member, out var number);
        score = isFound ? ScoreOf(number) : 0;
        return isFound;
    }

    /// <summary>Returns the zero-based rank of a member; -1 if it is absent.</summary>
    public long RankOf(ReadOnlySpan<byte> member) => ScoreIndex.RankOf(member);

    public SortedSetValue Put(ReadOnlySpan<byte> member, double score, TreeWriter? writer = null) =>
        new(ScoreIndex.Put(member, NumberOf(score), writer));

    /// <summary>Returns the set with the score of a member set, given its cursor from <see cref="ScoreIndex.FindMember"/>.</summary>
    public SortedSetValue Put(ref TreeCursor cursor, ReadOnlySpan<byte> member, double score, TreeWriter? writer) =>
        new(ScoreIndex.Put(ref cursor, member, NumberOf(score), writer));

    /// <summary>Returns the set without a member. An absent member is ignored.</summary>
    public SortedSetValue Remove(ReadOnlySpan<byte> member, TreeWriter? writer = null) => new(ScoreIndex.Remove(member, writer));

    /// <summary>Returns the number of members with a lower score, or with <paramref name="orEqual"/> a lower or equal one.</summary>
    public long CountBelow(double score, bool orEqual) => ScoreIndex.Find([], NumberOf(score) + (orEqual ? 1UL : 0)).Index;

    /// <summary>
    /// Returns the number of members that sort before a name, or with <paramref name="orEqual"/> up to and including it. The result is
    /// meaningful if the names ascend with the ranks. Below feature level 6 it counts only the members with the lowest score.
    /// </summary>
    public long CountBefore(ReadOnlySpan<byte> name, bool orEqual, Features features)
    {
        if (IsEmpty) return 0;
        var lowest = ScoreIndex.NumberAt(ScoreIndex.Order.First);
        if (!features.LexRangesSpanScores || lowest == ScoreIndex.NumberAt(ScoreIndex.Order.At(Count - 1)))
        {
            var cursor = ScoreIndex.Find(name, lowest);
            return cursor.Index + (orEqual && cursor.IsFound ? 1 : 0);
        }

        // The search bisects the ranks and not the tree, whose shape differs between replicas, so that they agree on unordered names too.
        var (low, high) = (0L, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var order = ScoreIndex.NameAt(ScoreIndex.Order.At(middle)).SequenceCompareTo(name);
            (low, high) = order < 0 || (order == 0 && orEqual) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Returns the length of the names and scores in a rank range.</summary>
    public long BytesIn(RankRange range)
    {
        var (bytes, cursor) = (0L, ScoreIndex.Order.At(range.Start));
        for (var left = range.Count; left > 0; left--, cursor.MoveNext()) bytes += cursor.Key.Length;
        return bytes;
    }

    /// <summary>Returns the set of the members in a rank range.</summary>
    public SortedSetValue Slice(RankRange range)
    {
        if (range.Count == Count) return this;
        if (range.IsLargePartOf(Count)) return new(ScoreIndex.Filter(range, keepsRange: true));
        using var edit = new ScoreIndexEdit(default, (int)range.Count);
        var cursor = ScoreIndex.Order.At(range.Start);
        for (var left = range.Count; left > 0; left--, cursor.MoveNext()) edit.Put(ScoreIndex.NameAt(cursor), ScoreIndex.NumberAt(cursor));
        return new(edit.Complete());
    }

    /// <summary>Returns the set without the members in a rank range.</summary>
    public SortedSetValue Without(RankRange range)
    {
        if (range.Count == Count) return default;
        if (range.IsLargePartOf(Count)) return new(ScoreIndex.Filter(range, keepsRange: false));
        var cursor = ScoreIndex.Order.At(range.Start);
        if (range.Count == 1) return Remove(ScoreIndex.NameAt(cursor));
        using var edit = new ScoreIndexEdit(ScoreIndex, (int)range.Count);
        for (var left = range.Count; left > 0; left--, cursor.MoveNext()) edit.Remove(ScoreIndex.NameAt(cursor));
        return new(edit.Complete());
    }
}

/// <summary>The members of a sorted set in score order. Snapshots omit it, because it can be rebuilt.</summary>
internal sealed record SortedOrder(Tree Members) : ICollectionIndex
{
    public Tree AuxiliaryElements => default;

    public long MemoryBytes => MemoryBytesOf(Members.Bytes);

    public static long MemoryBytesOf(long elementBytes) => HeapSize.SortedOrder + Tree.HeapBytesOf(elementBytes);
}

/// <summary>A zero-based, half-open range of ranks in a sorted set.</summary>
internal readonly record struct RankRange(long Start, long End)
{
    /// <summary>The cost of adding or removing one member in a batch, in element visits.</summary>
    public const int WriteCost = 64;

    /// <summary>The cost of copying one member to a new set, in element visits.</summary>
    private const int CopyCost = 4;

    public long Count => Math.Max(0, End - Start);

    /// <summary>Returns true if the range is so large that rebuilding the set is cheaper than adding or removing its members.</summary>
    /// <param name="size">The size of the set.</param>
    public bool IsLargePartOf(long size) => WriteCost * Count >= CopyCost * size;

    /// <summary>Returns the cost, in element visits, of building a set of the members inside or outside the range.</summary>
    /// <param name="size">The size of the set.</param>
    public long SplitCost(long size) => Count == size ? 0 : Math.Min(WriteCost * Count, CopyCost * size);

    /// <summary>
    /// Applies a LIMIT clause: skips <paramref name="offset"/> members in reading direction and keeps at most <paramref name="count"/>, or
    /// all if it is negative.
    /// </summary>
    public RankRange Limit(long offset, long count, bool isReversed)
    {
        if (offset < 0 || offset >= Count) return default;
        var left = count < 0 ? Count - offset : Math.Min(count, Count - offset);
        return isReversed ? new RankRange(End - offset - left, End - offset) : new RankRange(Start + offset, Start + offset + left);
    }
}
