using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>
/// The graphs of one server (rule R35). They are no part of the state: a query is right with any graph or none, and only its speed and
/// its recall depend on them. One thread of the host calls <see cref="Refresh"/> and <see cref="Step"/>; the rest is for any thread.
/// </summary>
/// <param name="files">Null to save no graphs.</param>
/// <param name="heap">Counts the <see cref="TreeGraph.SurplusBytes"/>, as old versions.</param>
internal sealed class GraphCache(GraphThresholds thresholds, ICacheFiles? files, HeapTable heap)
{
    private static readonly Dictionary<object, TreeGraph> NoGraphs = [];

    private readonly SavedGraphs? _saved = files is null ? null : new SavedGraphs(files);
    private readonly OldVersionClaim _claim = new(heap);

    /// <summary>The graphs by the identities of their sources. Replaced, never modified, like the following collections.</summary>
    private volatile Dictionary<object, TreeGraph> _graphs = NoGraphs;

    /// <summary>The graphs of collections, by <see cref="NameOf"/>; null before the first refresh.</summary>
    private volatile Dictionary<byte[], TreeGraph>? _collections;
    private volatile GraphSource[] _holding = [];
    private List<TreeGraph> _all = [];
    private int _next;
    private long _lag;

    public int Count => _graphs.Count;

    /// <summary>The sum of all <see cref="TreeGraph.Lag"/>.</summary>
    public long Lag => Volatile.Read(ref _lag);

    /// <summary>True if any graph <see cref="TreeGraph.HoldsWrites"/>.</summary>
    public bool HoldsWrites => _holding.Length > 0;

    /// <summary>True if the host's thread has nothing to look after, until <see cref="HasWorkIn"/> says otherwise.</summary>
    public bool IsEmpty => _all.Count == 0 && _saved?.IsEmpty != false;

    /// <summary>Returns true if a state may have a tree that needs a graph.</summary>
    public bool HasWorkIn(KeyValueState state) => GraphSource.AllOf(state).Any(source => !(source.Tree?.Count <= thresholds.ScannedMax));

    public TreeGraph? Find(IndexField field) => _graphs.GetValueOrDefault(field);

    public TreeGraph? Find(int database, ReadOnlySpan<byte> key) => _collections?.GetValueOrDefault(NameOf(database, key));

    /// <summary>Returns true if a valid command should wait, because it may add vectors to a graph that is behind.</summary>
    public bool Holds(CommandSpec command, RequestArguments arguments, int database)
    {
        foreach (var source in _holding)
            if (source.MayGrowBy(command, arguments, database)) return true;
        return false;
    }

    /// <summary>Gives each source of a state a graph and its latest tree, and frees the other graphs.</summary>
    /// <param name="now">The time in milliseconds.</param>
    public void Refresh(KeyValueState state, long now)
    {
        var (graphs, all) = (new Dictionary<object, TreeGraph>(ReferenceEqualityComparer.Instance), new List<TreeGraph>());
        var collections = new Dictionary<byte[], TreeGraph>(new KeyComparer(new KeyHash(state.Cluster)));
        var holding = new List<GraphSource>();
        foreach (var (source, graph) in FollowAll(state))
        {
            if (!graphs.TryAdd(source.Identity, graph)) continue;
            graph.SurplusBytesMax = _claim.BytesLeft + graph.SurplusBytes;
            all.Add(graph);
            if (source.Key is { } key) collections[NameOf(source.Database, key)] = graph;
            if (graph.HoldsWrites) holding.Add(source with { Tree = null });
        }

        foreach (var unused in _all.Except(all)) _saved?.Release(unused);
        _all = all;
        _graphs = graphs;
        _collections = collections;
        _holding = [.. holding];
        Volatile.Write(ref _lag, all.Sum(static graph => graph.Lag));
        var isLoading = state.IsMetadataOnly || state.IsReplaying || state.AppliedIndex == LogIndex.Zero;
        _saved?.Expire(now, mayBeNeeded: isLoading || state.Indexes.Catalog.All.Any(static listed => !listed.Index.IsBuilt));
    }

    /// <summary>Does about this much <see cref="GraphWork"/> on the next graph that has any. Returns false if none has.</summary>
    public bool Step(int work = GraphWork.Insertion)
    {
        for (var left = _all.Count; left > 0; left--)
        {
            _next = (_next + 1) % _all.Count;
            if (_all[_next].Step(work)) return true;
        }

        return false;
    }

    /// <summary>Frees all graphs. The next refresh begins with their files.</summary>
    /// <remarks>It allocates nothing, because the heap may be exhausted.</remarks>
    public void Clear()
    {
        foreach (var graph in _all) _saved?.Release(graph);
        _all.Clear();
        _graphs = NoGraphs;
        _collections = null;
        _holding = [];
        _lag = 0;
        _claim.Bytes = 0;
    }

    private static byte[] NameOf(int database, ReadOnlySpan<byte> key) => [(byte)(database >> 8), (byte)database, .. key];

    /// <summary>A graph cannot follow an index while that has a backlog, and keeps what the index removes meanwhile.</summary>
    private static long SurplusOf((GraphSource Source, TreeGraph Graph) one) =>
        one.Graph.SurplusBytes + (one.Source.Tree is null ? Math.Max(0, one.Graph.LatestBytes - one.Source.Bytes) : 0);

    /// <summary>Returns the graphs that have room. One that has not is saved, and begins again with the latest tree next time.</summary>
    private List<(GraphSource Source, TreeGraph Graph)> FollowAll(KeyValueState state)
    {
        List<(GraphSource Source, TreeGraph Graph)> followed = [];
        foreach (var source in GraphSource.AllOf(state))
            if (Follow(source, state) is { } graph) followed.Add((source, graph));
        _claim.Bytes = followed.Sum(SurplusOf);
        while (_claim.BytesLeft < 0)
        {
            var largest = followed.MaxBy(SurplusOf);
            largest.Graph.Save();
            followed.Remove(largest);
            _claim.Bytes = followed.Sum(SurplusOf);
        }

        return followed;
    }

    private TreeGraph? Follow(GraphSource source, KeyValueState state)
    {
        var known = _graphs.GetValueOrDefault(source.Identity);
        if (source.Tree is not { } tree) return known;

        // A tree that a replay has only begun to fill would not be recognized as that of its saved graph.
        if (tree.Count <= thresholds.ScannedMax || (known is null && state.IsReplaying)) return null;
        if (known is not null && known.Space.Equals(source.Space) && known.TryFollow(tree)) return known;
        return new TreeGraph(new HnswGraph(source.Space, new KeyHash(state.Cluster)), tree, thresholds, _saved);
    }
}
