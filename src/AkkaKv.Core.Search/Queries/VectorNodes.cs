namespace AkkaKv.Core.Search;

/// <summary>The distances of documents from the vector of a query. For a document with several vectors, the nearest counts.</summary>
/// <param name="vector">The vector in the index's form.</param>
internal sealed class VectorDistances(IndexField indexed, byte[] vector) : ISortKey
{
    private const int BytesPerElement = 64;

    private IdCursor _vectors;
    private bool _isOpen;

    public IndexField Field => indexed;

    /// <summary>The name of the distance in replies; null if they do not show it.</summary>
    public byte[]? Name { get; set; }

    /// <summary>The parameter that holds the vector, as the query spells it.</summary>
    public byte[] Parameter { get; init; } = [];

    /// <summary>True once the field's graph has answered, instead of a scan.</summary>
    public bool HasUsedGraph { get; private set; }

    /// <summary>A document that is further away has no distance.</summary>
    public double Radius { get; init; } = double.PositiveInfinity;

    /// <summary>See <see cref="NeighbourQuery.Breadth"/>; null for that of the field.</summary>
    public int? Breadth { get; set; }

    /// <summary>See <see cref="NeighbourQuery.Epsilon"/>; null for that of the field.</summary>
    public double? Epsilon { get; set; }

    /// <summary>True if the query asks for a scan, even if the field has a graph.</summary>
    public bool IsExact { get; set; }

    /// <summary>The cost of the distance of one vector, in elements.</summary>
    public long Cost => IndexReader.StepCost + (vector.Length / BytesPerElement);

    public SortValue? ValueOf(IndexReader reader, long id, ReadOnlyMemory<byte> record) =>
        Of(reader, id) is { } distance ? new SortValue(distance) : null;

    /// <summary>Returns null if the document has no vector within the radius.</summary>
    /// <param name="paid">The number of the document's vectors for which the query has been charged.</param>
    public double? Of(IndexReader reader, long id, long paid = 0)
    {
        if (!_isOpen) (_vectors, _isOpen) = (new IdCursor(reader.Content[indexed]), true);
        var vectors = _vectors.TryFind(id) ? _vectors.Value.Span : [];
        if (vectors.IsEmpty || !reader.Budget.Visit(Cost * Math.Max(0, (vectors.Length / vector.Length) - paid))) return null;
        var nearest = indexed.Vector!.DistanceToNearest(vector, vectors);
        return nearest <= Radius ? nearest : null;
    }

    /// <summary>Returns the ids that the field's graph finds, in ascending order; null if the caller must scan.</summary>
    /// <param name="count">The number of neighbours; null for all within the radius.</param>
    /// <param name="among">The ids that may be found, in ascending order; null for all.</param>
    public List<long>? Search(IndexReader reader, long? count, List<long>? among)
    {
        if (IsExact || reader.Graphs?.Find(indexed) is not { } graph) return null;
        var format = indexed.Vector!;
        var query = new NeighbourQuery(format, vector, count ?? long.MaxValue, Breadth ?? format.EfRuntime)
        {
            Radius = count is null ? Radius : null,
            Epsilon = Epsilon ?? format.Epsilon,
            Passing = among is null ? null : Math.Min(among.Count, reader.Content[indexed].Count),
            Filter = (key, _) => among is null ? !reader.IsHidden(DocumentId.In(key)) : among.BinarySearch(DocumentId.In(key)) >= 0,
        };
        var found = NeighbourSearch.Run(graph, reader.Content[indexed], query, reader.Budget);
        HasUsedGraph = found is not null;
        return found is null ? null : IdLists.Normalize(found.ConvertAll(static neighbour => DocumentId.In(neighbour.Key.Span)));
    }
}

/// <summary>Matches the documents that have a vector within a radius.</summary>
internal sealed class VectorRangeNode(VectorDistances distances) : QueryNode
{
    private long _vectorsPerDocument;

    /// <summary>The documents that the graph has found; null if the vectors are scanned.</summary>
    private List<long>? _found;

    public VectorDistances Distances => distances;

    public override void Bind(IndexReader reader)
    {
        var vectors = reader.Content[distances.Field];
        var bytesWithOneEach = vectors.Count * (distances.Field.Vector!.StoredBytes + DocumentId.Bytes);
        _vectorsPerDocument = Math.Max(1, vectors.Bytes / Math.Max(1, bytesWithOneEach));
        _found = distances.Search(reader, count: null, among: null);
        Size = _found?.Count ?? reader.Content.Documents.Count;
    }

    public override long CostFor(long candidates) =>
        _found?.Count ?? (IndexReader.CostOfVisiting(candidates, Size) + (candidates * _vectorsPerDocument * distances.Cost));

    protected override List<long> Match(IndexReader reader, List<long>? candidates) => _found is not null
        ? IdLists.Intersect(_found, candidates)
        : (candidates ?? reader.AllIds()).FindAll(id => distances.Of(reader, id, paid: _vectorsPerDocument) is not null);
}

/// <summary>A KNN clause: of the documents that match the rest of the query, only this many nearest ones count.</summary>
internal sealed record Nearest(VectorDistances Distances, long Count)
{
    /// <summary>Returns the ids in ascending order.</summary>
    public List<long> Find(IndexReader reader, QueryNode filter)
    {
        // Listing all documents would take longer than a search of the graph.
        var ids = filter is AllNode { IsScored: false } ? null : reader.Find(filter);
        return Distances.Search(reader, Count, ids) ?? Scan(reader, ids ?? reader.Find(filter));
    }

    private List<long> Scan(IndexReader reader, List<long> ids)
    {
        var hits = new Ranking(Distances, isDescending: false, TieOrder.At(reader.Context.Features)).Top(reader, ids, Count);
        return IdLists.Normalize([.. hits.Where(static hit => hit.Value is not null).Select(static hit => hit.Id)]);
    }
}
