using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>Runs the sweeps that show how throughput, latency and memory scale.</summary>
internal static class ScaleCommand
{
    public const string FileName = "scale.jsonl";

    public const string Help = """
        scale [--only connections,values,keys,restart,catchup,hash,list,set,zset,stream] [--sizes N,N,...] [--warmup SECONDS]
              [--seconds 10] [--threads 1] [--port 21000] [--out DIRECTORY] [--update FILE ...]
          Sweeps one parameter at a time, each against a new three-server cluster: connections, value size, key count (throughput and
          memory), key count (restart time), missed writes (catch-up time), and the element count of each collection type.
          Prints Markdown tables. --sizes replaces the default parameter values.
          --out stores the results and SVG charts in DIRECTORY; a later run replaces only the points that it measures.
          --update replaces the blocks "scale-machine", "scale-collections" and "scale-SWEEP" in the given documents.
        """;

    public static readonly IReadOnlyList<Sweep> Sweeps =
        [new ConnectionsSweep(), new ValuesSweep(), new KeysSweep(), new RestartSweep(), new CatchUpSweep(), .. CollectionsSweep.All];

    public static async Task<int> RunAsync(Flags flags)
    {
        var port = flags.Number("--port", 21_000);
        flags.RejectLossyUpdate(isPartial: flags.Has("--sizes"));
        var (names, sizes) = (flags.List("--only"), flags.Numbers("--sizes"));
        var options = new LoadOptions
        {
            Servers = [],
            WarmUp = flags.Seconds("--warmup", 5),
            Duration = flags.Seconds("--seconds", 10),
            Threads = flags.Number("--threads", 1),
            Progress = Console.Error,
        };
        var directory = flags.Text("--out");
        var results = new ResultFile<ScaleResult>(directory, FileName);
        var documents = new Documents(flags.Texts("--update"));
        flags.RejectUnknown();
        foreach (var name in names ?? [])
        {
            if (Sweeps.All(sweep => sweep.Name != name))
                throw new ArgumentException($"Unknown sweep '{name}'.");
        }

        var machine = Machine.Describe();
        Console.WriteLine(machine);
        var hasErrors = false;
        foreach (var sweep in Sweeps.Where(sweep => names?.Contains(sweep.Name) ?? true))
        {
            await Console.Error.WriteLineAsync(sweep.Name).ConfigureAwait(false);
            var cluster = await LocalCluster.StartAsync(port).ConfigureAwait(false);
            await using (cluster.ConfigureAwait(false))
            {
                await sweep.RunAsync(cluster, sizes ?? sweep.Sizes, options, OnResult).ConfigureAwait(false);
            }

            new ScaleReport(results.All, directory).Publish(sweep, documents);
        }

        return hasErrors ? 1 : 0;

        void OnResult(ScaleResult result)
        {
            results.Put(result with { Hardware = machine });
            hasErrors |= result.Problems.Count > 0;
        }
    }
}
