using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Hybrid;

/// <summary>The arguments of FT.HYBRID.</summary>
internal sealed class HybridOptions(IndexDefinition definition, QueryContext context)
{
    private const int DialectMin = 2;
    private const string NoDialect = "DIALECT is not supported in FT.HYBRID or any of its subqueries; set search-default-dialect instead";

    public QueryOptions Query { get; } = new(context) { Dialect = Math.Max(DialectMin, context.DefaultDialect) };

    /// <summary>The query of SEARCH.</summary>
    public byte[] Text { get; private set; } = [];

    /// <summary>Null if SEARCH has no YIELD_SCORE_AS.</summary>
    public byte[]? TextScoreName { get; private set; }

    public VectorClause Vector { get; } = new();

    public Combination Combination { get; } = new();

    public HybridSteps Steps { get; } = new();

    /// <summary>Returns the error reply, or null.</summary>
    public string? Read(RequestArguments arguments, WorkBudget budget)
    {
        if (!AggregateOptions.TryCharge(arguments, definition, budget)) return null;
        var reader = new ArgumentReader(arguments, first: 2);

        // The number of subqueries is optional.
        reader.TryTake("2"u8);
        if (reader.TryTake("SEARCH"u8)) ReadSearch(ref reader);
        else reader.Fail("SEARCH keyword is required");
        if (reader.TryTake("VSIM"u8)) Vector.Read(ref reader);
        else reader.Fail("VSIM argument is required");

        while (reader.Left > 0)
        {
            if (reader.TryTake("COMBINE"u8)) Combination.Read(ref reader);
            else if (reader.IsNext("PARAMS"u8) || reader.IsNext("TIMEOUT"u8)) Query.TryRead(ref reader, definition);
            else if (reader.TryTake("FORMAT"u8)) ReadFormat(ref reader);
            else if (reader.TryTake("DIALECT"u8)) reader.Fail(NoDialect);
            else if (reader.TryTake("WITHCURSOR"u8) || reader.TryTake("EXPLAINSCORE"u8)) reader.RejectFeature();
            else if (!Steps.TryRead(ref reader)) reader.RejectNext();
        }

        Steps.Complete();
        return reader.Error;
    }

    private static void ReadFormat(ref ArgumentReader reader)
    {
        if (!reader.TryTake("STRING"u8)) reader.Reject("FT.HYBRID supports only STRING");
    }

    private void ReadSearch(ref ArgumentReader reader)
    {
        Text = reader.Take().ToArray();
        while (reader.Left > 0 && !reader.IsNext("VSIM"u8))
        {
            if (reader.TryTake("YIELD_SCORE_AS"u8)) TextScoreName = reader.Take().ToArray();
            else if (reader.IsNext("SCORER"u8) || reader.IsNext("BM25STD_TANH_FACTOR"u8)) Query.TryRead(ref reader, definition);
            else if (reader.TryTake("DIALECT"u8)) reader.Fail(NoDialect);
            else reader.RejectNextIn("SEARCH");
        }
    }
}
