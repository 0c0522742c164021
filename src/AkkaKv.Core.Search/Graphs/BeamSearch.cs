using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>The results that a search of one layer keeps.</summary>
/// <param name="Breadth">Their number, which the paper and Redis call ef. More of them are also better ones.</param>
/// <param name="Admits">Selects the nodes that may be results; null for all. The search passes through the others.</param>
/// <param name="Radius">All nodes within this distance are results, however many they are.</param>
internal readonly record struct Beam(int Breadth, Func<GraphNode, bool>? Admits = null, double Radius = double.NegativeInfinity);

/// <summary>Searches the layers of a graph for the nodes that are nearest to one vector. Used by one thread, whichever that is.</summary>
internal sealed class BeamSearch(HnswGraph graph, ReadOnlyMemory<byte> vector, WorkBudget budget)
{
    private readonly GraphNode?[] _nodes = graph.Nodes;
    private readonly IVectorSpace _space = graph.Space;

    /// <summary>The nodes whose links are still to be followed, with the nearest on top.</summary>
    private readonly PriorityQueue<int, double> _frontier = new();

    /// <summary>The results, by their negated distances, so that the furthest is on top.</summary>
    private readonly PriorityQueue<int, double> _found = new();

    /// <summary>The number of distances that may still be computed.</summary>
    public long VisitsLeft { get; set; } = long.MaxValue;

    /// <summary>True if the search has run out of visits or budget, which makes its results meaningless.</summary>
    public bool HasGivenUp => VisitsLeft < 0 || budget.IsExhausted;

    /// <summary>Returns the cost of computing the distance of a vector in a random place, in elements.</summary>
    public static long CostOfVisit(IVectorSpace space) => 8 + (space.VectorBytes / Limits.ElementBytes);

    /// <summary>Searches the layers above one, and returns the node to begin with there; null if the graph has none.</summary>
    /// <param name="breadth">With 1, as in the paper, a search often ends in the wrong cluster once the oldest nodes are gone.</param>
    public NearNode? DescendTo(int layer, int breadth)
    {
        var entry = graph.Entry;
        if (NodeAt(entry) is not { } node) return null;
        var nearest = new NearNode(entry, DistanceOf(node));
        for (var above = graph.LevelOf(node); above > layer; above--)
            if (Search(nearest, above, new Beam(breadth)) is [var first, ..]) nearest = first;
        return nearest;
    }

    /// <summary>Returns the nearest nodes of a layer that it finds, the nearest first.</summary>
    public NearNode[] Search(NearNode start, int layer, Beam beam)
    {
        var words = (_nodes.Length / 64) + 1;
        var visited = ArrayPool<ulong>.Shared.Rent(words);
        visited.AsSpan(0, words).Clear();
        TryMark(visited, start.Id);
        _frontier.Clear();
        var bound = NodeAt(start.Id) is { } first ? Offer(start, first, beam) : double.PositiveInfinity;
        Span<int> fresh = stackalloc int[2 * graph.Links];
        while (!HasGivenUp && _frontier.TryDequeue(out var nearest, out var nearestDistance) && nearestDistance <= bound)
        {
            var count = NodeAt(nearest) is { } node ? TakeUnvisited(graph.LinksOf(node, layer), visited, fresh) : 0;
            VisitsLeft -= count;
            budget.Visit(1 + (count * CostOfVisit(_space)));
            foreach (var id in fresh[..count])
            {
                if (_nodes[id] is { } other && DistanceOf(other) is var distance && (distance < bound || _found.Count < beam.Breadth))
                    bound = Offer(new NearNode(id, distance), other, beam);
            }
        }

        ArrayPool<ulong>.Shared.Return(visited);
        var found = new NearNode[_found.Count];
        while (_found.TryDequeue(out var id, out var negated)) found[_found.Count] = new NearNode(id, -negated);
        return found;
    }

    private static bool TryMark(ulong[] visited, int id)
    {
        var before = visited[id >> 6];
        visited[id >> 6] = before | (1UL << id);
        return (before & (1UL << id)) == 0;
    }

    private GraphNode? NodeAt(int id) => (uint)id < (uint)_nodes.Length ? _nodes[id] : null;

    private double DistanceOf(GraphNode node) => _space.Distance(vector.Span, node.Vector.In(_space));

    /// <summary>Copies the links that are new to the search. It prefetches their nodes and vectors together.</summary>
    private int TakeUnvisited(ReadOnlySpan<int> links, ulong[] visited, Span<int> fresh)
    {
        var count = 0;
        foreach (var id in links)
        {
            if ((uint)id >= (uint)_nodes.Length || !TryMark(visited, id)) continue;
            fresh[count++] = id;
            CpuCache.PrefetchLine(_nodes[id]);
        }

        foreach (var id in fresh[..count])
            if (_nodes[id] is { Vector: var stored }) CpuCache.PrefetchVector(stored.Page, stored.Offset, _space.VectorBytes);
        return count;
    }

    /// <summary>Adds a node to the frontier and the results. Returns the distance beyond which no node is of interest.</summary>
    private double Offer(NearNode near, GraphNode node, in Beam beam)
    {
        _frontier.Enqueue(near.Id, near.Distance);
        CpuCache.PrefetchItem(node.Links);
        if (beam.Admits?.Invoke(node) != false) _found.Enqueue(near.Id, -near.Distance);
        if (!_found.TryPeek(out _, out var negated) || _found.Count < beam.Breadth) return double.PositiveInfinity;
        if (_found.Count > beam.Breadth && -negated > beam.Radius)
        {
            _found.Dequeue();
            _found.TryPeek(out _, out negated);
        }

        return Math.Max(-negated, beam.Radius);
    }
}
