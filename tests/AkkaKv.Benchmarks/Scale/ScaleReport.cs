using System.Globalization;
using AkkaKv.Benchmarks.Reports;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>Renders sweep results: charts and a collection summary for documents, and full tables for the console.</summary>
/// <param name="results">The results of all sweeps.</param>
/// <param name="directory">The directory for the charts. With null, no charts are drawn and documents get the tables.</param>
internal sealed class ScaleReport(IReadOnlyList<ScaleResult> results, string? directory)
{
    public void Publish(Sweep sweep, Documents documents)
    {
        var points = PointsOf(sweep);
        var table = ScaleResult.Table(sweep.XLabel, points);
        Console.WriteLine($"\n**{sweep.Name}**\n\n{table}");
        documents.Update("scale-machine", _ => string.Join("\n\n", results.Select(result => result.Hardware).Distinct()));
        if (sweep is CollectionsSweep)
        {
            documents.Update("scale-collections", _ => CollectionSummary());
            documents.TryUpdate($"scale-{sweep.Name}", _ => table);
            return;
        }

        if (directory is null)
        {
            documents.Update($"scale-{sweep.Name}", _ => table);
            return;
        }

        foreach (var chart in sweep.Charts)
            File.WriteAllText(PathOf(chart), Draw(sweep, chart, points).ToSvg());
        documents.Update($"scale-{sweep.Name}", documentDirectory =>
        {
            var images = sweep.Charts.Select(chart =>
                $"![{chart.Title}]({Path.GetRelativePath(documentDirectory, PathOf(chart)).Replace('\\', '/')})");
            return string.Join('\n', images) + ErrorNote(points);
        });
    }

    private List<ScaleResult> PointsOf(Sweep sweep) => [.. results.Where(result => result.Sweep == sweep.Name).OrderBy(result => result.X)];

    private string PathOf(ChartSpec chart) => Path.GetFullPath(Path.Combine(directory!, $"{chart.Name}.svg"));

    /// <summary>Renders one row per collection type: memory at each size, and the maximum latencies at the largest size.</summary>
    private string CollectionSummary()
    {
        var all = CollectionsSweep.All.SelectMany(PointsOf).ToList();
        var sizes = all.Select(result => result.X).Distinct().Order().ToList();
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        var sizeHeaders = sizes.Select(size => FormattableString.Invariant($"Bytes per element at {size:N0}"));
        text.WriteLine($"| Type | {string.Join(" | ", sizeHeaders)} | {CollectionsSweep.SnapshotMaxLatency} "
            + $"| {CollectionsSweep.RebuildMaxLatency} |\n|---|{string.Concat(sizes.Select(_ => "--:|"))}--:|--:|");
        foreach (var type in all.GroupBy(result => result.Sweep))
        {
            var memory = sizes.Select(size => type.FirstOrDefault(result => result.X == size) is { } result ? MemoryCell(result) : "");
            text.WriteLine($"| {type.Key} | {string.Join(" | ", memory)} | {Cell(type.Last(), CollectionsSweep.SnapshotMaxLatency)} "
                + $"| {Cell(type.Last(), CollectionsSweep.RebuildMaxLatency)} |");
        }

        var redis = string.Join(" and ", all.Select(result => result.RedisVersion).OfType<string>().Distinct());
        text.Write($"\nVersion {Versions(all)}{(redis.Length > 0 ? $"; Redis {redis} in parentheses" : "")}.{ErrorNote(all)}");
        return text.ToString();
    }

    private static string MemoryCell(ScaleResult result) => Cell(result, CollectionsSweep.BytesPerElement)
        + (Cell(result, CollectionsSweep.RedisBytesPerElement) is { Length: > 0 } redis ? $" ({redis})" : "");

    private static string Cell(ScaleResult result, string column) =>
        result.Values.TryGetValue(column, out var value) ? value.ToString("N0", CultureInfo.InvariantCulture) : "";

    private static string ErrorNote(List<ScaleResult> points) => points.Sum(point => point.Problems.Values.Sum()) is > 0 and var errors
        ? FormattableString.Invariant($"\n\n**{errors:N0} replies were wrong or missing.**")
        : "";

    private static string Versions(List<ScaleResult> points) => string.Join(" and ", points.Select(point => point.Version).Distinct());

    private static Chart Draw(Sweep sweep, ChartSpec chart, List<ScaleResult> points)
    {
        // A run with --sizes may lack the baseline point. The chart then shows absolute values.
        var baseline = points.Find(point => point.X == chart.BaselineX);
        var curves = chart.Columns.Where(column => points.Exists(point => point.Values.ContainsKey(column))).Select(column => new Curve(
            column,
            [.. points.Where(point => point.Values.ContainsKey(column))
                .Select(point => (point.X, point.Values[column] / (baseline?.Values[column] ?? 1)))]));
        var yLabel = chart.BaselineX is not null && baseline is null ? "ops/s" : chart.YLabel;
        return new Chart($"{chart.Title}, version {Versions(points)}", sweep.XLabel, yLabel, [.. curves]);
    }
}
