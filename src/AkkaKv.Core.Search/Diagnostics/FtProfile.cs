using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.Search.Hybrid;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>Runs another query with a <see cref="QueryProfiler"/>. A shard's part is its report, and then the part of that query.</summary>
internal sealed class FtProfile() : IndexQuery(
    703, "FT.PROFILE index <SEARCH|AGGREGATE|HYBRID> [LIMITED] QUERY query [option ...]",
    "Runs a query, and reports where it spent its time.")
{
    /// <summary>A report consists of short strings, which take much more memory as values than in a part.</summary>
    private const long DecodedBytesPerByte = 8;

    public override int Level => FeatureLevel.V7;

    public override bool RunsInLog => false;

    public override string? Read(ref Execution x, scoped RequestArguments arguments, IndexReader reader)
    {
        if (Parse(arguments, reader.Context, reader.Budget, out var query) is { } badOption) return badOption;
        reader.Context = reader.Context with { Profiler = query.Profiler };
        BeginReply(x.Reply, query);
        if (query.Command.Read(ref x, arguments.From(query.Offset), reader) is { } error) return error;
        EndReply(x.Reply, [query.ReportShard()], coordinator: query.IsHybrid ? query.Profiler.Report() : ProfileReport.Map());
        return null;
    }

    public override string? WritePart(RequestArguments arguments, IndexReader reader, PartWriter part)
    {
        if (Parse(arguments, reader.Context, reader.Budget, out var query) is { } badOption) return badOption;
        reader.Context = reader.Context with { Profiler = query.Profiler };
        var inner = new PartWriter(part.Budget);
        if (query.Command.WritePart(arguments.From(query.Offset), reader, inner) is { } error) return error;
        part.AddRow([query.ReportShard()]);
        part.Add(inner);
        return null;
    }

    public override string? Merge(ref Execution x, scoped RequestArguments arguments, MergeInput input)
    {
        if (Parse(arguments, input.Context, input.Budget, out var query) is { } badOption) return badOption;
        var reports = new Value[input.Parts.Count];
        var inner = new List<PartReader>();
        foreach (var (position, part) in input.Parts.Index())
        {
            var report = part.TakeText();
            inner.Add(new PartReader(part.Shard, part.TakeText()));
            if (input.Budget.Allocate(DecodedBytesPerByte * report.Length)) part.ReadRow(report, reports.AsSpan(position, 1), input.Budget);
        }

        if (input.Budget.IsExhausted) return null;
        BeginReply(x.Reply, query);
        var context = input.Context with { Profiler = query.Profiler };
        var error = query.Command.Merge(ref x, arguments.From(query.Offset), input with { Context = context, Parts = inner });
        EndReply(x.Reply, reports, query.Profiler.Report());
        return PartReader.FindMalformed(inner) ?? error;
    }

    private static string? Parse(RequestArguments arguments, QueryContext context, WorkBudget budget, out ProfiledQuery query)
    {
        query = default;
        var reader = new ArgumentReader(arguments, first: 2);
        IndexQuery? command = reader.TryTake("SEARCH"u8) ? OperationTable.Get<FtSearch>()
            : reader.TryTake("AGGREGATE"u8) ? OperationTable.Get<FtAggregate>()
            : reader.TryTake("HYBRID"u8) ? OperationTable.Get<FtHybrid>()
            : null;
        if (command is null) return "No `SEARCH`, `AGGREGATE`, or `HYBRID` provided";
        var isLimited = reader.TryTake("LIMITED"u8);
        if (!reader.TryTake("QUERY"u8) || reader.Left == 0) return "The QUERY keyword is expected, followed by the query";
        query = new ProfiledQuery(command, arguments.Count - reader.Left - 2, new QueryProfiler(context, isLimited, budget));
        return null;
    }

    private static void BeginReply(ReplyWriter reply, ProfiledQuery query)
    {
        // The report of FT.HYBRID is the last member of its own reply.
        if (query.IsHybrid) return;
        if (reply.IsResp3) reply.Map(2);
        else reply.Array(2);
        if (reply.IsResp3) reply.Bulk("Results"u8);
    }

    private static void EndReply(ReplyWriter reply, Value[] shards, Value coordinator)
    {
        if (reply.IsResp3) reply.Bulk("Profile"u8);
        ProfileReport.Write(reply, ProfileReport.Map(("Shards", ProfileReport.List(shards)), ("Coordinator", coordinator)));
    }

    /// <param name="Offset">The number of arguments to skip, so that the query is where the command expects it.</param>
    private readonly record struct ProfiledQuery(IndexQuery Command, int Offset, QueryProfiler Profiler)
    {
        public bool IsHybrid => Command is FtHybrid;

        /// <summary>As in Redis, the steps after the subqueries of FT.HYBRID count for the coordinator, even in a single store.</summary>
        public Value ReportShard() => IsHybrid ? Profiler.ReportSubqueries() : Profiler.Report();
    }
}
