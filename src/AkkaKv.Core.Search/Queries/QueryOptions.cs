namespace AkkaKv.Core.Search;

/// <summary>The arguments of a command that decide what the text of its query means.</summary>
internal sealed class QueryOptions(QueryContext context)
{
    public const int DialectMax = 4;

    public QueryContext Context { get; } = context;

    /// <summary>From 2 on, operators bind as usual.</summary>
    public int Dialect { get; set; } = context.DefaultDialect;

    /// <summary>True for FORMAT EXPAND.</summary>
    public bool IsExpanded { get; set; }

    /// <summary>True if replies list all matches of a JSON path, instead of the first.</summary>
    public bool ListsMatches => Dialect >= 3 || IsExpanded;

    /// <summary>The values of PARAMS, by their names in Latin-1.</summary>
    public SortedDictionary<string, byte[]> Parameters { get; } = new(StringComparer.Ordinal);

    /// <summary>The TEXT fields in which a word without a field is looked for; null for all.</summary>
    public List<IndexField>? InFields { get; set; }

    public bool KeepsStopWords { get; set; }

    /// <summary>True if words match only as they are written.</summary>
    public bool IsVerbatim { get; set; }

    /// <summary>The language of the words; null for that of the index.</summary>
    public string? Language { get; set; }

    /// <summary>What SLOP and INORDER demand of every clause with several words.</summary>
    public Proximity Proximity { get; set; }

    public ScorerKind Scorer { get; set; }

    /// <summary>The divisor of a score in <see cref="ScorerKind.Bm25StdTanh"/>.</summary>
    public long TanhFactor { get; set; } = 4;
}

/// <summary>A parsed query.</summary>
/// <param name="Nearest">The KNN clause; null if there is none.</param>
/// <param name="Distances">The distances that replies show.</param>
internal sealed record Query(QueryNode Filter, Nearest? Nearest, IReadOnlyList<VectorDistances> Distances)
{
    /// <summary>Returns the ids of the documents that match, in ascending order.</summary>
    /// <param name="conditions">What the documents must meet apart from the text of the query.</param>
    public List<long> Find(IndexReader reader, params IReadOnlyList<QueryNode> conditions)
    {
        var filter = FilterWith(conditions);
        var ids = Nearest is null ? reader.Find(filter) : Nearest.Find(reader, filter);
        reader.Context.Profiler?.OnFound(filter, Nearest, ids.Count);
        return ids;
    }

    public VectorDistances? DistancesNamed(byte[] name) => Distances.FirstOrDefault(one => name.AsSpan().SequenceEqual(one.Name));

    public QueryNode FilterWith(IReadOnlyList<QueryNode> conditions) => conditions is [] ? Filter : new AndNode([Filter, .. conditions]);
}
