using AkkaKv.Core.Search;

namespace AkkaKv.Core.Operations.Search;

internal sealed class FtSearch() : IndexQuery(
    650,
    "FT.SEARCH index query [NOCONTENT] [VERBATIM] [WITHSCORES] [WITHPAYLOADS] [WITHSORTKEYS] [FILTER field min max] "
        + "[GEOFILTER field longitude latitude radius M|KM|MI|FT] [INKEYS count key [key ...]] [INFIELDS count field [field ...]] "
        + "[RETURN count field [field ...]] [SUMMARIZE [FIELDS count field [field ...]] [FRAGS num] [LEN words] [SEPARATOR separator]] "
        + "[HIGHLIGHT [FIELDS count field [field ...]] [TAGS open close]] [SLOP slop] [INORDER] [LANGUAGE language] [SCORER scorer] "
        + "[SORTBY field [ASC|DESC]] [LIMIT offset num] [PARAMS count name value [name value ...]] [DIALECT dialect]",
    "Returns the documents that match a query.")
{
    protected override string? Read(ref Execution x, IndexReader reader)
    {
        var options = new SearchOptions(reader.Definition, reader.Budget);
        if (options.Read(x.Arguments) is { } badOption) return badOption;
        if (QueryParser.Parse(x[2], reader.Definition, options.Query, reader.Budget, out var query) is { } badQuery) return badQuery;
        var results = new SearchResults(reader, query, options);
        if (results.Error is not null) return results.Error;

        var ids = query.Find(reader, options.Filters);
        var first = (int)Math.Min(options.Offset, ids.Count);
        var count = Math.Min(options.Count, ids.Count - first);
        var isRanked = results.SortKey is null && Scores.MayDiffer(reader.Definition, query.Filter);
        var scores = count > 0 && (isRanked || options.WithScores) ? new Scores(reader, query.Filter, ids, options.Query) : null;
        var ranking = isRanked ? new Ranking(scores, isDescending: true) : new Ranking(results.SortKey, options.IsDescending);
        results.Write(x.Reply, ids.Count, ranking.Top(reader, ids, count == 0 ? 0 : first + count).Skip(first), scores);
        return null;
    }
}
