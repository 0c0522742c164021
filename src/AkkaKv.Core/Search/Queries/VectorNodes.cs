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

    /// <summary>A document that is further away has no distance.</summary>
    public double Radius { get; init; } = double.PositiveInfinity;

    /// <summary>The cost of the distance of one vector, in elements.</summary>
    public long Cost => IndexReader.StepCost + (vector.Length / BytesPerElement);

    public SortValue? ValueOf(IndexReader reader, long id, DocumentRecord record) =>
        Of(reader, id, isCharged: true) is { } distance ? new SortValue(distance) : null;

    /// <summary>Returns null if the document has no vector within the radius.</summary>
    public double? Of(IndexReader reader, long id, bool isCharged)
    {
        if (!_isOpen) (_vectors, _isOpen) = (new IdCursor(reader.Content[indexed]), true);
        var vectors = _vectors.TryFind(id) ? _vectors.Value.Span : [];
        if (vectors.IsEmpty || (isCharged && !reader.Budget.Visit(Cost * (vectors.Length / vector.Length)))) return null;
        var nearest = double.PositiveInfinity;
        for (; !vectors.IsEmpty; vectors = vectors[vector.Length..])
            nearest = Math.Min(nearest, indexed.Vector!.Distance(vector, vectors[..vector.Length]));
        return nearest <= Radius ? nearest : null;
    }
}

/// <summary>Matches the documents that have a vector within a radius.</summary>
internal sealed class VectorRangeNode(VectorDistances distances) : QueryNode
{
    private long _vectorsPerDocument;

    public VectorDistances Distances => distances;

    public override void Bind(IndexReader reader)
    {
        var vectors = reader.Content[distances.Field];
        var bytesWithOneEach = vectors.Count * (distances.Field.Vector!.StoredBytes + DocumentId.Bytes);
        (Size, _vectorsPerDocument) = (reader.Content.Documents.Count, Math.Max(1, vectors.Bytes / Math.Max(1, bytesWithOneEach)));
    }

    public override long CostFor(long candidates) =>
        IndexReader.CostOfVisiting(candidates, Size) + (candidates * _vectorsPerDocument * distances.Cost);

    public override List<long> Filter(IndexReader reader, List<long>? candidates) =>
        (candidates ?? reader.AllIds()).FindAll(id => distances.Of(reader, id, isCharged: false) is not null);
}

/// <summary>A KNN clause: of the documents that match the rest of the query, only this many nearest ones count.</summary>
internal sealed record Nearest(VectorDistances Distances, long Count)
{
    /// <summary>Returns the ids in ascending order.</summary>
    public List<long> Among(IndexReader reader, List<long> ids)
    {
        var hits = new Ranking(Distances, isDescending: false).Top(reader, ids, Count);
        return IdLists.Normalize([.. hits.Where(static hit => hit.Value is not null).Select(static hit => hit.Id)]);
    }
}
