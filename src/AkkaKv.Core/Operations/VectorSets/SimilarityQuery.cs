using AkkaKv.Core.Operations.VectorSets.Filtering;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.VectorSets;

/// <summary>A search for the members of a set that are nearest to a vector.</summary>
/// <param name="Vector">A stored vector in the set's format.</param>
internal sealed record SimilarityQuery(byte[] Vector)
{
    /// <summary>The memory of a match in the heap and in the result.</summary>
    private const int MatchBytes = 160;

    /// <summary>The cost of putting a match into the heap and taking it out, in elements.</summary>
    private const int MatchWork = 8;

    public long Count { get; set; } = 10;

    /// <summary>The largest distance of a match: twice EPSILON.</summary>
    public double DistanceMax { get; set; } = SetFormat.DistanceMax;

    /// <summary>The number of candidates that a search of the graph keeps; 0 for the default.</summary>
    public long Ef { get; set; }

    /// <summary>The most members that a search of the graph tests against the filter; 0 for the default.</summary>
    public long FilterEf { get; set; }

    /// <summary>True if the result must not be approximate: TRUTH.</summary>
    public bool IsExact { get; set; }

    public AttributeFilter? Filter { get; set; }

    /// <summary>Compares the vector with every member. Returns the matches from the nearest, and those at one distance by name.</summary>
    public Neighbour[] Scan(VectorSetValue set, WorkBudget budget)
    {
        var (format, members) = (set.Format, set.Elements.Count);
        var count = Math.Min(Count, members);
        if (!budget.Visit(members * (1 + (format.VectorBytes / Limits.ElementBytes))) || !budget.Allocate(count * MatchBytes)) return [];

        // Members are in the order of their names, so a later one must be nearer to take the place of the farthest.
        var heap = new PriorityQueue<Neighbour, (float Nearness, long Earliness)>((int)count);
        var (farthest, position) = (float.PositiveInfinity, 0L);
        for (var cursor = set.Elements.First; cursor.IsFound && !budget.IsExhausted; cursor.MoveNext(), position++)
        {
            var member = set.MemberAt(cursor);
            var distance = format.Distance(Vector, member.Value);
            if (distance >= farthest || distance > DistanceMax || Filter?.Accepts(member.Attributes) == false) continue;
            budget.Visit(MatchWork);
            var match = new Neighbour(distance, cursor.KeyMemory[NameTree.HashBytes..], cursor.ValueMemory);
            if (heap.Count < count) heap.Enqueue(match, (-distance, -position));
            else heap.DequeueEnqueue(match, (-distance, -position));
            if (heap.Count == count) farthest = heap.Peek().Distance;
        }

        var matches = new Neighbour[heap.Count];
        for (var i = matches.Length - 1; i >= 0; i--) matches[i] = heap.Dequeue();
        return matches;
    }
}

/// <summary>A member that a <see cref="SimilarityQuery"/> has found.</summary>
/// <param name="Value">The value of its element, see <see cref="Member"/>.</param>
internal readonly record struct Neighbour(float Distance, ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Value);
