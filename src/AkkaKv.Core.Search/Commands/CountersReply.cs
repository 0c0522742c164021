using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Writes the members of FT.INFO's reply that count at one server. In the log, they are 0.</summary>
internal sealed class CountersReply(QueryContext context)
{
    /// <summary>An index has no garbage to collect, so these are 0.</summary>
    private static readonly string[] Collector =
    [
        "bytes_collected", "total_ms_run", "total_cycles", "average_cycle_time_ms", "last_run_time_ms", "gc_numeric_trees_missed",
        "gc_blocks_denied",
    ];

    /// <summary>Clients require these figures, which have no counterpart here and are 0.</summary>
    private static readonly string[] Unmeasured = ["tag_overhead_sz_mb", "text_overhead_sz_mb", "geoshapes_sz_mb", "total_indexing_time"];

    /// <summary>Counts the members of <see cref="WriteStatistics"/> and <see cref="WriteRest"/>.</summary>
    public int Members => HasCounters ? 5 + Unmeasured.Length : 2;

    private bool HasCounters => context.Features.HasCorrectedQueries;

    public void WriteStatistics(ReplyWriter reply)
    {
        reply.Bulk("gc_stats"u8);
        reply.Map(HasCounters ? Collector.Length : 0);
        if (HasCounters) WriteZeros(reply, Collector);
        reply.Bulk("cursor_stats"u8);
        reply.Map(HasCounters ? 4 : 0);
        if (!HasCounters) return;
        var cursors = context is { Local: { } local, Counters: { } index } ? local.CountCursors(index) : default;
        reply.Field("global_idle", cursors.Total);
        reply.Field("global_total", cursors.Total);
        reply.Field("index_capacity", cursors.Max);
        reply.Field("index_total", cursors.OfIndex);
    }

    public void WriteRest(ReplyWriter reply)
    {
        if (!HasCounters) return;
        WriteZeros(reply, Unmeasured);
        reply.Field("number_of_uses", context.Counters is { } counters ? counters.Uses + 1 : 0); // As in Redis, FT.INFO counts itself.
        reply.Field("cleaning", 0);
        reply.Bulk("dialect_stats"u8);
        reply.Map(QueryOptions.DialectMax);
        for (var dialect = 1; dialect <= QueryOptions.DialectMax; dialect++)
            reply.Field($"dialect_{dialect}", context.Counters?.HasDialect(dialect) == true ? 1 : 0);
    }

    private static void WriteZeros(ReplyWriter reply, string[] names)
    {
        foreach (var name in names)
        {
            reply.Bulk(name);
            reply.Double(0);
        }
    }
}
