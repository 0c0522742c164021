namespace AkkaKv.Core.Search.Aggregation;

/// <summary>
/// Puts the documents of a query into the order in which they enter the pipeline. Ids differ between servers, and sums, samples and ties
/// must not.
/// </summary>
internal static class DocumentOrder
{
    private const int HitBytes = 64;
    private const int HitCost = 2 * IndexReader.SortCost;

    /// <param name="key">Null for the order of the last writes.</param>
    public static IReadOnlyList<Hit> Sort(IndexReader reader, List<long> ids, ISortKey? key) =>
        key is null ? ByVersion(reader, ids) : new Ranking(key, isDescending: false).Top(reader, ids, ids.Count);

    /// <summary>Gives the order of a <see cref="Ranking"/> without a key. For all documents, sorting numbers is much faster.</summary>
    private static Hit[] ByVersion(IndexReader reader, List<long> ids)
    {
        var cost = IndexReader.CostOfVisiting(ids.Count, reader.Content.Documents.Count) + (HitCost * (long)ids.Count);
        if (!reader.Budget.Visit(cost) || !reader.Budget.Allocate(HitBytes * (long)ids.Count)) return [];
        var (hits, versions, documents) = (new Hit[ids.Count], new long[ids.Count], new IdCursor(reader.Content.Documents));
        for (var i = 0; i < hits.Length; i++)
        {
            Invariant.Holds(documents.TryFind(ids[i]));
            (hits[i], versions[i]) = (new Hit(ids[i], documents.Value, null), new DocumentRecord(documents.Value.Span).Version);
        }

        Array.Sort(versions, hits);
        var ranking = new Ranking(key: null, isDescending: false);
        for (int start = 0, end = 1; start < hits.Length; start = end++)
        {
            while (end < hits.Length && versions[end] == versions[start]) end++;
            Array.Sort(hits, start, end - start, ranking);
        }

        return hits;
    }
}
