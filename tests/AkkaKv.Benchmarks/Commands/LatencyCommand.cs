using System.Globalization;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Measures latency at half of the peak throughput, and reports every stall.</summary>
internal static class LatencyCommand
{
    public const string Help = """
        latency [--seconds 600] [--warmup 15] [--puts PERCENT] [--connections 64] [--rate N] [--settings LINE ...] [--no-kill]
                [--port 21000]
          Finds the peak throughput of three servers, then runs an open loop at half that rate against two of them. Reports every stall
          over 50 ms together with nearby snapshots, new log segments and slow fsyncs of a probe file. The third server is killed at 40%
          of the run and restarted at 50%; stalls around these events are counted separately.
          --rate sets a fixed rate in operations per second, which is necessary to compare builds.
          --settings adds lines to the server configuration, for example "snapshot-after = 8MiB" for frequent snapshots.
        """;

    /// <summary>
    /// The limit of in-flight requests per connection, which responsive servers never reach. With a limit of one, a brief slowdown queues
    /// requests in the load generator, and the result measures the number of connections instead of the servers.
    /// </summary>
    public const int DepthMax = 64;

    private static readonly TimeSpan FaultWindow = TimeSpan.FromSeconds(1);

    /// <summary>Events within this time of a stall are listed as possible causes.</summary>
    private static readonly TimeSpan EventWindow = TimeSpan.FromSeconds(1);

    private static readonly double[] Percentiles = [50, 99, 99.9, 100];

    private enum Phase
    {
        Steady,
        Kill,
        CatchUp,
    }

    private static readonly (Phase Phase, string Name)[] Phases =
    [
        (Phase.Steady, "Steady state"),
        (Phase.Kill, $"Within {FaultWindow.TotalSeconds:N0} s of killing a follower"),
        (Phase.CatchUp, "During its restart and catch-up"),
    ];

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var (seconds, port, injectFault) = (flags.Count("--seconds", 600), flags.Number("--port", 21_000), !flags.Has("--no-kill"));
        var options = new LoadOptions
        {
            Servers = [],
            Connections = flags.Number("--connections", 64),
            PutPercent = flags.Number("--puts", 50),
            WarmUp = flags.Seconds("--warmup", 15),
            Duration = TimeSpan.FromSeconds(5),
            Progress = Console.Error,
        };
        var rate = flags.Number("--rate", 0);
        var settings = string.Join("\n  ", flags.Texts("--settings"));
        flags.RejectUnknown();

        await using var cluster = await LocalCluster.StartAsync(port, settings).ConfigureAwait(false);
        var victim = await cluster.FindFollowerAsync().ConfigureAwait(false);
        options = options with { Servers = cluster.Servers.RemoveAt(victim) };
        var data = new Dataset(Workload.Keys, Workload.SmallValueBytes);
        await LoadCommand.FillAsync(options, data, () => cluster.Wire(data)).ConfigureAwait(false);
        var peak = await LoadRun.RunAsync(options, data, () => cluster.Wire(data)).ConfigureAwait(false);
        options = options with
        {
            Depth = DepthMax,
            Rate = rate > 0 ? rate : Math.Max(1, (int)(peak.PerSecond / 2)),
            WarmUp = TimeSpan.FromSeconds(2),
            Duration = TimeSpan.FromSeconds(seconds),
        };
        await Console.Error.WriteLineAsync(string.Create(
            CultureInfo.InvariantCulture, $"Peak: {peak.PerSecond:N0} ops/s. Running at {options.Rate:N0} ops/s for {seconds} s."))
            .ConfigureAwait(false);

