using System.Globalization;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;
using HdrHistogram;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Measures latency at half of the peak throughput, and reports every stall.</summary>
internal static class LatencyCommand
{
    public const string Help = """
        latency [--seconds 600] [--warmup 15] [--puts PERCENT] [--connections 64] [--rate N] [--settings LINE ...] [--no-kill]
                [--peers] [--port 21000]
          Finds the peak throughput of three servers, then runs an open loop at half that rate against two of them. Reports every stall
          over 50 ms together with nearby snapshots, new log segments and slow fsyncs of a probe file. In a second run of half the
          length, the third server is killed at 40% and restarted at 50%.
          --peers then measures Redis and etcd, if they are on the PATH, each at half of its own peak, and without a kill.
          --rate sets a fixed rate in operations per second, which is necessary to compare builds.
          --settings adds lines to the server configuration, for example "snapshot-after = 8MiB" for frequent snapshots.
        """;

    /// <summary>
    /// The limit of in-flight requests per connection, which responsive servers never reach. With a limit of one, a brief slowdown queues
    /// requests in the load generator, and the result measures the number of connections instead of the servers.
    /// </summary>
    public const int DepthMax = 64;

    /// <summary>A store that cannot pipeline gets this many times the connections instead.</summary>
    private const int ConnectionsForDepth = 8;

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
        var peers = flags.Has("--peers") ? Peer.FindReplicated(port + 200).ToList() : [];
        flags.RejectUnknown();

        Run? killed = null;
        List<Run> runs = [];
        await using (var cluster = await LocalCluster.StartAsync(port, settings).ConfigureAwait(false))
        {
            var victim = await cluster.FindFollowerAsync().ConfigureAwait(false);
            var store = await PrepareAsync(cluster, options with { Servers = cluster.Servers.RemoveAt(victim) }, rate, seconds);
            runs.Add(await MeasureClusterAsync(cluster, store, victim: null).ConfigureAwait(false));
            var shorter = store with { OpenLoop = store.OpenLoop with { Duration = store.OpenLoop.Duration / 2 } };
            if (injectFault)
                killed = await MeasureClusterAsync(cluster, shorter, victim).ConfigureAwait(false);
        }

        foreach (var start in peers)
        {
            await using var peer = await start().ConfigureAwait(false);
            var store = await PrepareAsync(peer, options with { Servers = peer.Servers }, rate, seconds).ConfigureAwait(false);
            runs.Add(new Run(store, await store.RunAsync().ConfigureAwait(false), Fault.None));
        }

