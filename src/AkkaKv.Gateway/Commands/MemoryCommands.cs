using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>The server-level MEMORY subcommands. MEMORY USAGE is a data command.</summary>
internal static class MemoryCommands
{
    public static readonly LocalCommand[] Commands =
    [
        new("server", "MEMORY|STATS", "Returns memory usage statistics.", CommandFlags.None, Stats),
        new("server", "MEMORY|DOCTOR", "Reports memory problems.", CommandFlags.None, Doctor),
        new("server", "MEMORY|PURGE", "Does nothing: memory is released automatically.", CommandFlags.None,
            static (context, _) => context.Replies.Ok()),
        new("server", "MEMORY|MALLOC-STATS", "Not supported: use MEMORY STATS.", CommandFlags.None,
            static (context, _) => context.Replies.Bulk("Stats not supported for the current allocator"u8)),
    ];

    private static void Stats(CommandContext context, RequestArguments arguments)
    {
        var view = context.View;
        var used = view.State.ResidentBytes;
        var keys = view.State.Count;
        var resident = Environment.WorkingSet;
        var allocated = GC.GetTotalMemory(forceFullCollection: false);
        var committed = GC.GetGCMemoryInfo().TotalCommittedBytes;
        var peak = Math.Max(used, view.Status.MemoryPeak);
        (string Name, long Value)[] counts =
        [
            ("peak.allocated", peak),
            ("total.allocated", used),
            ("clients.normal", context.Gateway.ClientMemory.Bytes),
            ("keys.count", keys),
            ("keys.bytes-per-key", used / Math.Max(1, keys)),
            ("dataset.bytes", used),
            ("allocator.allocated", allocated),
            ("allocator.active", committed),
            ("allocator.resident", resident),
            ("allocator-fragmentation.bytes", committed - allocated),
            ("allocator-rss.bytes", resident - committed),
            ("fragmentation.bytes", resident - used),
        ];
        (string Name, double Value)[] ratios =
        [
            ("dataset.percentage", 100),
            ("peak.percentage", 100.0 * used / Math.Max(1, peak)),
            ("allocator-fragmentation.ratio", (double)committed / allocated),
            ("allocator-rss.ratio", (double)resident / Math.Max(1, committed)),
            ("fragmentation", (double)resident / Math.Max(1, used)),
        ];
        context.Replies.Map(counts.Length + ratios.Length);
        foreach (var (name, value) in counts)
            context.Replies.Field(name, value);
        foreach (var (name, value) in ratios)
        {
            context.Replies.Bulk(name);
            context.Replies.Double(value);
        }
    }

    private static void Doctor(CommandContext context, RequestArguments arguments)
    {
        var status = context.View.Status;
        var state = context.View.State;
        var (used, max) = (state.RequiredBytes, state.IsTiered ? ClusterConfig.MemoryLimitOf(context.View).Max : status.Memory.Max);
        context.Replies.Verbatim(
            state.IsTiered && state.MemoryBytes >= state.MemoryLimits?.Servers.DataMax * 0.9
                ? "The data uses at least 90% of max-data. At the limit, max-memory-policy applies."
            : max == 0 ? "No memory limit is set. Set max-memory, or the data can grow until it fills the heap of a server."
            : used < max * 0.9 ? "No problems found: the data uses less than 90% of max-memory."
            : status.EvictionPolicy == Core.Replication.EvictionPolicy.NoEviction
                ? "The data uses at least 90% of max-memory. At the limit, commands that need memory are rejected."
            : "The data uses at least 90% of max-memory. At the limit, keys are evicted according to max-memory-policy.");
    }
}