        var before = await MetricsAsync(cluster).ConfigureAwait(false);
        await using var monitor = new ClusterMonitor(cluster);
        using var probe = new DiskProbe(cluster.Root, took =>
        {
            if (took > options.StallThreshold / 2)
                monitor.Record($"the disk probe finished an fsync that took {(int)took.TotalMilliseconds} ms");
        });
        var fault = injectFault ? KillAndRestartAsync(cluster, victim, options, monitor) : Task.FromResult(Fault.None);
        var result = await LoadRun.RunAsync(options, data, () => cluster.Wire(data)).ConfigureAwait(false);
        var summary = Summary(result, peak, monitor, await fault.ConfigureAwait(false));
        var servers = ServerTable(before, await MetricsAsync(cluster).ConfigureAwait(false), victim, injectFault);
        output.Show("latency", summary);
        Console.WriteLine($"{Timeline(result, monitor)}\n{servers}");
        Console.WriteLine(result.ToJson("latency"));
        return result.Problems.Count == 0 ? 0 : 1;
    }

    private static async Task<Fault> KillAndRestartAsync(LocalCluster cluster, int victim, LoadOptions options, ClusterMonitor monitor)
    {
        await Task.Delay(options.WarmUp + (0.4 * options.Duration)).ConfigureAwait(false);
        var killed = monitor.Record($"server {victim + 1} killed");
        cluster.Kill(victim);
        await Task.Delay(0.1 * options.Duration).ConfigureAwait(false);
        var started = monitor.Record($"server {victim + 1} restarted");
        await cluster.StartAndCatchUpAsync(victim).ConfigureAwait(false);
        return new Fault(killed, started, monitor.Record($"server {victim + 1} caught up"));
    }

    private static string Summary(LoadResult result, LoadResult peak, ClusterMonitor monitor, Fault fault)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        var (rate, options) = (result.Options.Rate, result.Options);
        text.WriteLine(
            $"{rate:N0} ops/s for {options.Duration.TotalSeconds:N0} s (peak {peak.PerSecond:N0}; {options.PutPercent}% PUT, "
            + $"{options.Connections} connections to two servers), during which the servers wrote {monitor.Snapshots} snapshots.\n");
        text.WriteLine("| Latency (ms) | p50 | p99 | p99.9 | Max |\n|---|--:|--:|--:|--:|");
        foreach (var (name, histogram) in new[] { ("PUT", result.Puts), ("GET", result.Gets) })
        {
            var cells = Percentiles.Select(each => FormattableString.Invariant($"{LoadResult.Milliseconds(histogram, each):F2}"));
            text.WriteLine($"| {name} | {string.Join(" | ", cells)} |");
        }

        text.WriteLine();
        foreach (var (problem, count) in result.Problems)
            text.WriteLine($"**{count:N0} errors:** {problem}\n");

        var groups = result.Stalls.ToLookup(fault.PhaseOf);
        text.WriteLine($"| Stalls over {options.StallThreshold.TotalMilliseconds:N0} ms | Count | Requests delayed | Max (ms) |");
        text.WriteLine("|---|--:|--:|--:|");
        foreach (var (phase, name) in Phases)
        {
            if (phase != Phase.Steady && fault == Fault.None)
                continue;
            var stalls = groups[phase].ToList();
            var slowest = stalls.Select(stall => stall.Slowest.TotalMilliseconds).DefaultIfEmpty().Max();
            text.WriteLine($"| {name} | {stalls.Count} | {stalls.Sum(stall => stall.Requests):N0} | {slowest:F0} |");
        }

        return text.ToString();
    }

    private static string Timeline(LoadResult result, ClusterMonitor monitor)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        var lines = result.Stalls
            .Select(stall => (At: stall.From, Text: Describe(stall)))
            .Concat(monitor.Events.Where(each =>
                result.Stalls.Any(stall => each.At >= stall.From - EventWindow && each.At <= stall.To + EventWindow)));
        foreach (var (at, line) in lines.OrderBy(line => line.At))
            text.WriteLine($"- {at.TotalSeconds:F3} s: {line}");
        return text.ToString();
    }

    private static string Describe(LoadStall stall) => string.Create(
        CultureInfo.InvariantCulture,
        $"**stall** until {stall.To.TotalSeconds:F3} s: {stall.Requests:N0} requests, max {stall.Slowest.TotalMilliseconds:F0} ms");

    private static string ServerTable(Dictionary<string, double>[] before, Dictionary<string, double>[] after, int victim, bool injectFault)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        text.WriteLine("| Server | GC pauses (ms) | Slow fsyncs | CPU (s) |\n|---|--:|--:|--:|");
        for (var i = 0; i < after.Length; i++)
        {
            // The counters of a restarted server begin at zero.
            var wasKilled = injectFault && i == victim;
            double Delta(string name) => after[i].GetValueOrDefault(name) - (wasKilled ? 0 : before[i].GetValueOrDefault(name));
            text.WriteLine(
                $"| {i + 1}{(wasKilled ? " (since restart)" : "")} | {1000 * Delta("dotnet_gc_pause_seconds_total"):F0} "
                + $"| {Delta("akkakv_log_slow_syncs_total"):F0} | {Delta("process_cpu_seconds_total"):F1} |");
        }

        return text.ToString();
    }

    private static Task<Dictionary<string, double>[]> MetricsAsync(LocalCluster cluster) =>
        Task.WhenAll(Enumerable.Range(0, cluster.Servers.Length).Select(cluster.MetricsAsync));

    /// <summary>The times at which the third server was killed, was restarted and had caught up.</summary>
    private sealed record Fault(TimeSpan Killed, TimeSpan Started, TimeSpan CaughtUp)
    {
        public static readonly Fault None = new(TimeSpan.MaxValue, TimeSpan.MaxValue, TimeSpan.MaxValue);

        public Phase PhaseOf(LoadStall stall) => this == None ? Phase.Steady
            : stall.To >= Killed && stall.From <= Killed + FaultWindow ? Phase.Kill
            : stall.To >= Started && stall.From <= CaughtUp + FaultWindow ? Phase.CatchUp
            : Phase.Steady;
    }
}
