using System.Buffers.Binary;
using AkkaKv.Core.RedisTypes.Sets;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.SortedSets;

/// <summary>The AGGREGATE option, which combines the scores of a member.</summary>
internal enum Aggregate
{
    Sum,
    Min,
    Max,

    /// <summary>The sum of the weights of the sets that contain the member.</summary>
    Count,
}

/// <summary>An input of ZUNION or ZINTER: a sorted or plain set with a weight.</summary>
/// <param name="Elements">The members. Those of a plain set have the score 1.</param>
/// <param name="Weight">The factor for the scores.</param>
internal readonly record struct WeightedSet(Tree Elements, double Weight)
{
    /// <summary>Every element counts as 1, as in a plain set.</summary>
    public bool IgnoresScores { get; init; }

    /// <summary>Returns the weighted score of the element at a cursor. Infinity times zero is 0.</summary>
    public double ScoreAt(in TreeCursor cursor)
    {
        var score = IgnoresScores ? Weight : Weight * SortedSetValue.ScoreOfElement(cursor);
        return double.IsNaN(score) ? 0 : score;
    }
}

/// <summary>
/// Computes unions and intersections of weighted sets as trees of members. Scores are combined in the order of the input sets, so that
/// floating-point sums are identical on all replicas. <c>bytesMax</c> works as in <see cref="SetAlgebra"/>.
/// </summary>
internal static class ScoreAlgebra
{
    /// <summary>Returns the members that are in any of the sets.</summary>
    public static Tree Union(ReadOnlySpan<WeightedSet> sets, Aggregate aggregate, long bytesMax)
    {
        var cursors = new TreeCursor[sets.Length];
        var next = new PriorityQueue<int, int>(sets.Length, Comparer<int>.Create((left, right) => Compare(cursors, left, right)));
        for (var i = 0; i < sets.Length; i++)
        {
            cursors[i] = sets[i].Elements.First;
            if (cursors[i].IsFound) next.Enqueue(i, i);
        }

        var union = new TreeBuilder();
        while (union.Bytes <= bytesMax && next.TryDequeue(out var i, out _))
        {
            var key = cursors[i].Key;
            var score = sets[i].ScoreAt(cursors[i]);
            if (cursors[i].MoveNext()) next.Enqueue(i, i);
            while (next.TryPeek(out i, out _) && cursors[i].Key.SequenceEqual(key))
            {
                next.Dequeue();
                score = Combine(score, sets[i].ScoreAt(cursors[i]), aggregate);
                if (cursors[i].MoveNext()) next.Enqueue(i, i);
            }

            Add(union, key, score);
        }

        return union.Complete();
    }

    /// <summary>Returns the members that are in all of the sets. It is fastest if the smallest set is first.</summary>
    public static Tree Intersection(ReadOnlySpan<WeightedSet> sets, Aggregate aggregate, long bytesMax)
    {
        var first = sets[0];
        var finders = new SetAlgebra.MemberFinder[sets.Length];
        for (var i = 1; i < sets.Length; i++) finders[i] = new SetAlgebra.MemberFinder(sets[i].Elements, first.Elements.Count);
        var intersection = new TreeBuilder();
        for (var cursor = first.Elements.First; cursor.IsFound && intersection.Bytes <= bytesMax; cursor.MoveNext())
        {
            var (score, i) = (first.ScoreAt(cursor), 1);
            for (; i < sets.Length && finders[i].Has(cursor.Key); i++) score = Combine(score, sets[i].ScoreAt(finders[i].Found), aggregate);
            if (i == sets.Length) Add(intersection, cursor.Key, score);
        }

        return intersection.Complete();
    }

    private static void Add(TreeBuilder target, ReadOnlySpan<byte> key, double score)
    {
        Span<byte> value = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(value, SortedSetValue.NumberOf(score));
        target.TryAdd(key, value, isOrdered: false);
    }

    private static double Combine(double one, double other, Aggregate aggregate) => aggregate switch
    {
        Aggregate.Min => Math.Min(one, other),
        Aggregate.Max => Math.Max(one, other),
        _ => double.IsNaN(one + other) ? 0 : one + other, // Opposite infinities add up to 0, as in Redis.
    };

    private static int Compare(TreeCursor[] cursors, int left, int right)
    {
        var order = cursors[left].Key.SequenceCompareTo(cursors[right].Key);
        return order != 0 ? order : left.CompareTo(right);
    }
}
