using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.Search;

/// <summary>A tree of clustered vectors with its graph, and files in memory.</summary>
internal sealed class GraphFixture(int seed) : ICacheFiles
{
    public const int Dimensions = 12;

    private const int Clusters = 20;

    private static readonly VectorFormat Format =
        new(VectorAlgorithm.Hnsw, ComponentType.Float32, Dimensions, DistanceMetric.L2) { Links = 8, EfConstruction = 40 };

    private readonly Random _random = new(seed);
    private int _lastKey;

    public Dictionary<string, byte[]> Files { get; } = [];

    public Tree Tree { get; set; }

    public TreeGraph Graph { get; private set; } = null!;

    public SavedGraphs Saved { get; private set; } = null!;

    public byte[] NewVector()
    {
        var centre = new Random(_random.Next(Clusters));
        var vector = Enumerable.Range(0, Dimensions).Select(_ => centre.NextSingle() + (_random.NextSingle() / 3)).ToArray();
        return MemoryMarshal.AsBytes(vector.AsSpan()).ToArray();
    }

    /// <summary>Adds elements under keys in a scattered order.</summary>
    public void Add(int count, byte[]? vector = null)
    {
        for (; count > 0; count--) Tree = Tree.Put(BitConverter.GetBytes(++_lastKey), vector ?? NewVector(), writer: null);
    }

    public void Remove(int count)
    {
        for (; count > 0; count--) Tree = Tree.At(_random.NextInt64(Tree.Count)).Remove();
    }

    /// <summary>Begins a graph as a server does that has just started.</summary>
    public void Open()
    {
        Saved = new SavedGraphs(this);
        Graph = new TreeGraph(new HnswGraph(Format, new KeyHash(ClusterId.None)), Tree, new() { UnsavedMin = 100 }, Saved);
    }

    /// <summary>Brings the graph up to date, and returns the work as a number of insertions.</summary>
    public int CatchUp()
    {
        Assert.True(Graph.TryFollow(Tree));
        var steps = 0;
        while (Graph.Step(GraphWork.Insertion)) steps++;
        return steps;
    }

    public NeighbourQuery NewQuery(byte[]? vector = null) => new(Graph.Space, vector ?? NewVector(), Count: 10, Breadth: 40);

    public List<Neighbour>? Search(NeighbourQuery query, Tree? tree = null) =>
        NeighbourSearch.Run(Graph, tree ?? Tree, query, WorkBudget.Unlimited());

    /// <summary>Returns the share of the true results that the graph finds. Each result must be right in itself.</summary>
    public double Recall(Func<NeighbourQuery, NeighbourQuery>? adjust = null, Tree? version = null)
    {
        var (tree, hits, expected) = (version ?? Tree, 0, 0);
        for (var i = 0; i < 20; i++)
        {
            var query = adjust?.Invoke(NewQuery()) ?? NewQuery();
            var matches = new ElementRange(0, tree.Count).In(tree).Where(one => query.Filter?.Invoke(one.Key, one.Value) != false)
                .Select(one => (Key: BitConverter.ToInt32(one.Key), Distance: query.Space.Distance(query.Vector.Span, one.Value)))
                .Where(one => !(one.Distance > query.Radius)).OrderBy(static one => one.Distance).ToList();
            var results = Search(query, tree);
            Assert.NotNull(results);
            var found = results.ConvertAll(static one => (Key: BitConverter.ToInt32(one.Key.Span), one.Distance));
            Assert.Equal(found, matches.Intersect(found));
            var best = matches.Take((int)Math.Min(query.Count, int.MaxValue)).ToList();
            (hits, expected) = (hits + best.Intersect(found).Count(), expected + best.Count);
        }

        return (double)hits / expected;
    }

    IEnumerable<string> ICacheFiles.List() => [.. Files.Keys];

    T? ICacheFiles.Read<T>(string name, Func<Stream, T?> read)
        where T : class => read(new MemoryStream(Files[name]));

    bool ICacheFiles.TryWrite(string name, long bytes, Action<Stream> write)
    {
        using var output = new MemoryStream();
        write(output);
        Assert.InRange(output.Length, bytes * 9 / 10, (bytes * 11 / 10) + 512);
        Files[name] = output.ToArray();
        return true;
    }

    void ICacheFiles.Delete(string name) => Files.Remove(name);
}
