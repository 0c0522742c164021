using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Churn;

/// <summary>Renders the results of one workload, with a column for each store. A cell is the median of the store's runs.</summary>
internal sealed class ChurnReport(ChurnWorkload workload, int keys, IEnumerable<ChurnResult> results)
{
    public const string ThisBuildName = "AkkaKv";
    public const string OtherBuildName = "Other build";

    private static readonly Row Peak = new("Peak resident memory (MB)", static run => run.PeakBytes / 1e6);
    private static readonly Row Fork = new("Added by a forked child (MB)", static run => run.ForkBytes / 1e6);
    private static readonly Row Cpu = new("CPU per write (µs)", static run => run.MicrosecondsPerWrite);
    private static readonly Row Replication =
        new("Of which replication thread (µs)", static run => run.ReplicationMicrosecondsPerWrite, IsDetail: true);

    private static readonly Row ForkCpu = new("Added by forked children (µs)", static run => run.ForkMicrosecondsPerWrite);
    private static readonly Row Restart = new("Restart after `kill -9` (s)", static run => run.RestartSeconds);
    private static readonly Row KeysHeld = new("Keys held", static run => run.KeysHeld);

    private static readonly Row[] Rows =
    [
        KeysHeld,
        new("Idle resident memory (MB)", static run => run.IdleBytes / 1e6, IsDetail: true),
        Peak,
        new("Peak above idle (MB)", static run => (run.PeakBytes - run.IdleBytes) / 1e6),
        Fork,
        new("`used_memory` (MB)", static run => run.UsedMemoryBytes / 1e6),
        new("Keys loaded per second", static run => run.LoadPerSecond, IsDetail: true),
        new("Overwrites per second", static run => run.WritesPerSecond),
        Cpu,
        Replication,
        ForkCpu,
        new("Garbage collection (% of CPU)", static run => run.CollectorPercent, IsDetail: true),
        new("Bytes written to disk per byte", static run => run.WriteAmplification),
        new("Space on disk (MB)", static run => run.DiskBytes / 1e6),
        new("Longest GET of another client (ms)", static run => run.LongestGetMs, IsDetail: true),
        new("Longest SET of another client (ms)", static run => run.LongestSetMs),
        Restart,
        new("Peak memory in the restart (MB)", static run => run.RestartPeakBytes / 1e6, IsDetail: true),
        new("Garbage collection in the restart (% of CPU)", static run => run.RestartCollectorPercent, IsDetail: true),
    ];

    private readonly ILookup<string, ChurnResult> _runs = results.ToLookup(static result => result.Store);

    /// <summary>The replication thread's CPU time per write, relative to the other build; null unless both were measured.</summary>
    public double? ReplicationRatio => Ratio(Replication, OtherBuildName);

    /// <summary>Renders the README's table, which compares every workload with Redis.</summary>
    public static string Headline(IEnumerable<ChurnReport> reports) => Table.Render(
        [$"One server: {ThisBuildName} / {Peer.Redis.Name}", Peak.Label, Cpu.Label, Restart.Label],
        reports.Select(static report => report.HeadlineRow()));

    /// <summary>Renders every figure, and its ratio to Redis and to the other build where those were measured.</summary>
    public string Details() => Render(
        Rows, [.. new[] { Peer.Redis.Name, OtherBuildName }.Where(store => _runs.Contains(store) && _runs.Contains(ThisBuildName))]);

    /// <summary>Renders the table of the performance page.</summary>
    public string Summary() => Render(Array.FindAll(Rows, row => !row.IsDetail && (workload.Evicts || row != KeysHeld)), []);

    private string[] HeadlineRow()
    {
        return [workload.Title, Cell(Peak, Fork), Cell(Cpu, ForkCpu), Cell(Restart, null)];

        string Cell(Row row, Row? child) => $"{Table.Number(Median(row, ThisBuildName))} / {Table.Number(Median(row, Peer.Redis.Name))}"
            + (child is null ? "" : $" (+{Table.Number(Median(child, Peer.Redis.Name))})");
    }

    private string Render(Row[] rows, string[] baselines)
    {
        var title = FormattableString.Invariant($"{workload.Title}, {keys:N0} keys");
        var stores = _runs.Select(static runs => runs.Key).ToList();
        return Table.Render(
            [title, .. stores, .. baselines.Select(static baseline => $"{ThisBuildName} / {baseline}")],
            rows.Where(row => stores.Exists(store => Median(row, store) is not null)).Select(row => stores
                .Select(store => Median(row, store))
                .Concat(baselines.Select(baseline => Ratio(row, baseline)))
                .Select(Table.Number)
                .Prepend(row.Label)));
    }

    private double? Ratio(Row row, string baseline) =>
        Median(row, baseline) is > 0 and var other ? Median(row, ThisBuildName) / other : null;

    private double? Median(Row row, string store) => Table.Median(_runs[store].Select(row.Value).OfType<double>());

    /// <param name="IsDetail">Whether the performance page leaves the figure to the raw results.</param>
    private sealed record Row(string Label, Func<ChurnResult, double?> Value, bool IsDetail = false);
}
