using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Running;

namespace AkkaKv.Benchmarks.Micro;

/// <summary>Runs the microbenchmarks with BenchmarkDotNet, which starts a separate process for each.</summary>
internal static class MicroCommand
{
    public const string Help = """
        parts [--filter PATTERN ...] [--job dry|short|medium|...]
          Runs the microbenchmarks. Options are passed to BenchmarkDotNet: "--filter '*Session*'" selects one suite, and
          "--job dry" only checks that everything runs. Exits with 1 if a benchmark does not complete.
        """;

    public static int Run(string[] arguments)
    {
        // Without a filter, BenchmarkDotNet prompts for a selection.
        if (!Array.Exists(arguments, static argument => argument is "--filter" or "-f"))
            arguments = [.. arguments, "--filter", "*"];
        var results = new List<MicroResult>();

        // BenchmarkDotNet rebuilds the whole server, which exceeds its default two-minute timeout on a small machine.
        var config = ManualConfig.Create(DefaultConfig.Instance).WithBuildTimeout(TimeSpan.FromMinutes(15));
        var failed = false;
        foreach (var summary in BenchmarkSwitcher.FromAssembly(typeof(MicroCommand).Assembly).Run(arguments, config))
        {
            failed |= summary.HasCriticalValidationErrors;
            foreach (var report in summary.Reports)
            {
                if (MicroResult.From(report) is { } result)
                    results.Add(result);
                else
                    failed = true;
            }
        }

        if (results.Count > 0)
            Console.WriteLine(MicroResult.Table(results));
        return failed ? 1 : 0;
    }
}
