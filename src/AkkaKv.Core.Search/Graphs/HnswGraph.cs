using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// The nodes of a hierarchical navigable small world graph. They refer to the vectors in the pages of a tree, and hold no copies.
/// Source: Malkov and Yashunin, "Efficient and robust approximate nearest neighbor search using HNSW graphs", 2018.
/// </summary>
/// <remarks>
/// One thread changes the graph, while any number search it without locks. A search may see a list of links that is half rewritten, or an
/// id that is free or reused. That can only cost it a candidate, because it checks every id and verifies every result.
/// </remarks>
internal sealed class HnswGraph(IVectorSpace space, KeyHash hash)
{
    /// <summary>Ends a list of links that is not full.</summary>
    public const int NoNode = -1;

    /// <summary>More layers would need more than a billion nodes, even with 4 links.</summary>
    public const int LevelMax = 15;

    /// <summary>A larger M only costs memory and time, so it counts as this.</summary>
    public const int LinksMax = 64;

    private const int LinksMin = 4;

    /// <summary>The memory of a node apart from its links: the node, its place in the array and in the dictionary.</summary>
    private const int NodeBytes = 136;

    /// <summary>The memory of a free id's places in the array and in the stack, with their spare capacity.</summary>
    private const int FreeIdBytesEach = 16;

    private readonly Dictionary<ulong, int> _ids = [];
    private readonly Stack<int> _free = [];
    private volatile GraphNode?[] _nodes = [];
    private volatile int _entry = NoNode;

    public IVectorSpace Space => space;

    /// <summary>The most links of a node in an upper layer. Layer 0 has twice as many.</summary>
    public int Links { get; } = Math.Clamp(space.Links, LinksMin, LinksMax);

    /// <summary>The nodes by their ids. A larger array replaces it. For any thread.</summary>
    public GraphNode?[] Nodes => _nodes;

    /// <summary>The node of the highest layer, at which searches begin. For any thread.</summary>
    public int Entry
    {
        get => _entry;
        set => _entry = value;
    }

    /// <summary>One more than the largest id that has been used.</summary>
    public int IdCount { get; private set; }

    /// <summary>The number of nodes, including the dead ones.</summary>
    public int Count => _ids.Count;

    public int DeadCount { get; private set; }

    /// <summary>The memory of one node with its links.</summary>
    public long BytesPerNode => NodeBytes + (2 * sizeof(int) * Links);

    /// <summary>The memory of the dead nodes with their copies of the vectors.</summary>
    public long DeadBytes => DeadCount * (BytesPerNode + HeapSize.OfBytes(space.VectorBytes));

    /// <summary>The memory of the ids that removed nodes have left. It is only freed when the graph is saved and loaded.</summary>
    public long FreeIdBytes => (long)FreeIdBytesEach * _free.Count;

    /// <summary>Estimates the memory of a graph. The result is part of the replicated state.</summary>
    public static long BytesOf(IVectorSpace space, long elements) => elements <= GraphThresholds.ScannedElementsMax
        ? 0
        : elements * (NodeBytes + (2 * sizeof(int) * Math.Clamp(space.Links, LinksMin, LinksMax)));

    /// <summary>Returns the ids in a list of links.</summary>
    public static Span<int> Used(Span<int> links) => links.IndexOf(NoNode) is >= 0 and var end ? links[..end] : links;

    /// <summary>Replaces a list of links.</summary>
    public static void Write(Span<int> links, ReadOnlySpan<int> ids)
    {
        // A copy of bytes could show a search half of an id.
        for (var i = 0; i < links.Length; i++) links[i] = i < ids.Length ? ids[i] : NoNode;
    }

    /// <summary>Returns a graph with the same options and no nodes.</summary>
    public HnswGraph NewEmpty() => new(space, hash);

    /// <summary>Returns the hash that identifies a vector. Clients cannot predict it.</summary>
    public ulong HashOf(ReadOnlySpan<byte> bytes) => hash.Compute(bytes);

    /// <summary>Returns the highest layer of a node.</summary>
    public int LevelOf(GraphNode node) => (node.Links.Length / Links) - 2;

    /// <summary>Returns the places for a node's links in a layer; none above its level.</summary>
    public Span<int> LinksOf(GraphNode node, int layer) =>
        layer == 0 ? node.Links.AsSpan(0, 2 * Links) : layer <= LevelOf(node) ? node.Links.AsSpan((layer + 1) * Links, Links) : [];

    public ReadOnlySpan<byte> VectorOf(int id) => _nodes[id]!.Vector.In(space);

    /// <summary>Adds an element to the node of its vector. Returns false if there is none.</summary>
    public bool TryAttach(StoredVector element)
    {
        if (!_ids.TryGetValue(HashOf(element.In(space)), out var id)) return false;
        Set(id, _nodes[id]!.With(element));
        return true;
    }

    /// <summary>Takes an element from the node of its vector.</summary>
    public void Detach(StoredVector element)
    {
        if (_ids.TryGetValue(HashOf(element.In(space)), out var id)) Set(id, _nodes[id]!.Without(element, space));
    }

    /// <summary>Adds a node without links for a new vector, and returns its id.</summary>
    public int Add(StoredVector element)
    {
        var node = NewNode(HashOf(element.In(space))) with { Vector = element };
        var id = _free.TryPop(out var free) ? free : IdCount;
        Put(id, node);
        return id;
    }

    /// <summary>Creates a node without links. Its level follows from its hash: each layer has one in M of the nodes below it.</summary>
    public GraphNode NewNode(ulong vectorHash)
    {
        var level = 0;
        for (var rest = vectorHash; level < LevelMax && rest % (ulong)Links == 0; rest /= (ulong)Links) level++;
        var links = new int[(level + 2) * Links];
        links.AsSpan().Fill(NoNode);
        return new GraphNode(vectorHash, links);
    }

    /// <summary>Gives a node an id that is free, or larger than all others.</summary>
    public void Put(int id, GraphNode node)
    {
        if (id >= _nodes.Length)
        {
            var nodes = _nodes;
            Array.Resize(ref nodes, Math.Max(id + 1, nodes.Length + (nodes.Length / 2)));
            _nodes = nodes;
        }

        Invariant.Holds(_nodes[id] is null);
        for (; IdCount < id; IdCount++) _free.Push(IdCount);
        (_ids[node.Hash], IdCount) = (id, Math.Max(IdCount, id + 1));
        Set(id, node);
    }

    /// <summary>Frees the dead nodes, to which no live node may link any longer.</summary>
    public void RemoveDead()
    {
        var entry = NoNode;
        for (var id = 0; id < IdCount; id++)
            if (_nodes[id] is { IsDead: false } node && (entry == NoNode || LevelOf(node) > LevelOf(_nodes[entry]!))) entry = id;
        _entry = entry;
        for (var id = 0; id < IdCount; id++)
        {
            if (_nodes[id] is not { IsDead: true } dead) continue;
            _ids.Remove(dead.Hash);
            _free.Push(id);
            Set(id, null);
        }

        if (_ids.Count < _ids.Capacity / 4) _ids.TrimExcess();
    }

    private void Set(int id, GraphNode? node)
    {
        DeadCount += (node?.IsDead == true ? 1 : 0) - (_nodes[id]?.IsDead == true ? 1 : 0);
        Volatile.Write(ref _nodes[id], node);
    }
}
