using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Union, intersection and difference. All sets have one order, so they are walked over side by side, or looked into where that is less
/// work, and the result comes in that order, too.
/// </summary>
internal static class SetAlgebra
{
    /// <summary>Steps of a walk that take as long as one look into a large set.</summary>
    private const int StepsPerLookup = 16;

    /// <summary>Looks at an element that take as long as merging one.</summary>
    public const int MergeCost = 4;

    /// <summary>Elements looked at to find out which of <paramref name="first"/> are in the others, at most.</summary>
    public static long WorkOf(SetValue first, ReadOnlySpan<SetValue> others)
    {
        var work = first.Count;
        foreach (var other in others) work += Math.Min(other.Count, StepsPerLookup * first.Count) + first.Count;
        return work;
    }

    /// <summary>What is in any of them.</summary>
    public static SetValue Union(ReadOnlySpan<SetValue> sets)
    {
        var queue = new Queue<Tree>();
        foreach (var set in sets) queue.Enqueue(set.Elements);
        while (queue.Count > 1) queue.Enqueue(Merge(queue.Dequeue(), queue.Dequeue()));
        return new SetValue(queue.Count == 0 ? default : queue.Dequeue());
    }

    /// <summary>The members of a set that all others have, or that none of them has.</summary>
    /// <param name="limit">Enough of them.</param>
    public static SetValue Choose(SetValue first, ReadOnlySpan<SetValue> others, bool areInOthers, long limit = long.MaxValue)
    {
        var chosen = new TreeBuilder();
        var finders = new MemberFinder[others.Length];
        for (var i = 0; i < others.Length; i++) finders[i] = new MemberFinder(others[i].Elements, first.Count);
        for (var cursor = first.Elements.First; cursor.IsFound && chosen.Count < limit; cursor.MoveNext())
        {
            var isChosen = true;
            for (var i = 0; i < finders.Length && isChosen; i++) isChosen = finders[i].Has(cursor.Key) == areInOthers;
            if (isChosen) chosen.TryAdd(cursor.Key, cursor.Value, isOrdered: true);
        }

        return new SetValue(chosen.Complete());
    }

    private static Tree Merge(Tree one, Tree other)
    {
        if (one.IsEmpty || other.IsEmpty) return one.IsEmpty ? other : one;
        var merged = new TreeBuilder();
        var (left, right) = (one.First, other.First);
        while (left.IsFound || right.IsFound)
        {
            var order = !left.IsFound ? 1 : !right.IsFound ? -1 : left.Key.SequenceCompareTo(right.Key);
            merged.TryAdd(order <= 0 ? left.Key : right.Key, [], isOrdered: true);
            if (order <= 0) left.MoveNext();
            if (order >= 0) right.MoveNext();
        }

        return merged.Complete();
    }

    /// <summary>Says of keys that come in their order whether a set has them.</summary>
    /// <param name="keys">How many will come.</param>
    internal struct MemberFinder(Tree set, long keys)
    {
        private readonly bool _scans = set.Count <= StepsPerLookup * keys;
        private TreeCursor _cursor = set.First;

        /// <summary>Where the key stands that it has just found.</summary>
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
