using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Scale;
using AkkaKv.Benchmarks.Standard;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Renders stored results without measuring anything.</summary>
internal static class ReportCommand
{
    public const string Help = """
        report --out DIRECTORY [--update FILE ...]
          Renders the results that standard and scale stored in DIRECTORY, without measuring: prints the full tables and redraws the
          charts. --update replaces the blocks of those two commands in the given documents.
        """;

    public static Task<int> RunAsync(Flags flags)
    {
        var directory = flags.Text("--out") ?? throw new ArgumentException("report requires --out, the directory of the stored results.");
        var documents = new Documents(flags.Texts("--update"));
        flags.RejectUnknown();
        if (!Directory.Exists(directory))
            throw new ArgumentException($"--out: directory '{directory}' does not exist.");

        var standard = new ResultFile<StandardResult>(directory, StandardCommand.FileName).All;
        var scale = new ResultFile<ScaleResult>(directory, ScaleCommand.FileName).All;
        if (standard.Count + scale.Count == 0)
            throw new ArgumentException($"--out: directory '{directory}' contains no results.");

        if (standard.Count > 0)
            new StandardReport(standard).Publish(documents);
        foreach (var sweep in ScaleCommand.Sweeps.Where(sweep => scale.Any(result => result.Sweep == sweep.Name)))
            new ScaleReport(scale, directory).Publish(sweep, documents);
        return Task.FromResult(0);
    }
}
