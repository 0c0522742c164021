using System.Globalization;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// The saved graphs of a server. A tree finds its graph by its vectors, and not by its name, so a graph survives not only a restart, but
/// also RENAME, COPY, FT.ALTER and the installation of a snapshot. Used by the thread that changes graphs.
/// </summary>
internal sealed class SavedGraphs(ICacheFiles files)
{
    /// <summary>A file is deleted when no graph has owned it for this many milliseconds.</summary>
    public const long UnusedMillisecondsMax = 10 * 60 * 1000;

    private List<SavedGraph>? _all;
    private long _lastNumber;

    public bool IsEmpty => All.Count == 0;

    private List<SavedGraph> All => _all ??= ReadSummaries();

    /// <summary>Prepares the search for a tree's graph; null if no file has the options of this empty one.</summary>
    public GraphMatch? NewMatch(HnswGraph empty, Tree tree)
    {
        var options = GraphFile.OptionsOf(empty);
        var samples = All.Where(saved => saved.Summary.Options == options).SelectMany(static saved => saved.Summary.Samples).ToList();
        return samples.Count == 0 ? null : new GraphMatch(empty, tree, samples);
    }

    /// <summary>Reads the graph with the most of a tree's vectors (<see cref="GraphFile.TryRead"/>); null if there is none.</summary>
    /// <remarks>A damaged file may rank above an intact one.</remarks>
    public HnswGraph? Load(GraphMatch match, TreeGraph owner)
    {
        var candidates = All
            .Where(saved => match.ShareOf(saved.Summary) >= 0.5 && match.SurplusOf(saved.Summary.Nodes) <= owner.SurplusBytesMax)
            .OrderBy(saved => match.ShareOf(saved.Summary) * saved.Summary.Nodes).ThenBy(static saved => saved.Owner is null)
            .Reverse().ToList();
        foreach (var saved in candidates)
        {
            var graph = match.Empty.NewEmpty();
            if (files.Read(saved.Name, input => GraphFile.TryRead(input, graph) ? graph : null) is not null)
            {
                saved.Owner ??= owner;
                return graph;
            }

            Delete(saved);
        }

        return null;
    }

    /// <summary>Writes a new file, and then deletes the one that the graph has owned.</summary>
    public void Save(HnswGraph graph, TreeGraph owner)
    {
        var previous = All.Find(saved => saved.Owner == owner);
        var next = new SavedGraph((++_lastNumber).ToString(CultureInfo.InvariantCulture), GraphFile.SummaryOf(graph)) { Owner = owner };
        if (!files.TryWrite(next.Name, GraphFile.BytesOf(graph), output => GraphFile.Write(graph, next.Summary, output))) return;
        All.Add(next);
        if (previous is not null) Delete(previous);
    }

    /// <summary>Notes that a graph is no longer in use. Its file stays for a while.</summary>
    /// <remarks>It reads no file, because it also cleans up after reading has failed.</remarks>
    public void Release(TreeGraph owner)
    {
        if (_all is null) return;
        foreach (var saved in _all)
            if (saved.Owner == owner) saved.Owner = null;
    }

    /// <summary>Deletes the files that have long been unused.</summary>
    /// <param name="now">The time in milliseconds.</param>
    /// <param name="mayBeNeeded">True while trees may still appear that have existed before, as during the build of an index.</param>
    public void Expire(long now, bool mayBeNeeded)
    {
        foreach (var saved in All) saved.UnusedSince = saved.Owner is null && !mayBeNeeded ? saved.UnusedSince ?? now : null;
        foreach (var saved in All.FindAll(saved => now - saved.UnusedSince >= UnusedMillisecondsMax)) Delete(saved);
    }

    private void Delete(SavedGraph saved)
    {
        files.Delete(saved.Name);
        All.Remove(saved);
    }

    /// <summary>Returns the files from the oldest to the newest, and deletes those that it cannot use.</summary>
    private List<SavedGraph> ReadSummaries()
    {
        var found = new SortedList<long, SavedGraph>();
        foreach (var name in files.List())
        {
            var isNumber = long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
            if (isNumber && files.Read(name, GraphFile.ReadSummary) is { } summary) found[number] = new SavedGraph(name, summary);
            else files.Delete(name);
            _lastNumber = Math.Max(_lastNumber, number);
        }

        return [.. found.Values];
    }

    private sealed class SavedGraph(string name, GraphSummary summary)
    {
        public string Name => name;

        public GraphSummary Summary => summary;

        public TreeGraph? Owner { get; set; }

        public long? UnusedSince { get; set; }
    }
}

/// <summary>Finds out which of the sampled vectors of the saved graphs a tree has.</summary>
internal sealed class GraphMatch(HnswGraph empty, Tree tree, List<ulong> samples)
{
    private readonly Dictionary<ulong, bool> _isPresent = samples.Distinct().ToDictionary(static hash => hash, static _ => false);
    private long _vectors;

    public HnswGraph Empty => empty;

    /// <summary>Returns the memory by which a graph of this many nodes exceeds the tree's. <see cref="Compare"/> must have ended.</summary>
    public long SurplusOf(long nodes) => Math.Max(0, nodes - _vectors) * empty.BytesPerNode;

    /// <summary>Hashes all vectors of the tree, and yields the <see cref="GraphWork"/> of each.</summary>
    public IEnumerable<int> Compare()
    {
        foreach (var vector in new ElementRange(0, tree.Count).In(tree).SelectMany(element => StoredVector.AllOf(element, empty.Space)))
        {
            var hash = empty.HashOf(vector.In(empty.Space));
            if (_isPresent.ContainsKey(hash)) _isPresent[hash] = true;
            _vectors++;
            yield return GraphWork.Lookup;
        }
    }

    /// <summary>Estimates the share of a saved graph's vectors that the tree has; 0 if the options differ.</summary>
    public double ShareOf(GraphSummary saved) =>
        saved.Options == GraphFile.OptionsOf(empty) ? (double)saved.Samples.Count(_isPresent.GetValueOrDefault) / saved.Samples.Length : 0;
}
