using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Keeps a graph in step with the versions of a persistent tree (rule R36). No write tells it anything: in each pass it compares the latest
/// version with the previous one, which takes time only for the pages that differ. Rollbacks, expiry and slot moves are thus no special
/// cases. Used by the thread that changes graphs, apart from the members that say otherwise.
/// </summary>
internal sealed class TreeGraph
{
    /// <summary>The number of elements from which it concludes what two trees have in common.</summary>
    public const int Samples = 16;

    /// <summary>The graph is repaired when one in this many nodes is dead, and saved when one in twice as many is new.</summary>
    private const int ChangeDivisor = 8;

    private readonly GraphLibrary? _library;
    private HnswGraph _graph;
    private IEnumerator<int>? _pass;
    private volatile GraphVersion? _version;
    private Tree _latest;

    /// <summary>The elements that have been written, and the <see cref="GraphWork"/> that has been done, since the pass began.</summary>
    private (long Written, long Work) _race;
    private long _unsaved;

    public TreeGraph(HnswGraph empty, Tree tree, GraphRules rules, GraphLibrary? library)
    {
        (_graph, _latest, Rules, _library) = (empty, tree, rules, library);
        _pass = Open(tree).GetEnumerator();
    }

    public GraphRules Rules { get; }

    public IVectorSpace Space => _graph.Space;

    /// <summary>Null while a saved graph is being looked for. For any thread.</summary>
    public GraphVersion? Version => _version;

    /// <summary>
    /// True if writers should wait. They may add half as many vectors as the pass does, so that each pass is shorter than the one before,
    /// until the lag is small.
    /// </summary>
    public bool HoldsWrites => _race.Written > Rules.LagMax + (_race.Work / (2 * GraphWork.Insertion));

    /// <summary>About the number of elements that a query scans.</summary>
    public long Lag => (_version?.PendingCount ?? _latest.Count) + _race.Written;

    /// <summary>Returns evenly spaced elements of a tree.</summary>
    public static IEnumerable<TreeCursor> Sample(Tree tree) =>
        Enumerable.Range(0, tree.IsEmpty ? 0 : Samples).Select(i => tree.At(tree.Count * ((2 * i) + 1) / (2 * Samples)));

    /// <summary>Notes a version of the tree for the next pass. Returns false if it is so different that it needs a new graph.</summary>
    public bool TryFollow(Tree tree)
    {
        if (tree.Root == _latest.Root) return true;
        if (!Sample(_latest).Any(element => IsIn(tree, element))) return false;
        _race.Written += TreeDiff.FindChanges(_latest, tree).Count(static change => !change.IsRemoved);
        _latest = tree;
        return true;
    }

    /// <summary>Does about this much <see cref="GraphWork"/>. Returns false if there was none.</summary>
    public bool Step(int work)
    {
        if (_pass is null && _latest.Root == _version!.Tree.Root) return false;
        _pass ??= Follow(_version!.Tree, _latest).GetEnumerator();
        for (; work > 0 && _pass.MoveNext(); work -= _pass.Current) _race.Work += _pass.Current;
        if (work > 0) _pass = null;
        return true;
    }

    private IEnumerable<int> Open(Tree tree)
    {
        List<ElementRange> pending = [new(0, tree.Count)];
        var match = _library?.NewMatch(_graph, tree);
        foreach (var work in match?.Compare() ?? []) yield return work;
        if (match is not null && _library!.Load(match, owner: this) is { } saved)
        {
            (_graph, pending) = (saved, []);
            foreach (var work in Attach(tree, pending).Concat(GraphRepair.Run(saved))) yield return work;
        }

        _version = new GraphVersion(_graph, tree, pending);
        foreach (var work in AddPending(_version)) yield return work;
    }

    /// <summary>Gives the nodes of a saved graph their vectors, and lists the elements that have no node.</summary>
    private IEnumerable<int> Attach(Tree tree, List<ElementRange> missing)
    {
        var index = 0L;
        foreach (var element in new ElementRange(0, tree.Count).In(tree))
        {
            var isMissing = false;
            foreach (var vector in StoredVector.AllOf(element, _graph.Space)) isMissing |= !_graph.TryAttach(vector);
            if (isMissing)
            {
                if (missing is [.., var last] && last.End == index) missing[^1] = last with { Count = last.Count + 1 };
                else missing.Add(new ElementRange(index, 1));
            }

            index++;
            yield return GraphWork.Lookup;
        }
    }

    private IEnumerable<int> Follow(Tree old, Tree tree)
    {
        var gaps = TreeDiff.FindGaps(old, tree).ToList();
        _version = new GraphVersion(_graph, tree, gaps.ConvertAll(static gap => new ElementRange(gap.Index, gap.Count)));
        _race = default;
        foreach (var element in gaps.SelectMany(gap => new ElementRange(gap.OldIndex, gap.OldCount).In(old)))
        {
            // An element that has only moved to another page stays in the graph, where running queries expect it.
            if (!IsIn(tree, element))
                foreach (var vector in StoredVector.AllOf(element, _graph.Space)) _graph.Detach(vector);
            yield return GraphWork.Lookup;
        }

        if (_graph.DeadCount > _graph.Count / ChangeDivisor)
        {
            _unsaved += _graph.DeadCount;
            foreach (var work in GraphRepair.Run(_graph)) yield return work;
        }

        foreach (var work in AddPending(_version)) yield return work;
    }

    private IEnumerable<int> AddPending(GraphVersion version)
    {
        foreach (var range in version.Pending)
        {
            var index = range.Index;
            foreach (var element in range.In(version.Tree))
            {
                foreach (var vector in StoredVector.AllOf(element, _graph.Space)) yield return Add(vector);
                version.OnAdded(index++);
            }
        }
    }

    private int Add(StoredVector vector)
    {
        if (_graph.TryAttach(vector)) return GraphWork.Lookup;
        GraphLinker.Connect(_graph, _graph.Add(vector));
        if (++_unsaved >= Math.Max(Rules.UnsavedMin, _graph.Count / (2 * ChangeDivisor)))
        {
            _library?.Save(_graph, owner: this);
            _unsaved = 0;
        }

        return GraphWork.Insertion;
    }

    /// <summary>Returns true if a tree has the key of an element with the same vectors.</summary>
    private bool IsIn(Tree tree, in TreeCursor element) =>
        tree.TryGet(element.Key, out var value) && _graph.Space.VectorsIn(value).SequenceEqual(_graph.Space.VectorsIn(element.Value));
}
