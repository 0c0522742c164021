using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Keeps a graph in step with the versions of a persistent tree (rule R35). No write tells it anything: in each pass it compares the latest
/// version with the previous one, which takes time only for the pages that differ. Rollbacks, expiry and slot moves are thus no special
/// cases. Used by the thread that changes graphs, apart from the members that say otherwise.
/// </summary>
internal sealed class TreeGraph
{
    /// <summary>The number of elements from which it concludes what two trees have in common.</summary>
    public const int Samples = 16;

    /// <summary>The graph is repaired when one in this many nodes is dead, or the dead ones take half of its limit.</summary>
    private const int DeadDivisor = 8;

    /// <summary>The graph is saved when one in this many nodes has changed.</summary>
    private const int UnsavedDivisor = 16;

    /// <summary>A pass may hold one in this many of a tree's bytes as removed elements, or <see cref="RetainedBytesMin"/>.</summary>
    private const int RetainedDivisor = 8;
    private const long RetainedBytesMin = 4 * 1024 * 1024;

    /// <summary>Work with longer vectors counts several times, so that all graphs get about the same share of the time.</summary>
    private const int OrdinaryVectorBytes = 2048;

    private readonly SavedGraphs? _saved;

    /// <summary>The pages that <see cref="_followed"/> has, and <see cref="_latest"/> has not.</summary>
    private readonly RetainedPages _pages = new();
    private HnswGraph _graph;
    private IEnumerator<int>? _pass;

    /// <summary>The tree that the current or the last pass follows.</summary>
    private Tree _followed;

    /// <summary>The pages of the tree before that, to which nodes refer until the pass ends.</summary>
    private long _replacedPageBytes;

    /// <summary>The nodes that the pass will find to be dead.</summary>
    private long _removedNodeBytes;

    /// <summary>The work that the pass may still do; negative if it has done more than its share.</summary>
    private long _workLeft;
    private volatile GraphVersion? _version;
    private Tree _latest;

    /// <summary>The vectors that have been written, and the <see cref="GraphWork"/> that has been done, since the pass began.</summary>
    private (long Written, long Work) _sincePassBegan;
    private long _unsaved;

    public TreeGraph(HnswGraph empty, Tree tree, GraphThresholds thresholds, SavedGraphs? saved)
    {
        _graph = empty;
        _latest = tree;
        Thresholds = thresholds;
        _saved = saved;
        (_pass, _followed) = (Open(tree), tree);
    }

    public GraphThresholds Thresholds { get; }

    public IVectorSpace Space => _graph.Space;

    /// <summary>Null while a saved graph is being looked for. For any thread.</summary>
    public GraphVersion? Version => _version;

    /// <summary>
    /// True if writers should wait. They may add half as many vectors as the pass does, so that each pass is shorter than the one before,
    /// until the lag is small.
    /// </summary>
    public bool HoldsWrites => _sincePassBegan.Written > Thresholds.LagMax + (_sincePassBegan.Work / (2 * GraphWork.Insertion));

    /// <summary>About the number of elements that a query scans.</summary>
    public long Lag => (_version?.PendingCount ?? _latest.Count) + _sincePassBegan.Written;

    /// <summary>
    /// The memory of old versions of the tree, and of the nodes of removed vectors. The rest of the graph is estimated from the latest
    /// tree, and counts as data.
    /// </summary>
    public long SurplusBytes => _pages.Bytes + _replacedPageBytes + _removedNodeBytes + NodeBytesBeyond(_followed, _latest)
        + (_version is null ? 0 : _graph.DeadBytes + _graph.FreeIdBytes);

    /// <summary>The <see cref="SurplusBytes"/> for which there is room.</summary>
    public long SurplusBytesMax { get; set; } = long.MaxValue;

    public long LatestBytes => _latest.Bytes;

    /// <summary>Returns evenly spaced elements of a tree.</summary>
    public static IEnumerable<TreeCursor> Sample(Tree tree) =>
        Enumerable.Range(0, tree.IsEmpty ? 0 : Samples).Select(i => tree.At(tree.Count * ((2 * i) + 1) / (2 * Samples)));

