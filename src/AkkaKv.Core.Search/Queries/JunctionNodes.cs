using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>A condition that joins others.</summary>
internal abstract class JunctionNode(List<QueryNode> parts) : QueryNode
{
    private readonly bool _hasScoredPart = parts.Exists(static part => part.IsScored);

    public sealed override bool IsScored => _hasScoredPart || base.IsScored;

    public sealed override IReadOnlyList<QueryNode> Children => parts;

    protected List<QueryNode> Parts => parts;

    public sealed override void AddWords(QueryWords words, int part)
    {
        for (var i = 0; i < parts.Count && words.Budget.Visit(1); i++) parts[i].AddWords(words, part);
    }
}

/// <summary>Begins with its smallest part, so that the others test few documents.</summary>
internal sealed class AndNode(List<QueryNode> parts) : JunctionNode(parts)
{
    private ProximityFilter? _proximity;

    public override bool HasWords { get; } = parts.Exists(static part => part.HasWords);

    /// <summary>How the words of the parts must stand to each other.</summary>
    public Proximity Proximity { get; set; }

    public override void Bind(IndexReader reader)
    {
        foreach (var part in Parts) part.Bind(reader);
        Size = Parts.Min(static part => part.Size);
        if (Proximity != default && Size > 0 && AddWordedParts([], reader.Budget) is { Count: > 1 } worded)
            _proximity = new ProximityFilter(reader, worded, Proximity);
    }

    public override long CostFor(long candidates) => Parts.Sum(part => 1 + part.CostFor(Math.Min(candidates, Size)));

    public override long IdsHeldFor(long candidates) =>
        Math.Min(candidates, Size) + Parts.Max(part => part.IdsHeldFor(Math.Min(candidates, Size)));

    protected override List<long> Match(IndexReader reader, List<long>? candidates)
    {
        foreach (var part in Parts.OrderBy(static part => part.Size)) candidates = part.Filter(reader, candidates);
        return _proximity?.Filter(candidates!) ?? candidates!;
    }

    protected override void ScoreParts(Scores scores, List<long> ids, ScoreWeight weight)
    {
        foreach (var part in Parts) part.Score(scores, ids, weight);
    }

    /// <summary>Each word of an inner clause, such as a phrase, takes a place of its own.</summary>
    private List<QueryNode> AddWordedParts(List<QueryNode> worded, WorkBudget budget)
    {
        for (var i = 0; i < Parts.Count && budget.Allocate(4 * sizeof(long)); i++)
        {
            if (Parts[i] is AndNode inner) inner.AddWordedParts(worded, budget);
            else if (Parts[i].HasWords) worded.Add(Parts[i]);
        }

        return worded;
    }
}

/// <summary>Without parts, it matches nothing.</summary>
internal sealed class OrNode(List<QueryNode> parts) : JunctionNode(parts)
{
    public override bool HasWords { get; } = parts.Count > 0 && parts.TrueForAll(static part => part.HasWords);

    protected override bool ScoresOnlyMatches => true;

    public override void Bind(IndexReader reader)
    {
        foreach (var part in Parts) part.Bind(reader);
        Size = Math.Min(Parts.Sum(static part => part.Size), reader.Content.Documents.Count);
    }

    public override long CostFor(long candidates) =>
        Parts.Sum(part => 1 + part.CostFor(candidates) + (IndexReader.SortCost * Math.Min(candidates, part.Size)));

    public override long IdsHeldFor(long candidates) =>
        (4 * Math.Min(candidates, Size)) + Parts.Select(part => part.IdsHeldFor(candidates)).DefaultIfEmpty().Max();

    protected override List<long> Match(IndexReader reader, List<long>? candidates)
    {
        var union = new IdUnion();
        foreach (var part in Parts) union.Add(part.Filter(reader, candidates));
        return union.ToList();
    }

    protected override void ScoreParts(Scores scores, List<long> ids, ScoreWeight weight)
    {
        foreach (var part in Parts) part.ScoreMatches(scores, ids, weight);
    }
}
