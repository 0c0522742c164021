namespace AkkaKv.Core.Search;

/// <summary>
/// A condition of a query. <see cref="Bind"/> looks up its size in one index, from which its cost follows before any work is done. An
/// instance serves one execution.
/// </summary>
internal abstract class QueryNode
{
    /// <summary>No more documents than this match. Set by <see cref="Bind"/>.</summary>
    public long Size { get; protected set; }

    public abstract void Bind(IndexReader reader);

    /// <summary>Returns the elements that the query is charged for testing this many documents.</summary>
    public abstract long CostFor(long candidates);

    /// <summary>Returns the documents that match, in ascending order. The caller must not change the list.</summary>
    /// <param name="candidates">The documents to test, in ascending order; null for all.</param>
    public abstract List<long> Filter(IndexReader reader, List<long>? candidates);
}

/// <summary>Matches every document.</summary>
internal class AllNode : QueryNode
{
    public override void Bind(IndexReader reader) => Size = reader.Content.Documents.Count;

    public override long CostFor(long candidates) => candidates < Size ? 1 : candidates;

    public override List<long> Filter(IndexReader reader, List<long>? candidates) => candidates ?? reader.AllIds();
}

/// <summary>A condition that only raises the score of the documents that meet it.</summary>
internal sealed class OptionalNode(QueryNode inner) : AllNode
{
    public QueryNode Inner => inner;
}

internal sealed class NotNode(QueryNode inner) : QueryNode
{
    public override void Bind(IndexReader reader)
    {
        inner.Bind(reader);
        Size = reader.Content.Documents.Count;
    }

    public override long CostFor(long candidates) => inner.CostFor(candidates) + (2 * candidates);

    public override List<long> Filter(IndexReader reader, List<long>? candidates) =>
        IdLists.Except(candidates ?? reader.AllIds(), inner.Filter(reader, candidates));
}

/// <summary>Begins with its smallest part, so that the others test few documents.</summary>
internal sealed class AndNode(List<QueryNode> parts) : QueryNode
{
    public override void Bind(IndexReader reader)
    {
        foreach (var part in parts) part.Bind(reader);
        Size = parts.Min(static part => part.Size);
    }

    public override long CostFor(long candidates) => parts.Sum(part => part.CostFor(Math.Min(candidates, Size)));

    public override List<long> Filter(IndexReader reader, List<long>? candidates)
    {
        foreach (var part in parts.OrderBy(static part => part.Size)) candidates = part.Filter(reader, candidates);
        return candidates!;
    }
}

/// <summary>Without parts, it matches nothing.</summary>
internal sealed class OrNode(List<QueryNode> parts) : QueryNode
{
    public override void Bind(IndexReader reader)
    {
        foreach (var part in parts) part.Bind(reader);
        Size = Math.Min(parts.Sum(static part => part.Size), reader.Content.Documents.Count);
    }

    public override long CostFor(long candidates) =>
        parts.Sum(part => part.CostFor(candidates) + (IndexReader.SortCost * Math.Min(candidates, part.Size)));

    public override List<long> Filter(IndexReader reader, List<long>? candidates)
    {
        var union = new IdUnion();
        foreach (var part in parts) union.Add(part.Filter(reader, candidates));
        return union.ToList();
    }
}

/// <summary>Matches the documents with the given keys.</summary>
internal sealed class KeysNode(List<byte[]> keys) : QueryNode
{
    public override void Bind(IndexReader reader) => Size = keys.Count;

    public override long CostFor(long candidates) => 2L * IndexReader.SeekCost * keys.Count;

    public override List<long> Filter(IndexReader reader, List<long>? candidates) =>
        IdLists.Intersect(IdLists.Normalize([.. keys.Select(key => reader.IdOf(key)).Where(static id => id != 0)]), candidates);
}
