using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Searches one version of a tree with a graph that may be behind it or ahead of it (rule R35). The graph only proposes candidates, which
/// are looked up in the tree, and the elements that the graph may lack are scanned. Used by one thread, whichever that is.
/// </summary>
internal sealed class NeighbourSearch
{
    /// <summary>A search visits about this many nodes for each result, if no filter rejects any.</summary>
    private const int VisitsPerResult = 12;

    /// <summary>A search gives up when it has visited one in this many of the elements, which costs a good part of a scan.</summary>
    private const int VisitsDivisor = 4;
    private const int VisitsMin = 4000;

    /// <summary>The breadth of the search in the upper layers.</summary>
    private const int UpperBreadth = 4;

    private const int ResultBytes = 96;

    private readonly GraphVersion _version;
    private readonly Tree _tree;
    private readonly NeighbourQuery _query;
    private readonly WorkBudget _budget;
    private readonly SortedSet<Neighbour> _best = [];

    /// <summary>The keys of the offered elements that have several vectors. The search may find each of those.</summary>
    private readonly SortedSet<byte[]> _measured = new(KeyComparer.Sorter);

    /// <summary>An element that is further away is no result.</summary>
    private double _bound;

    private NeighbourSearch(GraphVersion version, Tree tree, NeighbourQuery query, WorkBudget budget)
    {
        _version = version;
        _tree = tree;
        _query = query;
        _budget = budget;
        _bound = query.Radius ?? double.PositiveInfinity;
    }

    /// <summary>
    /// Returns the results, the nearest first. Returns null if the caller should scan instead: if that is about as fast, or if the graph
    /// gives too few results.
    /// </summary>
    public static List<Neighbour>? Run(TreeGraph? graph, Tree tree, NeighbourQuery query, WorkBudget budget)
    {
        var (all, passing) = (tree.Count, query.Passing ?? tree.Count);
        if (graph?.Version is not { } version || passing <= graph.Thresholds.ScannedMax || query.Count == 0) return null;
        var breadth = Math.Max(query.Breadth, query.Radius is null ? query.Count : 0);
        var visits = Math.Max(VisitsMin, passing / VisitsDivisor);
        var isWorthIt = (double)VisitsPerResult * breadth * all / passing <= visits
            && version.PendingCount <= Math.Max(passing / 2, GraphThresholds.ScannedElementsMax);
        if (!isWorthIt || !version.Graph.Space.Equals(query.Space) || !SharesPages(tree, version.Tree)) return null;

        // An element that is added during the search may escape it, so it must count as pending.
        var (search, pending) = (new NeighbourSearch(version, tree, query, budget), version.Pending);
        if (!search.TrySearch((int)breadth, visits)) return null;
        search.ScanPending(pending);
        search.ScanNewer(version.Tree);

        // A pass that has begun meanwhile may have removed elements that this version of the tree still has.
        if (graph.Version != version) search.ScanNewer(graph.Version.Tree);
        return query.Radius is null && search._best.Count < Math.Min(query.Count, passing) ? null : [.. search._best];
    }

    /// <summary>Returns false if the trees seem to differ so much that comparing them would take longer than a scan.</summary>
    private static bool SharesPages(Tree tree, Tree other) =>
        tree.Root == other.Root || tree.Count <= GraphThresholds.ScannedElementsMax
        || TreeGraph.Sample(tree).Count(element => other.Find(element.Key).CurrentPage == element.CurrentPage) >= TreeGraph.Samples / 2;

    /// <summary>Widens the search until enough of its candidates are results. Returns false if it gives up.</summary>
    private bool TrySearch(int breadth, long visits)
    {
        var graph = _version.Graph;
        var radius = _query.Radius * (1 + _query.Epsilon) ?? double.NegativeInfinity;
        var search = new BeamSearch(graph, _query.Vector, _budget) { VisitsLeft = visits };
        if (search.DescendTo(layer: 0, UpperBreadth) is not { } start) return false;
        while (true)
        {
            var found = search.Search(start, layer: 0, new Beam(breadth, Admits, radius));
            if (search.HasGivenUp) return false;
            foreach (var (id, distance) in found)
                if (distance <= _bound && graph.Nodes[id] is { } node) OfferElementsOf(node, distance);
            if (_query.Radius is not null || _best.Count == _query.Count || found.Length < breadth) return true;
            breadth *= 2;
        }
    }

    private bool Admits(GraphNode node)
    {
        if (_query.Filter is null || node.IsDead || !node.Others.IsEmpty) return !node.IsDead;
        var (page, element) = (node.Vector.Page, Page.Read(node.Vector.Page, node.Vector.Start));
        return _query.Filter(page.AsSpan(element.Key..element.Value), page.AsSpan(element.Value..element.End));
    }

    private void OfferElementsOf(GraphNode node, double distance)
    {
        if (!node.IsDead) OfferIfPresent(node.Vector.Element);
        if (node.Others.IsEmpty) return;
        foreach (var other in node.Others.TakeWhile(_ => (_best.Count < _query.Count || distance < _bound) && !_budget.IsExhausted))
            OfferIfPresent(other.Element);
    }

    private void ScanPending(IEnumerable<ElementRange> pending)
    {
        foreach (var range in pending)
        {
            if (!ChargeForScan(range)) return;
            var cursor = _version.Tree.At(range.Index);
            for (var left = range.Count; left > 0; left--, cursor.MoveNext())
                if (DistanceOf(cursor.Value) <= _bound) OfferIfPresent(cursor);
        }
    }

    private void ScanNewer(Tree old)
    {
        if (old.Root == _tree.Root) return;
        foreach (var gap in TreeDiff.FindGaps(old, _tree))
        {
            if (!ChargeForScan(new ElementRange(gap.Index, gap.Count))) return;
            var cursor = _tree.At(gap.Index);
            for (var left = gap.Count; left > 0; left--, cursor.MoveNext()) Offer(cursor);
        }
    }

    private bool ChargeForScan(ElementRange range) =>
        _budget.Visit((4 * IndexReader.SeekCost) + (range.Count * BeamSearch.CostOfVisit(_query.Space)));

    /// <summary>Offers what the query's version of the tree has under the key of an element of another version.</summary>
    private void OfferIfPresent(in TreeCursor other)
    {
        if (_budget.Visit(IndexReader.SeekCost) && _version.Verify(other, _tree) is { IsFound: true } element) Offer(element);
    }

    /// <summary>An element may be offered repeatedly.</summary>
    private void Offer(in TreeCursor element)
    {
        var hasSeveral = _query.Space.VectorsIn(element.Value).Length > _query.Space.VectorBytes;
        if (hasSeveral && !(_measured.Add(element.Key.ToArray()) && _budget.Allocate(ResultBytes))) return;
        var distance = DistanceOf(element.Value);
        if (!(distance <= _bound) || _query.Filter?.Invoke(element.Key, element.Value) == false) return;
        if (_best.Count < _query.Count && !_budget.Allocate(ResultBytes)) return;
        _best.Add(new Neighbour(element.KeyMemory, element.ValueMemory, distance));
        if (_best.Count > _query.Count) _best.Remove(_best.Max);
        if (_best.Count == _query.Count) _bound = _best.Max.Distance;
    }

    /// <summary>Returns NaN for a value without vectors.</summary>
    private double DistanceOf(ReadOnlySpan<byte> value)
    {
        var vectors = _query.Space.VectorsIn(value);
        return vectors.IsEmpty || (vectors.Length > _query.Space.VectorBytes && !_budget.Compare(vectors.Length))
            ? double.NaN
            : _query.Space.DistanceToNearest(_query.Vector.Span, vectors);
    }
}