    /// <summary>
    /// Notes a version of the tree for the next pass. Returns false if the graph must be replaced: if the tree is a different one,
    /// or has shrunk so much that the pass would hold memory which counts as free.
    /// </summary>
    public bool TryFollow(Tree tree)
    {
        if (tree.Root == _latest.Root) return true;
        var isShrunk = _pass is not null && _followed.Bytes - tree.Bytes > Math.Max(RetainedBytesMin, _followed.Bytes / RetainedDivisor);
        if (isShrunk || !Sample(_latest).Any(element => IsIn(tree, element))) return false;
        foreach (var change in TreeDiff.FindChanges(_latest, tree))
            _sincePassBegan.Written += Space.VectorsIn(change.Value.Span).Length / Space.VectorBytes;
        _pages.AddAtMost(TreeDiff.UnsharedBytes(_latest, tree));
        _latest = tree;
        if (_pages.IsDue(isExact: false)) _pages.Set(TreeDiff.UnsharedBytes(_followed, tree));
        return true;
    }

    /// <summary>Saves the graph, so that one which replaces it loses no work.</summary>
    public void Save()
    {
        if (_version is not null && _graph.Count > _graph.DeadCount) _saved?.Save(_graph, owner: this);
        _unsaved = 0;
    }

    /// <summary>Does about this much <see cref="GraphWork"/>, or less with long vectors. Returns false if there was none.</summary>
    public bool Step(int work)
    {
        if (_pass is null && _latest.Root == _version!.Tree.Root)
        {
            _sincePassBegan = default; // No pass is due, so any writes that were counted have been rolled back.
            return false;
        }

        if (_pass is null)
        {
            (_replacedPageBytes, _removedNodeBytes) = (_pages.Bytes, NodeBytesBeyond(_followed, _latest));
            (_pass, _followed) = (Follow(_followed, _latest), _latest);
            _pages.Set(0);
        }

        var weight = 1 + (Space.VectorBytes / OrdinaryVectorBytes);
        _workLeft += work;
        while (_workLeft > 0 && _pass.MoveNext())
        {
            _sincePassBegan.Work += _pass.Current;
            _workLeft -= weight * _pass.Current;
        }

        if (_workLeft > 0)
        {
            _pass = null;
            _workLeft = 0;
            _replacedPageBytes = 0;
        }

        return true;
    }

    private long NodeBytesBeyond(Tree old, Tree tree) => Math.Max(0, old.Count - tree.Count) * _graph.BytesPerNode;

    private IEnumerator<int> Open(Tree tree)
    {
        List<ElementRange> pending = [new(0, tree.Count)];
        var match = _saved?.NewMatch(_graph, tree);
        foreach (var work in match?.Compare() ?? []) yield return work;
        if (match is not null && _saved!.Load(match, owner: this) is { } loaded)
        {
            _graph = loaded;
            pending = [];
            _removedNodeBytes = match.SurplusOf(loaded.Count);
            foreach (var work in Attach(tree, pending).Concat(GraphRepair.Run(loaded))) yield return work;
        }

        (_version, _removedNodeBytes) = (new GraphVersion(_graph, tree, pending), 0);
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

    private IEnumerator<int> Follow(Tree old, Tree tree)
    {
        var gaps = TreeDiff.FindGaps(old, tree).ToList();
        _version = new GraphVersion(_graph, tree, gaps.ConvertAll(static gap => new ElementRange(gap.Index, gap.Count)));
        _sincePassBegan = default;
        foreach (var element in gaps.SelectMany(gap => new ElementRange(gap.OldIndex, gap.OldCount).In(old)))
        {
            // An element that has only moved to another page stays in the graph, where running queries expect it.
            if (!IsIn(tree, element))
                foreach (var vector in StoredVector.AllOf(element, _graph.Space)) _graph.Detach(vector);
            yield return GraphWork.Lookup;
        }

        old = default; // The rest of the pass may take long, and must not keep the removed elements in memory.
        _removedNodeBytes = 0;
        if (_graph.DeadCount > _graph.Count / DeadDivisor || _graph.DeadBytes > SurplusBytesMax / 2)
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
        if (++_unsaved >= Math.Max(Thresholds.UnsavedMin, _graph.Count / UnsavedDivisor)) Save();
        return GraphWork.Insertion;
    }

    /// <summary>Returns true if a tree has the key of an element with the same vectors.</summary>
    private bool IsIn(Tree tree, in TreeCursor element) =>
        tree.TryGet(element.Key, out var value) && _graph.Space.VectorsIn(value).SequenceEqual(_graph.Space.VectorsIn(element.Value));
}
