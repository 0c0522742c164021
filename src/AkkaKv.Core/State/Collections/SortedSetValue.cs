using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Members, each with a score, and all of them in the order of these; of equal scores, in that of their bytes. A rank, a count and the
/// beginning of a range each cost one way down a tree, however many members there are.
/// </summary>
internal readonly record struct SortedSetValue(ScoreIndex ScoreIndex) : ICollectionValue<SortedSetValue>
{
    public static ItemType Type => ItemType.SortedSet;

    public Tree Elements => ScoreIndex.Members;

    /// <summary>The order.</summary>
    public ICollectionIndex? Index => IsEmpty ? null : new SortedOrder(ScoreIndex.Order);

    public long Count => Elements.Count;

    public bool IsEmpty => Elements.IsEmpty;

    public static SortedSetValue Of(Tree elements, ICollectionIndex? index, long timestamp) =>
        new(new ScoreIndex(elements, (index as SortedOrder)?.Members ?? default));

    /// <summary>A number for each score, in the order of the scores. It is what elements have as their value; -0 is 0.</summary>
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

    /// <summary>True for what an element of a sorted set may have as its value.</summary>
    public static bool IsScore(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(ulong) && BinaryPrimitives.ReadUInt64BigEndian(value) is var number
        && ScoreOf(number) is var score && !double.IsNaN(score) && NumberOf(score) == number;

    /// <summary>What a snapshot says of a sorted set; false if there are members without a score.</summary>
    /// <param name="buildsIndex">False if nobody needs the index.</param>
    public static bool TryRestoreIndex(Tree members, bool buildsIndex, out ICollectionIndex? index)
    {
        index = null;
        for (var cursor = members.First; cursor.IsFound; cursor.MoveNext())
        {
            if (!IsScore(cursor.Value)) return false;
        }

        if (buildsIndex) index = new SortedSetValue(ScoreIndex.Of(members)).Index;
        return true;
    }

    /// <summary>The score of the member that stands at a place in the order.</summary>
    public static double ScoreAt(in TreeCursor orderCursor) => ScoreOf(ScoreIndex.NumberAt(orderCursor));

    /// <summary>The same for a place among the elements. The members of a plain set have no scores; each counts as 1.</summary>
    public static double ScoreOfElement(in TreeCursor cursor) =>
        cursor.Value.IsEmpty ? 1 : ScoreOf(BinaryPrimitives.ReadUInt64BigEndian(cursor.Value));

    public bool TryGetScore(ReadOnlySpan<byte> member, out double score)
    {
        var isFound = ScoreIndex.TryGet(member, out var number);
        score = isFound ? ScoreOf(number) : 0;
        return isFound;
    }

    /// <summary>How many members come before this one; -1 if it is not there.</summary>
    public long RankOf(ReadOnlySpan<byte> member) => ScoreIndex.RankOf(member);

    public SortedSetValue Put(ReadOnlySpan<byte> member, double score, TreeWriter? writer = null) =>
        new(ScoreIndex.Put(member, NumberOf(score), writer));

    /// <summary>The same where it was looked for already, see <see cref="ScoreIndex.FindMember"/>.</summary>
    public SortedSetValue Put(ref TreeCursor cursor, ReadOnlySpan<byte> member, double score, TreeWriter? writer) =>
        new(ScoreIndex.Put(ref cursor, member, NumberOf(score), writer));

    /// <summary>Without a member, if it is there.</summary>
    public SortedSetValue Remove(ReadOnlySpan<byte> member, TreeWriter? writer = null) => new(ScoreIndex.Remove(member, writer));

    /// <summary>How many have less than a score, or <paramref name="orEqual"/> not more.</summary>
    public long CountBelow(double score, bool orEqual) => ScoreIndex.Find([], NumberOf(score) + (orEqual ? 1UL : 0)).Index;

    /// <summary>How many come before a name where all members have one score, or <paramref name="orEqual"/> not behind it.</summary>
    public long CountBefore(ReadOnlySpan<byte> name, bool orEqual)
    {
        if (IsEmpty) return 0;
        var cursor = ScoreIndex.Find(name, ScoreIndex.NumberAt(ScoreIndex.Order.First));
        return cursor.Index + (orEqual && cursor.IsFound ? 1 : 0);
    }

    /// <summary>Those of a stretch and no others.</summary>
    public SortedSetValue Slice(RankRange range)
    {
        if (range.Count == Count) return this;
        if (range.IsLargePartOf(Count)) return new(ScoreIndex.Filter(range, keepsRange: true));
        using var edit = new ScoreIndexEdit(default, (int)range.Count);
        var cursor = ScoreIndex.Order.At(range.Start);
        for (var left = range.Count; left > 0; left--, cursor.MoveNext()) edit.Put(ScoreIndex.NameAt(cursor), ScoreIndex.NumberAt(cursor));
        return new(edit.Complete());
    }

    /// <summary>All but those of a stretch.</summary>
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

/// <summary>The members of a sorted set in the order of their scores, which follows from them.</summary>
internal sealed record SortedOrder(Tree Members) : ICollectionIndex
{
    public Tree AuxiliaryElements => default;

    public long MemoryBytes => HeapSize.SortedOrder + HeapSize.OfTree(Members.Bytes);
}

/// <summary>Members that are neighbours in the order of a sorted set: from one place up to another, counted from 0.</summary>
internal readonly record struct RankRange(long Start, long End)
{
    /// <summary>Looks at an element that take as long as adding or removing one of many at once.</summary>
    public const int WriteCost = 64;

    /// <summary>The same for copying one from an old set to a new one.</summary>
    private const int CopyCost = 4;

    public long Count => Math.Max(0, End - Start);

    /// <summary>It is so much of a set that all others are better copied than these added or removed.</summary>
    /// <param name="size">Of the set that they are in.</param>
    public bool IsLargePartOf(long size) => WriteCost * Count >= CopyCost * size;

    /// <summary>Looks at an element that it takes to make one sorted set of these members, or one of the others.</summary>
    /// <param name="size">Of the set that they are in.</param>
    public long SplitCost(long size) => Count == size ? 0 : Math.Min(WriteCost * Count, CopyCost * size);

    /// <summary>Without so many at the side where one begins to read, and of the rest so many at most; all if that is negative.</summary>
    public RankRange Limit(long offset, long count, bool isReversed)
    {
        if (offset < 0 || offset >= Count) return default;
        var left = count < 0 ? Count - offset : Math.Min(count, Count - offset);
        return isReversed ? new RankRange(End - offset - left, End - offset) : new RankRange(Start + offset, Start + offset + left);
    }
}
