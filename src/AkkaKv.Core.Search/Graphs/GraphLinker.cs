using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>Links a node of a graph with its neighbours. Used by the thread that changes the graph.</summary>
internal static class GraphLinker
{
    /// <summary>A larger EF_CONSTRUCTION finds no better neighbours, and would let one node hold up all graphs.</summary>
    private const int BreadthMax = 1000;

    /// <summary>The breadth of the search in the layers that do not have the node.</summary>
    private const int UpperBreadth = 16;

    /// <summary>Gives a node new links in all its layers, and links their nodes back to it.</summary>
    public static void Connect(HnswGraph graph, int id)
    {
        var node = graph.Nodes[id]!;
        var vector = node.Vector.Page.AsMemory(node.Vector.Offset, graph.Space.VectorBytes);
        var search = new BeamSearch(graph, vector, WorkBudget.Unlimited());
        var (level, breadth) = (graph.LevelOf(node), Math.Clamp(graph.Space.EfConstruction, graph.Links, BreadthMax));
        var top = graph.Entry == HnswGraph.NoNode ? -1 : graph.LevelOf(graph.Nodes[graph.Entry]!);
        var start = search.DescendTo(level, UpperBreadth);
        Span<int> chosen = stackalloc int[graph.Links];
        for (var layer = Math.Min(level, top); layer >= 0; layer--)
        {
            var candidates = search.Search(start!.Value, layer, new Beam(breadth, other => !ReferenceEquals(other, node)));
            var neighbours = Choose(graph, candidates, chosen);
            HnswGraph.Write(graph.LinksOf(node, layer), neighbours);
            foreach (var neighbour in neighbours) AddLink(graph, neighbour, layer, id);
            if (candidates.Length > 0) start = candidates[0];
        }

        if (level > top) graph.Entry = id;
    }

    /// <summary>Returns true if a candidate is nearer to a neighbour of a node than to the node, and so reached from there.</summary>
    public static bool IsBehind(HnswGraph graph, NearNode candidate, ReadOnlySpan<int> neighbours)
    {
        var vector = graph.VectorOf(candidate.Id);
        foreach (var neighbour in neighbours)
            if (graph.Space.Distance(vector, graph.VectorOf(neighbour)) < candidate.Distance) return true;
        return false;
    }

    private static void AddLink(HnswGraph graph, int from, int layer, int to)
    {
        var links = graph.LinksOf(graph.Nodes[from]!, layer);
        var used = HnswGraph.Used(links);
        if (used.Contains(to)) return;
        if (used.Length < links.Length)
        {
            links[used.Length] = to;
            return;
        }

        var vector = graph.VectorOf(from);
        Span<NearNode> candidates = stackalloc NearNode[links.Length + 1];
        for (var i = 0; i < candidates.Length; i++)
        {
            var id = i < links.Length ? links[i] : to;
            candidates[i] = new NearNode(id, graph.Space.Distance(vector, graph.VectorOf(id)));
        }

        candidates.Sort(static (one, other) => one.Distance.CompareTo(other.Distance));
        HnswGraph.Write(links, Choose(graph, candidates, stackalloc int[links.Length]));
    }

    /// <summary>Chooses neighbours in different directions. Links to the nearest nodes alone would never leave a cluster.</summary>
    /// <param name="candidates">The candidates, the nearest first.</param>
    private static Span<int> Choose(HnswGraph graph, scoped ReadOnlySpan<NearNode> candidates, Span<int> chosen)
    {
        var count = 0;
        for (var i = 0; i < candidates.Length && count < chosen.Length; i++)
            if (candidates.Length <= chosen.Length || !IsBehind(graph, candidates[i], chosen[..count])) chosen[count++] = candidates[i].Id;
        return chosen[..count];
    }
}
