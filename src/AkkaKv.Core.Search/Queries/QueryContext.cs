using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>What a query depends on beside its arguments and its index.</summary>
internal sealed record QueryContext(Features Features, int DefaultDialect)
{
    public static QueryContext Default { get; } = new(Features.Current, (int)SearchModule.DefaultDialect.Default);

    /// <summary>Null in the log, where a reply cannot depend on one server.</summary>
    public LocalSearch? Local { get; init; }

    /// <summary>Null in the log.</summary>
    public IndexCounters? Counters { get; init; }

    /// <summary>True in the log of a store with tiering, where a lookup may load a whole document however large it is.</summary>
    public bool MayLoadDocuments { get; init; }

    /// <summary>Null unless FT.PROFILE runs the query.</summary>
    public QueryProfiler? Profiler { get; init; }

    /// <param name="agreed">The level and the dialect that all shards use for this query; null for those of this store.</param>
    public static QueryContext Of(in Execution x, ListedIndex index, QueryContext? agreed = null) =>
        new(agreed?.Features ?? x.Features, agreed?.DefaultDialect ?? (int)x.Settings[SearchModule.DefaultDialect])
        {
            Local = x.Read.Local,
            MayLoadDocuments = x.IsInLog && x.Log.Loads.IsLimited,
            Counters = x.Read.Local is null ? null : index.Index.Counters,
        };
}
