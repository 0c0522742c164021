namespace AkkaKv.Core.Search;

/// <summary>
/// A condition of a query. <see cref="Bind"/> looks up its size in one index, from which its cost follows before any work is done. An
/// instance serves one execution.
/// </summary>
internal abstract class QueryNode
{
    /// <summary>No more documents than this match. Set by <see cref="Bind"/>.</summary>
    public long Size { get; protected set; }

    /// <summary>The value of <c>$weight</c>; null if the query gives none.</summary>
    public double? Weight { get; set; }

    public virtual IReadOnlyList<QueryNode> Children => [];

    /// <summary>True if every document that matches has one of the condition's words.</summary>
    public virtual bool HasWords => false;

    /// <summary>True if the condition adds to scores. One without words does so only if it has a weight or is optional.</summary>
    public virtual bool IsScored => HasWords || Weight is not null;

    /// <summary>True if <see cref="ScoreParts"/> adds nothing to documents that do not match, so they need not be filtered out.</summary>
    protected virtual bool ScoresOnlyMatches => false;

    public abstract void Bind(IndexReader reader);

    /// <summary>Returns the elements that the query is charged for testing this many documents.</summary>
    public abstract long CostFor(long candidates);

    /// <summary>Estimates the most ids that <see cref="Filter"/> holds at once, with the spare capacity of their lists.</summary>
    public virtual long IdsHeldFor(long candidates) => 2 * Math.Min(candidates, Size);

    /// <summary>Returns the documents that match, in ascending order. The caller must not change the list.</summary>
    /// <param name="candidates">The documents to test, in ascending order; null for all.</param>
    public List<long> Filter(IndexReader reader, List<long>? candidates)
    {
        if (reader.Context.Profiler is not { } profiler) return Match(reader, candidates);
        var start = profiler.Now;
        var ids = Match(reader, candidates);
        profiler.OnFiltered(this, start, ids.Count);
        return ids;
    }

    /// <summary>Adds the terms that <see cref="Bind"/> has found for the words.</summary>
    public virtual void AddWords(QueryWords words, int part)
    {
    }

    /// <summary>Adds to the scores of documents that match.</summary>
    public void Score(Scores scores, List<long> ids, ScoreWeight outer)
    {
        if (ids.Count == 0 || scores.Reader.Budget.IsExhausted || !(IsScored || outer.CountsFilters)) return;
        ScoreParts(scores, ids, Weight is { } factor ? new ScoreWeight(outer.Factor * factor, CountsFilters: true) : outer);
    }

    /// <summary>Adds to the scores of those among some documents that match.</summary>
    public void ScoreMatches(Scores scores, List<long> ids, ScoreWeight outer)
    {
        if (!IsScored && !outer.CountsFilters) return;
        if (ScoresOnlyMatches) Score(scores, ids, outer);
        else if (scores.Reader.Budget.Visit(CostFor(ids.Count))) Score(scores, Filter(scores.Reader, ids), outer);
    }

    /// <inheritdoc cref="Filter"/>
    protected abstract List<long> Match(IndexReader reader, List<long>? candidates);

    protected virtual void ScoreParts(Scores scores, List<long> ids, ScoreWeight weight) => scores.Add(ids, weight.Factor);
}

/// <summary>What the clauses around a condition mean for its score.</summary>
/// <param name="CountsFilters">True if a condition without words adds the factor to a score.</param>
internal readonly record struct ScoreWeight(double Factor, bool CountsFilters);

/// <summary>Matches every document.</summary>
internal class AllNode : QueryNode
{
    public override void Bind(IndexReader reader) => Size = reader.Content.Documents.Count;

    public override long CostFor(long candidates) => candidates < Size ? 1 : candidates;

    public override long IdsHeldFor(long candidates) => candidates;

    protected override List<long> Match(IndexReader reader, List<long>? candidates) => candidates ?? reader.AllIds();
}

/// <summary>A condition that only raises the score of the documents that meet it.</summary>
internal sealed class OptionalNode(QueryNode inner) : AllNode
{
    public override IReadOnlyList<QueryNode> Children => [inner];

    public override bool IsScored => true;

    public override void Bind(IndexReader reader)
    {
        inner.Bind(reader);
        base.Bind(reader);
    }

    public override void AddWords(QueryWords words, int part) => inner.AddWords(words, part);

    protected override void ScoreParts(Scores scores, List<long> ids, ScoreWeight weight) =>
        inner.ScoreMatches(scores, ids, weight with { CountsFilters = true });
}

internal sealed class NotNode(QueryNode inner) : QueryNode
{
    public override IReadOnlyList<QueryNode> Children => [inner];

    public override void Bind(IndexReader reader)
    {
        inner.Bind(reader);
        Size = reader.Content.Documents.Count;
    }

    public override long CostFor(long candidates) => inner.CostFor(candidates) + (2 * candidates);

    public override long IdsHeldFor(long candidates) => inner.IdsHeldFor(candidates) + (2 * candidates);

    protected override List<long> Match(IndexReader reader, List<long>? candidates) =>
        IdLists.Except(candidates ?? reader.AllIds(), inner.Filter(reader, candidates));
}

/// <summary>Matches the documents with the given keys.</summary>
internal sealed class KeysNode(List<byte[]> keys) : QueryNode
{
    public IReadOnlyList<byte[]> Keys => keys;

    public override void Bind(IndexReader reader) => Size = keys.Count;

    public override long CostFor(long candidates) => 2L * IndexReader.SeekCost * keys.Count;

    protected override List<long> Match(IndexReader reader, List<long>? candidates) =>
        IdLists.Intersect(IdLists.Normalize([.. keys.Select(key => reader.IdOf(key)).Where(static id => id != 0)]), candidates);
}
