using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Memory;

namespace AkkaKv.Gateway.Commands;

/// <summary>
/// The memory section of INFO, with Redis's field names. <c>used_memory</c> covers the data and the cached results of requests; it is the
/// same on all servers, and is what <c>maxmemory</c> limits. The allocator fields and <c>used_memory_rss</c> cover the whole process.
/// </summary>
internal static class MemoryFields
{
    public static IEnumerable<(string Name, string Value)> Of(GatewayContext gateway)
    {
        var status = gateway.View.Status;
        var (used, inHeap) = (gateway.View.State.RequiredBytes, gateway.View.State.ResidentBytes);
        var peak = Math.Max(used, status.MemoryPeak);
        var limit = ClusterConfig.MemoryLimitOf(gateway.View);
        var resident = Environment.WorkingSet;
        var allocated = GC.GetTotalMemory(forceFullCollection: false);
        var heap = GC.GetGCMemoryInfo();
        var committed = heap.TotalCommittedBytes;
        var scripts = gateway.View.State.ScriptsKept;
        return
        [
            .. WithHumanForm("used_memory", used),
            .. WithHumanForm("used_memory_rss", resident),
            .. WithHumanForm("used_memory_peak", peak),
            ("used_memory_peak_perc", Percent(used, peak)),
            ("used_memory_overhead", "0"),
            ("used_memory_startup", "0"),
            ("used_memory_dataset", Number(used)),
            ("used_memory_dataset_perc", Percent(used, used)),
            ("used_memory_scripts", Number(scripts.MemoryBytes)),
            ("number_of_cached_scripts", Number(scripts.Scripts)),
            ("number_of_functions", Number(scripts.Functions)),
            ("number_of_libraries", Number(scripts.Libraries)),
            ("allocator_allocated", Number(allocated)),
            ("allocator_active", Number(committed)),
            ("allocator_resident", Number(resident)),
            ("allocator_frag_ratio", Ratio(committed, allocated)),
            ("allocator_frag_bytes", Number(committed - allocated)),
            ("allocator_rss_ratio", Ratio(resident, committed)),
            ("allocator_rss_bytes", Number(resident - committed)),
            .. WithHumanForm("total_system_memory", heap.TotalAvailableMemoryBytes),
            .. WithHumanForm("maxmemory", limit.Max),
            ("maxmemory_policy", limit.Policy.Name()),
            ("mem_fragmentation_ratio", Ratio(resident, inHeap)),
            ("mem_fragmentation_bytes", Number(resident - inHeap)),
            ("mem_clients_normal", Number(gateway.ClientMemory.Bytes)),
            ("mem_clients_sockets", Number(gateway.ClientMemory.Sockets.Bytes)),
            ("mem_clients_sockets_allowance", Number(gateway.ClientMemory.Sockets.Allowance)),
            ("mem_allocator", "dotnet"),
            ("active_defrag_running", "0"),
            ("lazyfree_pending_objects", "0"),
            ("heap_limit", Number(gateway.Settings.Heap.HeapBytes)),
            .. HeapUsage.Of(gateway).SelectMany(static share => new[]
            {
                ($"heap_{share.Name}_limit", Number(share.LimitBytes)), ($"heap_{share.Name}_used", Number(share.UsedBytes)),
            }),
            ("clients_waiting_for_memory", Number(gateway.ClientMemory.Reservations.Count)),
            .. gateway.View.State.Residency is not null && gateway.View.ReadStorage().Tiering is { } tiering ? Of(gateway, tiering) : [],
        ];
    }

    private static (string Name, string Value)[] Of(GatewayContext gateway, TieringStatus tiering)
    {
        var (found, misses) = (Math.Max(1, gateway.Statistics.Hits), Math.Max(0, tiering.Misses - gateway.Statistics.TieringMissesAtReset));
        return
        [
            ("tiering_active", tiering.IsActive ? "1" : "0"),
            ("tiering_data_bytes", Number(gateway.View.State.MemoryBytes)),
            ("tiering_max_data", Number(tiering.DataBytesMax)),
            ("tiering_resident_bytes", Number(tiering.ResidentBytes)),
            ("tiering_cold_values", Number(tiering.ColdValues)),
            ("tiering_damaged_values", Number(tiering.DamagedValues)),
            ("tiering_misses", Number(misses)),
            ("tiering_hit_rate", Percent(Math.Max(0, found - misses), found)),
            ("tiering_rewrites", Number(tiering.Rewrites)),
            ("tiering_rewritten_bytes", Number(tiering.RewrittenBytes)),
            ("tiering_disk_reads", Number(tiering.ReadTimes.Total)),
            ("tiering_read_p50_usec", Number(tiering.ReadTimes.Percentile(50) / 1000)),
            ("tiering_read_p99_usec", Number(tiering.ReadTimes.Percentile(99) / 1000)),
        ];
    }

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Ratio(long bytes, long of) => ((double)bytes / Math.Max(1, of)).ToString("0.00", CultureInfo.InvariantCulture);

    private static string Percent(long bytes, long of) =>
        (100.0 * bytes / Math.Max(1, of)).ToString("0.00'%'", CultureInfo.InvariantCulture);

    private static (string Name, string Value)[] WithHumanForm(string name, long bytes) =>
        [(name, Number(bytes)), (name + "_human", Human(bytes))];

    private static string Human(long bytes)
    {
        if (bytes < 1024)
            return string.Create(CultureInfo.InvariantCulture, $"{bytes}B");
        var size = bytes / 1024.0;
        var unit = 0;
        while (size >= 1024)
        {
            size /= 1024;
            unit++;
        }

        return string.Create(CultureInfo.InvariantCulture, $"{size:0.00}{"KMGTPE"[unit]}");
    }
}
