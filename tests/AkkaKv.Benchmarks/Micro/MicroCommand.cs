using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Running;

namespace AkkaKv.Benchmarks.Micro;

/// <summary>Runs the microbenchmarks with BenchmarkDotNet, which starts a separate process for each.</summary>
internal static class MicroCommand
{
    public const string Help = """
        parts [--filter PATTERN ...] [--job dry|short|medium|...] [--out DIRECTORY] [--update FILE ...]
          Runs the microbenchmarks. Other options are passed to BenchmarkDotNet: "--filter '*Session*'" selects one suite, and
          "--job dry" only checks that everything runs. Exits with 1 if a benchmark does not complete.
          --out stores the results in DIRECTORY; a later run with --filter replaces only the results that it measures.
          --update replaces the block "parts" in the given documents with the table.
        """;

    public static int Run(string[] arguments)
    {
        List<string> own = [];
        List<string> forwarded = [];
        var group = forwarded;
        foreach (var argument in arguments)
        {
            if (argument.StartsWith('-'))
                group = argument is "--out" or "--update" ? own : forwarded;
            group.Add(argument);
        }

        var flags = new Flags(own.ToArray());
        var isPartial = forwarded.Exists(argument => argument is "--filter" or "-f");
        flags.RejectLossyUpdate(isPartial);
        if (!isPartial)
            forwarded.AddRange(["--filter", "*"]); // Without a filter, BenchmarkDotNet prompts for a selection.
        var results = new ResultFile<MicroResult>(flags.Text("--out"), "parts.jsonl");
        var documents = new Documents(flags.Texts("--update"));

        // BenchmarkDotNet rebuilds the whole server, which exceeds its default two-minute timeout on a small machine.
        var config = ManualConfig.Create(DefaultConfig.Instance).WithBuildTimeout(TimeSpan.FromMinutes(15));
        var failed = false;
        foreach (var summary in BenchmarkSwitcher.FromAssembly(typeof(MicroCommand).Assembly).Run([.. forwarded], config))
        {
            failed |= summary.HasCriticalValidationErrors;
            foreach (var report in summary.Reports)
            {
                if (MicroResult.From(report) is { } result)
                    results.Put(result);
                else
                    failed = true;
            }
        }

        if (results.All.Count > 0)
        {
            var table = MicroResult.Table(results.All, Machine.DescribeHardware());
            Console.WriteLine(table);
            documents.Update("parts", _ => table);
        }

        return failed ? 1 : 0;
    }
}
