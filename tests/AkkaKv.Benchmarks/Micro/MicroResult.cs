using System.Globalization;
using AkkaKv.Benchmarks.Reports;
using BenchmarkDotNet.Reports;

namespace AkkaKv.Benchmarks.Micro;

/// <summary>The result of one microbenchmark.</summary>
internal sealed record MicroResult
{
    /// <summary>The suite, the method and any parameters.</summary>
    public required string Part { get; init; }

    public required double MeanNanoseconds { get; init; }

    /// <summary>Half the width of the mean's 99.9% confidence interval, or null for a single measurement.</summary>
    public required double? ErrorNanoseconds { get; init; }

    public required long AllocatedBytes { get; init; }

    /// <summary>The number of iterations behind the mean. An iteration may consist of many calls.</summary>
    public required int Measurements { get; init; }

    /// <summary>Converts a report. Returns null if the benchmark did not complete.</summary>
    public static MicroResult? From(BenchmarkReport report)
    {
        if (!report.Success || report.ResultStatistics is not { } statistics)
            return null;

        var benchmark = report.BenchmarkCase;
        var suite = benchmark.Descriptor.Type.Name.Replace("Benchmarks", string.Empty, StringComparison.Ordinal);
        var parameters = benchmark.Parameters.Items
            .Select(item => string.Create(CultureInfo.InvariantCulture, $"{item.Name} {item.Value}"));
        return new MicroResult
        {
            Part = string.Join(", ", parameters.Prepend($"{suite}.{benchmark.Descriptor.WorkloadMethod.Name}")),
            MeanNanoseconds = Math.Round(statistics.Mean, 2),
            ErrorNanoseconds = statistics.N > 1 ? Math.Round(statistics.ConfidenceInterval.Margin, 2) : null,
            AllocatedBytes = report.GcStats.GetBytesAllocatedPerOperation(benchmark) ?? 0,
            Measurements = statistics.N,
        };
    }

    /// <summary>Renders all results as one Markdown table.</summary>
    public static string Table(IReadOnlyList<MicroResult> results)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        text.WriteLine("| Benchmark | Mean | Error | Iterations | Allocated (bytes) |\n|---|--:|--:|--:|--:|");
        foreach (var each in results)
        {
            text.WriteLine(
                $"| {each.Part} | {FormatTime(each.MeanNanoseconds)} | {FormatTime(each.ErrorNanoseconds)} | {each.Measurements} "
                + $"| {each.AllocatedBytes:N0} |");
        }

        text.WriteLine($"\nVersion {Machine.Version}. {Machine.Describe()}");
        return text.ToString();
    }

    private static string FormatTime(double? nanoseconds)
    {
        if (nanoseconds is not { } time)
            return string.Empty;

        var (value, unit) = time switch
        {
            >= 1e6 => (time / 1e6, "ms"),
            >= 1e3 => (time / 1e3, "µs"),
            _ => (time, "ns"),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{(value < 100 ? $"{value:F1}" : $"{value:F0}")} {unit}");
    }
}
