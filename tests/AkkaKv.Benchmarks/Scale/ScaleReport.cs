using System.Globalization;
using AkkaKv.Benchmarks.Reports;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>Renders sweep results: charts and a collection summary for documents, and full tables for the console.</summary>
/// <param name="results">The results of all sweeps.</param>
internal sealed class ScaleReport(IReadOnlyList<ScaleResult> results)
{
    public void Publish(Sweep sweep, Output output)
    {
        var points = PointsOf(sweep);
        Console.WriteLine($"\n**{sweep.Name}**\n\n{ScaleResult.Render(sweep.XLabel, points)}");
        if (sweep is CollectionsSweep)
        {
            output.Blocks["scale-collections"] = CollectionSummary();
            return;
        }

        foreach (var chart in sweep.Charts)
            output.Files[$"{chart.Name}.svg"] = Draw(sweep, chart, points).ToSvg();
        output.Blocks[$"scale-{sweep.Name}"] =
            string.Join('\n', sweep.Charts.Select(static chart => $"![{chart.Title}]({Output.FilesDirectory}/{chart.Name}.svg)"));
    }

    private List<ScaleResult> PointsOf(Sweep sweep) => [.. results.Where(result => result.Sweep == sweep.Name).OrderBy(result => result.X)];

    /// <summary>Renders one row per collection type: memory at each size, and the rebuild at the largest size.</summary>
    private string CollectionSummary()
    {
        var types = CollectionsSweep.All.Select(PointsOf).Where(static points => points.Count > 0).ToList();
        var sizes = types[0].Select(static point => FormattableString.Invariant($"Bytes per element at {point.X:N0}"));
        string[] rebuild = [CollectionsSweep.RebuildSeconds, CollectionsSweep.RebuildMaxLatency];
        return Table.Render(
            ["Type", .. sizes, .. rebuild],
            types.Select(points => points.Select(MemoryCell).Prepend(points[0].Sweep)
                .Concat(rebuild.Select(column => Table.Number(points[^1].Values[column])))));
    }

    private static string MemoryCell(ScaleResult result) => Cell(result, CollectionsSweep.BytesPerElement)
        + (Cell(result, CollectionsSweep.RedisBytesPerElement) is { Length: > 0 } redis ? $" ({redis})" : "");

    private static string Cell(ScaleResult result, string column) =>
        result.Values.TryGetValue(column, out var value) ? value.ToString("N0", CultureInfo.InvariantCulture) : "";

    private static Chart Draw(Sweep sweep, ChartSpec chart, List<ScaleResult> points)
    {
        // A run with --sizes may lack the baseline point. The chart then shows absolute values.
        var baseline = points.Find(point => point.X == chart.BaselineX);
        var curves = chart.Columns.Where(column => points.Exists(point => point.Values.ContainsKey(column))).Select(column => new Curve(
            column,
            [.. points.Where(point => point.Values.ContainsKey(column))
                .Select(point => (point.X, point.Values[column] / (baseline?.Values[column] ?? 1)))]));
        var yLabel = chart.BaselineX is not null && baseline is null ? "ops/s" : chart.YLabel;
        return new Chart(chart.Title, sweep.XLabel, yLabel, [.. curves]);
    }
}
