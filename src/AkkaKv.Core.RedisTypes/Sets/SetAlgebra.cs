using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Sets;

/// <summary>
/// Computes unions, intersections and differences of sets. The sets must have the hashed form, and thus the same order. They are merged,
/// or probed by lookups if that is cheaper. The result is produced in order too. A computation stops as soon as its result exceeds
/// <c>bytesMax</c>; the caller must then discard that result.
/// </summary>
internal static class SetAlgebra
{
    /// <summary>The number of cursor steps that cost as much as one lookup in a large set.</summary>
    private const int StepsPerLookup = 16;

    /// <summary>The cost of merging one element, in element visits.</summary>
    public const int MergeCost = 4;

    /// <summary>
    /// Returns an upper bound on the element visits needed to test all members of <paramref name="first"/> against the other sets.
    /// </summary>
    public static long WorkOf(SetValue first, ReadOnlySpan<SetValue> others)
    {
        var work = first.Count;
        foreach (var other in others) work += Math.Min(other.Count, StepsPerLookup * first.Count) + first.Count;
        return work;
    }

    /// <summary>
    /// Charges for hashing, comparing and copying the bytes of the members. Returns false after a refusal. A union reads all sets once in
    /// each round of merges. Any other operation reads no more of a set than the members of the first.
    /// </summary>
    public static bool TryChargeMembers(this ref Execution x, scoped ReadOnlySpan<SetValue> sets, bool isUnion)
    {
        if (!x.Features.ChargesAllWork) return true;
        var bytes = 0L;
        foreach (var set in isUnion ? sets : sets[..1]) bytes += set.Elements.Bytes;
        var passes = isUnion ? BitOperations.Log2((uint)sets.Length) + 1 : sets.Length;
        return x.Budget.TryChargeElements(bytes / Limits.ElementBytes * passes);
    }

    /// <summary>Returns the members that are in any of the sets.</summary>
    public static SetValue Union(ReadOnlySpan<SetValue> sets, long bytesMax)
    {
        if (sets.Length <= 1) return sets.IsEmpty ? default : sets[0];

        // Depth first, so that only one intermediate result of each level is in memory.
        var left = Union(sets[..(sets.Length / 2)], bytesMax);
        if (left.Elements.Bytes > bytesMax) return left;
        return new SetValue(Merge(left.Elements, Union(sets[(sets.Length / 2)..], bytesMax).Elements, bytesMax));
    }

    /// <summary>Returns the members of a set that are in all of the others, or in none of them.</summary>
    /// <param name="limit">The maximum number of members to return.</param>
    public static SetValue Choose(
        SetValue first, ReadOnlySpan<SetValue> others, bool areInOthers, long bytesMax, long limit = long.MaxValue)
    {
        var chosen = new TreeBuilder();
        var finders = new MemberFinder[others.Length];
        for (var i = 0; i < others.Length; i++) finders[i] = new MemberFinder(others[i].Elements, first.Count);
        for (var cursor = first.Elements.First; cursor.IsFound && chosen.Count < limit && chosen.Bytes <= bytesMax; cursor.MoveNext())
        {
            var isChosen = true;
            for (var i = 0; i < finders.Length && isChosen; i++) isChosen = finders[i].Has(cursor.Key) == areInOthers;
            if (isChosen) chosen.TryAdd(cursor.Key, cursor.Value, isOrdered: true);
        }

        return new SetValue(chosen.Complete());
    }

    /// <summary>Like <see cref="Choose"/> for a small first set, whose order the result keeps. The sets may have either form.</summary>
    public static SetValue ChooseInOrder(SetValue first, ReadOnlySpan<SetValue> others, bool areInOthers, long limit)
    {
        var chosen = new TreeBuilder();
        for (var cursor = first.Elements.First; cursor.IsFound && chosen.Count < limit; cursor.MoveNext())
        {
            var isChosen = true;
            for (var i = 0; i < others.Length && isChosen; i++) isChosen = others[i].Has(NameTree.At(cursor)) == areInOthers;
            if (isChosen) NameMap.Append(chosen, NameTree.At(cursor), []);
        }

        return new SetValue(chosen.Complete());
    }

    private static Tree Merge(Tree one, Tree other, long bytesMax)
    {
        if (one.IsEmpty || other.IsEmpty) return one.IsEmpty ? other : one;
        var merged = new TreeBuilder();
        var (left, right) = (one.First, other.First);
        while ((left.IsFound || right.IsFound) && merged.Bytes <= bytesMax)
        {
            var order = !left.IsFound ? 1 : !right.IsFound ? -1 : left.Key.SequenceCompareTo(right.Key);
            merged.TryAdd(order <= 0 ? left.Key : right.Key, [], isOrdered: true);
            if (order <= 0) left.MoveNext();
            if (order >= 0) right.MoveNext();
        }

        return merged.Complete();
    }

    /// <summary>Tests keys, given in ascending order, for membership in a set.</summary>
    /// <param name="keys">The expected number of keys, which decides between scanning and lookups.</param>
    internal struct MemberFinder(Tree set, long keys)
    {
        private readonly bool _scans = set.Count <= StepsPerLookup * keys;
        private TreeCursor _cursor = set.First;

        /// <summary>The cursor of the key that was found last.</summary>
        [UnscopedRef]
        public readonly ref readonly TreeCursor Found => ref _cursor;

        public bool Has(ReadOnlySpan<byte> key)
        {
            if (!_scans) _cursor = set.Find(key);
            while (_scans && _cursor.IsFound && _cursor.Key.SequenceCompareTo(key) < 0) _cursor.MoveNext();
            return _cursor.IsFound && _cursor.Key.SequenceEqual(key);
        }
    }
}
