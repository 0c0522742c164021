using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

internal sealed class FtSearch() : IndexQuery(
    650,
    "FT.SEARCH index query [NOCONTENT] [VERBATIM] [WITHSCORES] [WITHPAYLOADS] [WITHSORTKEYS] [FILTER field min max] "
        + "[GEOFILTER field longitude latitude radius M|KM|MI|FT] [INKEYS count key [key ...]] [INFIELDS count field [field ...]] "
        + "[RETURN count field [field ...]] [SUMMARIZE [FIELDS count field [field ...]] [FRAGS num] [LEN words] [SEPARATOR separator]] "
        + "[HIGHLIGHT [FIELDS count field [field ...]] [TAGS open close]] [SLOP slop] [INORDER] [LANGUAGE language] [SCORER scorer] "
        + "[SORTBY field [ASC|DESC]] [LIMIT offset num] [PARAMS count name value [name value ...]] "
        + "[FORMAT STRING|EXPAND] [DIALECT dialect]",
    "Returns the documents that match a query.")
{
    public override string? Read(ref Execution x, scoped RequestArguments arguments, IndexReader reader)
    {
        if (Parse(arguments, reader.Definition, reader.Context, reader.Budget, out var options, out var query) is { } error)
            return error;
        var results = new SearchResults(reader, query, options);
        if (results.Error is not null) return results.Error;
        if (ExpandedValue.Check(x, options.Query, reader.Definition) is { } badFormat) return badFormat;

        var ids = query.Find(reader, options.Filters);
        var rows = results.RowsOf(ids, new RowRange(options.Offset, options.Count));
        if (!reader.Budget.IsExhausted && x.Budget.TryHold(reader.Budget.HeapBytes))
            new SearchReply(options, reader.Budget).Write(x.Reply, ids.Count, rows);
        return null;
    }

    public override string? WritePart(RequestArguments arguments, IndexReader reader, PartWriter part)
    {
        if (Parse(arguments, reader.Definition, reader.Context, reader.Budget, out var options, out var query) is { } error)
            return error;
        var results = new SearchResults(reader, query, options);
        if (results.Error is not null) return results.Error;

        // Any of a shard's nearest documents may be on the page, unless that is in the order of the distances.
        var (ids, distances) = (query.Find(reader, options.Filters), query.Nearest?.Distances);
        var needsAll = distances is not null && (results.SortKey != distances || options.IsDescending);
        var count = options.Count == 0 ? 0 : needsAll ? ids.Count : new RowRange(options.Offset, options.Count).End;
        var rows = results.RowsOf(ids, new RowRange(0, count), distances);
        part.Add(ids.Count);
        part.Add(rows.Count);
        foreach (var row in rows) row.Write(part);
        return null;
    }

    public override string? Merge(ref Execution x, scoped RequestArguments arguments, MergeInput input)
    {
        var (index, context, parts, budget) = input;
        if (Parse(arguments, index.Index.Definition, context, budget, out var options, out var query) is { } error) return error;
        if (ExpandedValue.Check(x, options.Query, index.Index.Definition) is { } badFormat) return badFormat;
        var (total, rows) = (0L, new List<SearchRow>());
        foreach (var part in parts)
        {
            total += part.TakeInteger();
            for (var left = part.TakeCount(); left > 0 && !budget.IsExhausted; left--) rows.Add(SearchRow.Read(part, budget));
        }

        if (budget.IsExhausted) return null;
        if (query.Nearest is { Count: var nearest })
        {
            rows.Sort(SearchRow.Order(static row => new SortValue(row.Distance), isDescending: false, TieOrder.Current));
            (total, rows) = (Math.Min(total, nearest), rows[..(int)Math.Min(rows.Count, nearest)]);
        }

        // Without SORTBY, the values are distances or scores.
        var isDescending = options.SortBy is null ? query.Nearest is null : options.IsDescending;
        rows.Sort(SearchRow.Order(static row => row.Value, isDescending, TieOrder.At(context.Features, options.IsDescending)));
        var first = (int)Math.Min(options.Offset, rows.Count);
        new SearchReply(options, budget).Write(x.Reply, total, rows.GetRange(first, (int)Math.Min(options.Count, rows.Count - first)));
        return null;
    }

    private static string? Parse(
        RequestArguments arguments, IndexDefinition definition, QueryContext context, WorkBudget budget, out SearchOptions options,
        out Query query)
    {
        (options, query) = (new SearchOptions(definition, context, budget), null!);
        return options.Read(arguments) ?? QueryParser.Parse(arguments[2], definition, options.Query, budget, out query);
    }
}
