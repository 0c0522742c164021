using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Hybrid;

/// <summary>Runs SEARCH and VSIM on one version of an index.</summary>
/// <param name="filter">What the neighbours must match.</param>
internal sealed class Subqueries(HybridOptions options, Query text, Query filter, VectorDistances distances)
{
    public Fusion Fusion { get; } = new(
        options.Combination,
        NearestMax: (int)Math.Min(options.Combination.Window, options.Vector.Count ?? long.MaxValue),
        distances.Field.Vector!.Metric);

    /// <summary>Returns null if the run has stopped.</summary>
    public static Subqueries? Parse(HybridOptions options, IndexDefinition definition, Evaluation run)
    {
        run.Fail(QueryParser.Parse(options.Text, definition, options.Query, run.Budget, out var text));
        if (HasVectors(text)) run.Fail("Vector expressions are not allowed in FT.HYBRID SEARCH");
        run.Fail(QueryParser.Parse(options.Vector.Filter, definition, options.Query, run.Budget, out var filter));
        if (HasVectors(filter)) run.Fail("Vector expressions are not allowed in FT.HYBRID VSIM FILTER");
        run.Fail(options.Vector.Resolve(definition, options.Query, run.Budget, out var distances));
        return run.IsStopped ? null : new Subqueries(options, text, filter, distances!);
    }

    /// <summary>Returns each document that is among the best of a subquery, once.</summary>
    public List<Candidate<Hit>> Find(IndexReader reader)
    {
        var best = Run("SEARCH", reader, FindBest);
        var nearest = Run("VSIM", reader, FindNearest);
        var candidates = new SortedDictionary<long, Candidate<Hit>>();
        foreach (var hit in best.Concat(nearest).Where(hit => !candidates.ContainsKey(hit.Id)))
        {
            if (!Candidate.TryCharge(hit.Key, reader.Budget)) return [];
            candidates[hit.Id] = new Candidate<Hit>(hit.Key.ToArray(), new DocumentRecord(hit.Record.Span).Version, hit);
        }

        foreach (var hit in best) candidates[hit.Id] = candidates[hit.Id] with { TextScore = hit.Value?.Number ?? 0 };
        foreach (var hit in nearest) candidates[hit.Id] = candidates[hit.Id] with { Distance = hit.Value?.Number };
        return [.. candidates.Values];
    }

    private static bool HasVectors(Query query) => query.Nearest is not null || HasRange(query.Filter);

    private static bool HasRange(QueryNode node) => node is VectorRangeNode || node.Children.Any(HasRange);

    private static List<Hit> Run(string name, IndexReader reader, Func<IndexReader, List<Hit>> find)
    {
        if (reader.Budget.IsExhausted) return [];
        var context = reader.Context;
        if (context.Profiler is not { } outer) return find(reader);

        var profiler = new QueryProfiler(context, outer.IsLimited, reader.Budget);
        reader.Context = context with { Profiler = profiler };
        var hits = find(reader);
        profiler.EndStage("Sorter", hits.Count);
        outer.AddSubquery(name, profiler);
        reader.Context = context;
        return hits;
    }

    private List<Hit> FindBest(IndexReader reader)
    {
        var ids = text.Find(reader);

        // As in Redis, a query of tags and ranges alone has the score 0 here, and so adds nothing to a weighted sum.
        var isScored = text.Filter is AllNode or { IsScored: true } || options.Query.Scorer == ScorerKind.DocScore;
        var scores = isScored ? new Scores(reader, text.Filter, ids, options.Query) : null;
        reader.Context.Profiler?.EndStage("Scorer", ids.Count);
        return new Ranking(scores, isDescending: true, TieOrder.Current).Top(reader, ids, options.Combination.Window);
    }

    private List<Hit> FindNearest(IndexReader reader)
    {
        var ids = options.Vector.Count is null
            ? filter.Find(reader, new VectorRangeNode(distances))
            : (filter with { Nearest = new Nearest(distances, Fusion.NearestMax) }).Find(reader);
        return new Ranking(distances, isDescending: false, TieOrder.Current).Top(reader, ids, Fusion.NearestMax);
    }
}
