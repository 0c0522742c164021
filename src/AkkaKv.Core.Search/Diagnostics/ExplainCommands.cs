using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

internal sealed class FtExplain() : ExplainCommand(701, "FT.EXPLAIN", "Shows how a query is parsed.")
{
    protected override void Write(ReplyWriter reply, List<string> lines) =>
        reply.Bulk(Encoding.Latin1.GetBytes(string.Join('\n', lines)).AsSpan());
}

internal sealed class FtExplainCli() : ExplainCommand(702, "FT.EXPLAINCLI", "Shows how a query is parsed, as a list of lines.")
{
    protected override void Write(ReplyWriter reply, List<string> lines)
    {
        reply.Array(lines.Count);
        foreach (var line in lines) reply.Bulk(Encoding.Latin1.GetBytes(line).AsSpan());
    }
}

/// <summary>Needs only the definition of its index, and so neither waits for a build nor asks other shards.</summary>
internal abstract class ExplainCommand(int code, string name, string summary)
    : IndexRead(code, $"{name} index query [PARAMS count name value [name value ...]] [DIALECT dialect]", summary)
{
    public sealed override int Level => FeatureLevel.V7;

    public sealed override bool RunsInLog => false;

    public sealed override bool MustWaitFor(IndexSnapshot index) => index is { IsBehind: true, Listed: null };

    protected abstract void Write(ReplyWriter reply, List<string> lines);

    /// <summary>Tools pass on the options of the FT.SEARCH or FT.AGGREGATE that they explain.</summary>
    protected sealed override string? Read(ref Execution x, IndexSnapshot index, WorkBudget budget)
    {
        var definition = index.Listed!.Index.Definition;
        var context = QueryContext.Of(x, index.Listed);
        var search = new SearchOptions(definition, context, budget);
        var (options, conditions) = (search.Query, search.Filters);
        if (search.Read(x.Arguments) is { } badOption)
        {
            var aggregation = new AggregateOptions(context);
            if (aggregation.Read(x.Arguments, definition, budget) is not null) return badOption;
            (options, conditions) = (aggregation.Query, []);
        }

        if (QueryParser.Parse(x[2], definition, options, budget, out var query) is { } error) return error;
        var explainer = new QueryExplainer(definition, budget);
        explainer.Add(query.FilterWith(conditions), query.Nearest);
        if (!budget.IsExhausted) Write(x.Reply, [.. explainer.Lines, ""]);
        return null;
    }
}
