using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.VectorSets.Filtering;

namespace AkkaKv.Core.Search.VectorSets;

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

    /// <summary>See <see cref="Beam.Breadth"/>.</summary>
    public int Ef { get; set; } = 100;

    /// <summary>True if the result must not be approximate: TRUTH.</summary>
    public bool IsExact { get; set; }

    public AttributeFilter? Filter { get; set; }

    /// <summary>Like <see cref="Scan"/>, but searches the set's graph instead if that is possible and faster.</summary>
    public Neighbour[] Find(VectorSetValue set, TreeGraph? graph, WorkBudget budget)
    {
        var (format, filter) = (set.Format, Filter);
        var query = new NeighbourQuery(format, Vector, Count, Ef)
        {
            Filter = filter is null ? null : (_, value) => filter.Accepts(new Member(format, value).Attributes),
        };
        var found = IsExact ? null : NeighbourSearch.Run(graph, set.Elements, query, budget);
        return found is null ? Scan(set, budget) : [.. found.TakeWhile(match => match.Distance <= DistanceMax)];
    }

    /// <summary>Compares the vector with every member. Returns the matches from the nearest, and those at one distance by name.</summary>
    public Neighbour[] Scan(VectorSetValue set, WorkBudget budget)
    {
        var (format, members) = (set.Format, set.Elements.Count);
        var count = Math.Min(Count, members);
        if (!budget.Visit(members * (1 + (format.VectorBytes / Limits.ElementBytes))) || !budget.Allocate(count * MatchBytes)) return [];

        // Members are in the order of their names, so a later one must be nearer to take the place of the farthest.
        var heap = new PriorityQueue<Neighbour, (double Nearness, long Earliness)>((int)count);
        var (farthest, position) = (double.PositiveInfinity, 0L);
        for (var cursor = set.Elements.First; cursor.IsFound && !budget.IsExhausted; cursor.MoveNext(), position++)
        {
            var member = set.MemberAt(cursor);
            var distance = format.Distance(Vector, member.Value);
            if (distance >= farthest || distance > DistanceMax || Filter?.Accepts(member.Attributes) == false) continue;
            budget.Visit(MatchWork);
            var match = new Neighbour(cursor.KeyMemory, cursor.ValueMemory, distance);
            if (heap.Count < count) heap.Enqueue(match, (-distance, -position));
            else heap.DequeueEnqueue(match, (-distance, -position));
            if (heap.Count == count) farthest = heap.Peek().Distance;
        }

        var matches = new Neighbour[heap.Count];
        for (var i = matches.Length - 1; i >= 0; i--) matches[i] = heap.Dequeue();
        return matches;
    }
}
