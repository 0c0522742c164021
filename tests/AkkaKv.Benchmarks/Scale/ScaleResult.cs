using System.Globalization;
using AkkaKv.Benchmarks.Reports;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>One data point of a sweep.</summary>
/// <param name="Sweep">The name of the sweep.</param>
/// <param name="X">The value of the swept parameter, such as the number of connections.</param>
/// <param name="Values">The measurements, by column name.</param>
/// <param name="Problems">The number of wrong or missing replies, by description.</param>
/// <param name="Version">The version and commit of the server.</param>
internal sealed record ScaleResult(
    string Sweep, double X, Dictionary<string, double> Values, Dictionary<string, long> Problems, string Version) : IResult
{
    /// <summary>The hardware that the result was measured on.</summary>
    public string? Hardware { get; init; }

    /// <summary>The version of Redis, if the result includes a measurement of it.</summary>
    public string? RedisVersion { get; init; }

    public string Key => string.Create(CultureInfo.InvariantCulture, $"{Sweep} {X}");

    /// <summary>Renders the results of one sweep as a Markdown table.</summary>
    public static string Table(string xLabel, IReadOnlyList<ScaleResult> results)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        var columns = results.SelectMany(result => result.Values.Keys).Distinct().ToList();
        text.WriteLine($"| {xLabel} | {string.Join(" | ", columns)} |\n|--:|{string.Concat(Enumerable.Repeat("--:|", columns.Count))}");
        foreach (var result in results.OrderBy(result => result.X))
        {
            var cells = columns.Select(column => result.Values.TryGetValue(column, out var value) ? Number(value) : string.Empty);
            text.WriteLine($"| {result.X:N0} | {string.Join(" | ", cells)} |");
        }

        text.WriteLine();
        foreach (var result in results.Where(result => result.Problems.Count > 0).OrderBy(result => result.X))
        {
            foreach (var (problem, count) in result.Problems)
                text.WriteLine($"- **At {result.X:N0}:** {count:N0} x {problem}");
        }

        text.WriteLine($"Version {string.Join(" and ", results.Select(result => result.Version).Distinct())}.");
        return text.ToString();
    }

    private static string Number(double value) => Math.Abs(value) switch
    {
        >= 100 => value.ToString("N0", CultureInfo.InvariantCulture),
        >= 10 => value.ToString("F1", CultureInfo.InvariantCulture),
        _ => value.ToString("F2", CultureInfo.InvariantCulture),
    };
}
