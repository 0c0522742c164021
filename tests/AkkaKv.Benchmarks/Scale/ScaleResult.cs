using System.Globalization;
using AkkaKv.Benchmarks.Reports;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>One data point of a sweep.</summary>
/// <param name="Sweep">The name of the sweep.</param>
/// <param name="X">The value of the swept parameter, such as the number of connections.</param>
/// <param name="Values">The measurements, by column name.</param>
/// <param name="Problems">The number of wrong or missing replies, by description.</param>
internal sealed record ScaleResult(string Sweep, double X, Dictionary<string, double> Values, Dictionary<string, long> Problems)
{
    /// <summary>Renders the results of one sweep as a Markdown table.</summary>
    public static string Render(string xLabel, IReadOnlyList<ScaleResult> results)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        var columns = results.SelectMany(result => result.Values.Keys).Distinct().ToList();
        text.WriteLine(Table.Render([xLabel, .. columns], results.OrderBy(result => result.X).Select(result => columns
            .Select(column => Table.Number(result.Values.TryGetValue(column, out var value) ? value : null))
            .Prepend(result.X.ToString("N0", CultureInfo.InvariantCulture)))));
        foreach (var result in results.Where(result => result.Problems.Count > 0).OrderBy(result => result.X))
        {
            foreach (var (problem, count) in result.Problems)
                text.WriteLine($"- **At {result.X:N0}:** {count:N0} x {problem}");
        }

        return text.ToString();
    }
}