        output.Show("latency", Summary(runs) + (killed is null ? "" : FaultSummary(killed)));
        return runs.Append(killed).Any(static run => run?.Result.Problems.Count > 0) ? 1 : 0;
    }

    /// <param name="victim">The server to kill and restart; null for none.</param>
    private static async Task<Run> MeasureClusterAsync(LocalCluster cluster, FilledStore store, int? victim)
    {
        var before = await MetricsAsync(cluster).ConfigureAwait(false);
        await using var monitor = new ClusterMonitor(cluster);
        using var probe = new DiskProbe(cluster.Root, took =>
        {
            if (took > store.OpenLoop.StallThreshold / 2)
                monitor.Record($"the disk probe finished an fsync that took {(int)took.TotalMilliseconds} ms");
        });
        var fault = victim is { } server ? KillAndRestartAsync(cluster, server, store.OpenLoop, monitor) : Task.FromResult(Fault.None);
        var result = await store.RunAsync().ConfigureAwait(false);
        var run = new Run(store, result, await fault.ConfigureAwait(false)) { Snapshots = monitor.Snapshots };
        var servers = ServerTable(before, await MetricsAsync(cluster).ConfigureAwait(false), victim);
        Console.WriteLine($"{Timeline(result, monitor)}\n{servers}");
        Console.WriteLine(result.ToJson("latency"));
        return run;
    }

    /// <summary>Fills a store, and finds its peak rate.</summary>
    private static async Task<FilledStore> PrepareAsync(Target target, LoadOptions options, int rate, int seconds)
    {
        var data = new Dataset(Workload.Keys, Workload.SmallValueBytes);
        await LoadCommand.FillAsync(options, data, () => target.BulkWire(data, commands: null)!, target.CanPipeline).ConfigureAwait(false);
        await target.DrainAsync().ConfigureAwait(false);
        var peak = (await LoadRun.RunAsync(options, data, () => target.Wire(data)).ConfigureAwait(false)).PerSecond;
        var openLoop = options with
        {
            Depth = target.CanPipeline ? DepthMax : 1,
            Connections = options.Connections * (target.CanPipeline ? 1 : ConnectionsForDepth),
            Rate = rate > 0 ? rate : Math.Max(1, (int)(peak / 2)),
            WarmUp = TimeSpan.FromSeconds(2),
            Duration = TimeSpan.FromSeconds(seconds),
        };
        await Console.Error.WriteLineAsync(string.Create(
            CultureInfo.InvariantCulture, $"{target.Name}: peak {peak:N0} ops/s. Running at {openLoop.Rate:N0} ops/s for {seconds} s."))
            .ConfigureAwait(false);
        return new FilledStore(target, data, peak, openLoop);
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

    /// <param name="runs">The run of AkkaKv, and then those of the other stores.</param>
    private static string Summary(List<Run> runs)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        var (own, options) = (runs[0], runs[0].Result.Options);
        text.WriteLine(
            $"{options.Duration.TotalSeconds:N0} s with {options.PutPercent}% PUT and {options.Connections} connections, during which "
            + $"AkkaKv's servers wrote {own.Snapshots} snapshots.\n");
        List<(string Label, Func<Run, double> Value)> rows =
        [
            ("Peak (ops/s)", static run => run.Store.Peak),
            ("Measured at (ops/s)", static run => run.Result.Options.Rate),
            .. Percentiles.Select(static each => Latency("PUT", each, static result => result.Puts)),
            .. Percentiles.Select(static each => Latency("GET", each, static result => result.Gets)),
        ];
        var stallsLabel = $"Stalls over {options.StallThreshold.TotalMilliseconds:N0} ms";
        text.WriteLine(Table.Render(
            ["", .. runs.Select(static run => run.Store.Target.Name)],
            rows.Select(row => runs.Select(run => Table.Number(row.Value(run))).Prepend(row.Label))
                .Append(runs.Select(static run => $"{run.Result.Stalls.Count}").Prepend(stallsLabel))).TrimEnd());
        runs.ForEach(run => WriteProblems(text, run));
        return text.ToString();
    }

    private static void WriteProblems(StringWriter text, Run run)
    {
        foreach (var (problem, count) in run.Result.Problems)
            text.WriteLine($"\n**{run.Store.Target.Name}, {count:N0} errors:** {problem}");
    }

    private static string FaultSummary(Run run)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        WriteProblems(text, run);
        text.WriteLine("\n| Stalls of AkkaKv in the run with a kill | Count | Requests delayed | Max (ms) |\n|---|--:|--:|--:|");
        foreach (var (phase, name) in Phases)
        {
            var stalls = run.StallsIn(phase);
            var slowest = stalls.Select(stall => stall.Slowest.TotalMilliseconds).DefaultIfEmpty().Max();
            text.WriteLine($"| {name} | {stalls.Count} | {stalls.Sum(stall => stall.Requests):N0} | {slowest:F0} |");
        }

        return text.ToString();
    }

    private static (string, Func<Run, double>) Latency(string command, double percentile, Func<LoadResult, LongHistogram> histogram) => (
        percentile < 100 ? FormattableString.Invariant($"{command} p{percentile} (ms)") : $"{command} max (ms)",
        run => LoadResult.Milliseconds(histogram(run.Result), percentile));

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

    private static string ServerTable(Dictionary<string, double>[] before, Dictionary<string, double>[] after, int? victim)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        text.WriteLine("| Server | GC pauses (ms) | Slow fsyncs | CPU (s) |\n|---|--:|--:|--:|");
        for (var i = 0; i < after.Length; i++)
        {
            // The counters of a restarted server begin at zero.
            var wasKilled = i == victim;
            double Delta(string name) => after[i].GetValueOrDefault(name) - (wasKilled ? 0 : before[i].GetValueOrDefault(name));
            text.WriteLine(
                $"| {i + 1}{(wasKilled ? " (since restart)" : "")} | {1000 * Delta("dotnet_gc_pause_seconds_total"):F0} "
                + $"| {Delta("akkakv_log_slow_syncs_total"):F0} | {Delta("process_cpu_seconds_total"):F1} |");
        }

        return text.ToString();
    }

    private static Task<Dictionary<string, double>[]> MetricsAsync(LocalCluster cluster) =>
        Task.WhenAll(Enumerable.Range(0, cluster.Servers.Length).Select(cluster.MetricsAsync));

    private sealed record FilledStore(Target Target, Dataset Data, double Peak, LoadOptions OpenLoop)
    {
        public Task<LoadResult> RunAsync() => LoadRun.RunAsync(OpenLoop, Data, () => Target.Wire(Data));
    }

    private sealed record Run(FilledStore Store, LoadResult Result, Fault Fault)
    {
        public int Snapshots { get; init; }

        public List<LoadStall> StallsIn(Phase phase) => [.. Result.Stalls.Where(stall => Fault.PhaseOf(stall) == phase)];
    }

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
