using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>
/// The graph in a DUMP payload, which Redis searches as it is. It is connected, each link has its reverse, and it depends only on the data.
/// The members are sorted several times by a locality-sensitive hash, and those that are adjacent are linked. That is far cheaper than
/// building an HNSW graph, and finds fewer of the nearest neighbours.
/// </summary>
internal sealed class DumpedGraph
{
    private const int OrdersMax = 16;
    private const int HashBits = 24;

    /// <summary>The cost of hashing and sorting a member once, in elements.</summary>
    private const int OrderWork = 16;

    private readonly SetFormat _format;
    private readonly ReadOnlyMemory<byte>[] _values;
    private readonly int[][] _links;
    private readonly byte[] _degrees;

    /// <summary>The nodes are numbered from 0, in the order of the elements.</summary>
    public DumpedGraph(VectorSetValue set)
    {
        var (count, orders) = ((int)set.Elements.Count, OrdersOf(set.Format));
        _format = set.Format;
        _values = new ReadOnlyMemory<byte>[count];
        _links = new int[count][];
        _degrees = new byte[count];
        var cursor = set.Elements.First;
        for (var node = 0; node < count; node++, cursor.MoveNext())
            (_values[node], _links[node]) = (cursor.ValueMemory, new int[2 * orders]);

        var random = new DeterministicRandom(seed: 1);
        var sorted = new long[count];
        var axes = new int[2 * HashBits];
        for (var order = 0; order < orders; order++)
        {
            foreach (ref var axis in axes.AsSpan()) axis = (int)random.NextBelow(_format.Dimensions);
            for (var node = 0; node < count; node++) sorted[node] = (HashOf(VectorOf(node), axes) << 32) | (uint)node;
            Array.Sort(sorted);
            for (var i = 1; i < count; i++) Link((int)sorted[i - 1], (int)sorted[i]);
        }
    }

    /// <summary>Returns the cost of a member's links, in elements.</summary>
    public static long WorkOfMember(SetFormat format) => OrdersOf(format) * (OrderWork + (2L * format.VectorBytes / Limits.ElementBytes));

    public ReadOnlySpan<int> LinksOf(int node) => _links[node].AsSpan(0, _degrees[node]);

    /// <summary>Returns the link that Redis replaces first, as its position among those of the node.</summary>
    public (int Position, float Distance) FarthestLinkOf(int node)
    {
        var farthest = (Position: 0, Distance: 0f);
        var links = LinksOf(node);
        for (var i = 0; i < links.Length; i++)
        {
            var distance = _format.Distance(VectorOf(node), VectorOf(links[i]));
            if (distance > farthest.Distance) farthest = (i, distance);
        }

        return farthest;
    }

    /// <summary>Each order gives a node two links, and Redis allows twice M.</summary>
    private static int OrdersOf(SetFormat format) => Math.Min(format.Links, OrdersMax);

    private ReadOnlySpan<byte> VectorOf(int node) => new Member(_format, _values[node].Span).Vector;

    /// <summary>Each bit compares two components, which also divides vectors that have no negative ones.</summary>
    private long HashOf(ReadOnlySpan<byte> vector, int[] axes)
    {
        var hash = 0L;
        for (var i = 0; i < axes.Length; i += 2)
            hash = (hash << 1) | (_format.ComponentOf(vector, axes[i]) > _format.ComponentOf(vector, axes[i + 1]) ? 1L : 0);
        return hash;
    }

    private void Link(int one, int other)
    {
        if (LinksOf(one).Contains(other)) return;
        _links[one][_degrees[one]++] = other;
        _links[other][_degrees[other]++] = one;
    }
}
