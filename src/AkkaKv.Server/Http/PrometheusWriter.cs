using System.Diagnostics;
using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Gateway.Health;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Http;

/// <summary>Writes a server's metrics in the Prometheus text exposition format 0.0.4.</summary>
/// <remarks>
/// No library does this, because OpenTelemetry's Prometheus exporter has no stable release, and prometheus-net spells the smallest bucket
/// bounds differently, which would change the <c>le</c> labels of existing series.
/// </remarks>
internal static class PrometheusWriter
{
    public static string Write(KeyValueStore store)
    {
        var (text, statistics) = (new StringBuilder(), store.ReadStatistics());
        foreach (var metric in Figure.For(store.Options))
            WriteMetric(text, metric.PrometheusName, metric.IsCounter, metric.Help, metric.Read(statistics));
        WriteMetric(text, "akkakv_server_id", false, "This server's id, as in the label peer.", store.Options.ServerId);
        foreach (var metric in LabelledMetric.All)
            WriteLabelled(text, metric, metric.Read(store, statistics));
        WriteHistograms(
            text, "akkakv_command_seconds", "Latency of commands that read or write data.", "kind",
            ("read", statistics.Gateway.Times(ofWrites: false)), ("write", statistics.Gateway.Times(ofWrites: true)));
        WriteHistograms(
            text, "akkakv_write_seconds",
            "Write latency by stage, for each log entry: queue and replicate (on the leader), "
            + "sync and apply (on every server).",
            "part", ("queue", store.WriteTimes.Queue), ("replicate", store.WriteTimes.Replicate),
            ("sync", statistics.Disk.Times ?? new Histogram()), ("apply", store.WriteTimes.Apply));
        if (store.Options.Tiering)
        {
            WriteHistograms(
                text, "akkakv_tiering_read_seconds", "With tiering: latency of the disk reads of cold values.",
                "part", ("disk", statistics.Tiering.ReadTimes));
        }

        using var process = Process.GetCurrentProcess();
        WriteMetric(text, "process_cpu_seconds_total", true, "User and system CPU time.", process.TotalProcessorTime.TotalSeconds);
        WriteMetric(text, "process_resident_memory_bytes", false, "Resident memory.", process.WorkingSet64);
        WriteMetric(
            text, "process_start_time_seconds", false, "Process start time in Unix seconds.",
            new DateTimeOffset(process.StartTime).ToUnixTimeMilliseconds() / 1000.0);
        WriteMetric(
            text, "dotnet_gc_pause_seconds_total", true, "Total garbage collection pause time.",
            GC.GetTotalPauseDuration().TotalSeconds);
        WriteMetric(text, "dotnet_gc_allocated_bytes_total", true, "Bytes allocated.", GC.GetTotalAllocatedBytes());
        WriteMetric(text, "dotnet_gc_collections_total", true, "Garbage collections.", GC.CollectionCount(0));
        WriteMetric(text, "dotnet_gc_full_collections_total", true, "Full (gen2) garbage collections.", GC.CollectionCount(2));
        return text.ToString();
    }

    /// <summary>Label values are numbers and identifiers, which need no escaping.</summary>
    private static void WriteLabelled(StringBuilder text, LabelledMetric metric, IEnumerable<PeerSample> samples)
    {
        var name = metric.PrometheusName;
        text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {metric.Help}\n# TYPE {name} gauge\n");
        foreach (var (value, labels) in samples)
        {
            var pairs = labels.Select(static label => string.Create(CultureInfo.InvariantCulture, $"{label.Key}=\"{label.Value}\""));
            text.Append(CultureInfo.InvariantCulture, $"{name}{{{string.Join(',', pairs)}}} {value:R}\n");
        }
    }

    /// <summary>
    /// Writes one histogram family. Buckets double from 16 microseconds to 17 seconds, and sums are accurate to within 1/16.
    /// </summary>
    private static void WriteHistograms(
        StringBuilder text, string name, string help, string label, params ReadOnlySpan<(string, Histogram)> parts)
    {
        text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n# TYPE {name} histogram\n");
        foreach (var (part, histogram) in parts)
        {
            var buckets = histogram.Buckets.ToList();
            var total = buckets.Sum(static bucket => bucket.Count);
            for (var bound = 1L << 14; bound <= 1L << 34; bound <<= 1)
            {
                var count = buckets.Where(bucket => bucket.Nanoseconds <= bound).Sum(static bucket => bucket.Count);
                text.Append(CultureInfo.InvariantCulture, $"{name}_bucket{{{label}=\"{part}\",le=\"{bound / 1e9:R}\"}} {count}\n");
            }

            var sum = buckets.Sum(static bucket => bucket.Nanoseconds * (15.0 / 16) * bucket.Count) / 1e9;
            text.Append(CultureInfo.InvariantCulture, $"{name}_bucket{{{label}=\"{part}\",le=\"+Inf\"}} {total}\n");
            text.Append(CultureInfo.InvariantCulture, $"{name}_sum{{{label}=\"{part}\"}} {sum:R}\n");
            text.Append(CultureInfo.InvariantCulture, $"{name}_count{{{label}=\"{part}\"}} {total}\n");
        }
    }

    private static void WriteMetric(StringBuilder text, string name, bool isCounter, string help, double value) => text.Append(
        CultureInfo.InvariantCulture, $"# HELP {name} {help}\n# TYPE {name} {(isCounter ? "counter" : "gauge")}\n{name} {value:R}\n");
}
