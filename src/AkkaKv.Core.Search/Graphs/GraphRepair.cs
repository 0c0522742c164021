using System.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Removes the dead nodes of a graph. Nodes do not know who links to them, so it visits all, and is only worth it for many dead ones.
/// Used by the thread that changes the graph.
/// </summary>
internal static class GraphRepair
{
    /// <summary>Does the repair in steps, and yields the <see cref="GraphWork"/> of each.</summary>
    public static IEnumerable<int> Run(HnswGraph graph)
    {
        var weakened = new BitArray(graph.IdCount);
        for (var id = 0; id < graph.IdCount; id++)
        {
            if (graph.Nodes[id] is not { IsDead: false } node) continue;
            for (var layer = 0; layer <= graph.LevelOf(node); layer++) weakened[id] |= !TryBypassDead(graph, id, layer);
            yield return GraphWork.Repair;
        }

        graph.RemoveDead();
        var reachable = FindReachable(graph);
        for (var id = 0; id < graph.IdCount; id++)
        {
            if (graph.Nodes[id] is null || (reachable[id] && !weakened[id])) continue;
            GraphLinker.Connect(graph, id);
            yield return GraphWork.Insertion;
        }
    }

    /// <summary>Replaces each link to a dead node with one to a neighbour of that. Returns false if half of the links are lost.</summary>
    private static bool TryBypassDead(HnswGraph graph, int id, int layer)
    {
        var links = graph.LinksOf(graph.Nodes[id]!, layer);
        var used = HnswGraph.Used(links);
        Span<int> kept = stackalloc int[links.Length];
        var count = 0;
        foreach (var link in used)
            if (graph.Nodes[link] is { IsDead: false }) kept[count++] = link;
        if (count == used.Length) return true;

        foreach (var link in used)
        {
            if (graph.Nodes[link] is not { IsDead: true } dead) continue;
            if (FindNearest(graph, id, HnswGraph.Used(graph.LinksOf(dead, layer)), kept[..count]) is { } next) kept[count++] = next;
        }

        HnswGraph.Write(links, kept[..count]);
        return 2 * count > used.Length;
    }

    /// <summary>Returns the nearest live candidate in a direction in which a node has no neighbour yet.</summary>
    private static int? FindNearest(HnswGraph graph, int id, ReadOnlySpan<int> candidates, ReadOnlySpan<int> neighbours)
    {
        NearNode? nearest = null;
        foreach (var candidate in candidates)
        {
            if (candidate == id || graph.Nodes[candidate] is not { IsDead: false } || neighbours.Contains(candidate)) continue;
            var near = new NearNode(candidate, graph.Space.Distance(graph.VectorOf(id), graph.VectorOf(candidate)));
            if (!(near.Distance >= nearest?.Distance) && !GraphLinker.IsBehind(graph, near, neighbours)) nearest = near;
        }

        return nearest?.Id;
    }

    /// <summary>Returns the nodes to which links of any layer lead from the entry.</summary>
    private static BitArray FindReachable(HnswGraph graph)
    {
        var (reached, open) = (new BitArray(graph.IdCount), new Stack<int>());
        Reach(graph.Entry);
        while (open.TryPop(out var id))
            foreach (var link in graph.Nodes[id]!.Links) Reach(link);
        return reached;

        void Reach(int id)
        {
            if (id == HnswGraph.NoNode || reached[id]) return;
            reached[id] = true;
            open.Push(id);
        }
    }
}
