using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>Runs the sweeps that show how throughput, latency and memory scale.</summary>
internal static class ScaleCommand
{
    public const string Help = """
        scale [--only connections,values,catchup,hash,list,set,zset,stream] [--sizes N,N,...] [--warmup 10] [--seconds 10] [--threads 1]
              [--port 21000]
          Sweeps one parameter at a time, each against a new three-server cluster: connections, value size, missed writes (catch-up
          time), and the element count of each collection type. Prints Markdown tables.
          --sizes replaces the default parameter values. --warmup precedes the first load of a sweep.
        """;

    private static readonly IReadOnlyList<Sweep> Sweeps =
        [new ConnectionsSweep(), new ValuesSweep(), new CatchUpSweep(), .. CollectionsSweep.All];

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var port = flags.Number("--port", 21_000);
        var (sweeps, sizes) = (flags.Select("--only", Sweeps, static sweep => sweep.Name), flags.Numbers("--sizes"));
        var options = new LoadOptions
        {
            Servers = [],
            WarmUp = flags.Seconds("--warmup", 10),
            Duration = flags.Seconds("--seconds", 10),
            Threads = flags.Number("--threads", 1),
            Progress = Console.Error,
        };
        flags.RejectUnknown();

        var results = new List<ScaleResult>();
        foreach (var sweep in sweeps)
        {
            await Console.Error.WriteLineAsync(sweep.Name).ConfigureAwait(false);
            await using (var cluster = await LocalCluster.StartAsync(port).ConfigureAwait(false))
                await sweep.RunAsync(cluster, sizes ?? sweep.Sizes, options, OnResult).ConfigureAwait(false);
            new ScaleReport(results).Publish(sweep, output);
        }

        return results.Exists(static result => result.Problems.Count > 0) ? 1 : 0;

        void OnResult(ScaleResult result)
        {
            results.Add(result);
            output.Record("scale.jsonl", result);
        }
    }
}
