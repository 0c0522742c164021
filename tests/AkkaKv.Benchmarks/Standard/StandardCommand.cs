using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Standard;

/// <summary>Runs the standard workloads against three AkkaKv servers, and optionally against other stores or another build.</summary>
internal static class StandardCommand
{
    public const string Help = """
        standard [--peers | --peers-only] [--against DIRECTORY] [--only W1,W7,X,...] [--warmup SECONDS] [--seconds 10] [--threads 1]
                 [--port 21000]
          Starts three servers and runs the string workloads (W1 to W9) and the collection workloads (X1 to Z3), interleaved in 250 ms
          slices. Prints each result as JSON to standard error, and Markdown tables to standard output.
          --peers also measures etcd, Redis and Garnet, if etcd, redis-server and garnet-server are on the PATH.
          --against also measures the server build in DIRECTORY, and prints the throughput ratios.
          --only selects workloads by name, or groups by letter.
        """;

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var port = flags.Number("--port", 21_000);
        var selectors = flags.List("--only");
        var workloads = Workload.All.Where(workload => selectors?.Any(workload.Matches) ?? true).ToList();
        var options = new LoadOptions
        {
            Servers = [],
            WarmUp = flags.Seconds("--warmup", 3),
            Duration = flags.Seconds("--seconds", 10),
            Threads = flags.Number("--threads", 1),
        };
        List<Func<Task<Target>>> targets = [];
        if (!flags.Has("--peers-only"))
            targets.Add(async () => await LocalCluster.StartAsync(port).ConfigureAwait(false));
        if (flags.Text("--against") is { } build)
            targets.Add(async () => await LocalCluster.StartAsync(port + 40, build: build).ConfigureAwait(false));
        if (flags.Has("--peers") || flags.Has("--peers-only"))
            targets.AddRange(FindPeers(port + 200));
        flags.RejectUnknown();
        if (selectors?.FirstOrDefault(selector => !workloads.Exists(workload => workload.Matches(selector))) is { } unknown)
            throw new ArgumentException($"Unknown workload '{unknown}'.");
        if (targets.Count == 0 || workloads.Count == 0)
            throw new ArgumentException("Nothing to measure: no store or no workload is selected.");

        var results = await MeasureAsync(targets, workloads, options).ConfigureAwait(false);
        results.ForEach(result => output.Record("standard.jsonl", result));
        new StandardReport(results).Publish(output);
        return results.Exists(result => result.Problems > 0) ? 1 : 0;
    }

    /// <summary>Returns a start function for each other store that is installed.</summary>
    /// <param name="basePort">The first of 100 consecutive ports.</param>
    private static IEnumerable<Func<Task<Target>>> FindPeers(int basePort)
    {
        foreach (var start in Peer.FindReplicated(basePort))
            yield return start;
        if (Peer.Redis.Find() is { } redis)
            yield return async () => await RedisTarget.StartAsync(redis, basePort + 40, RedisMode.InMemory).ConfigureAwait(false);
        if (Peer.Garnet.Find() is { } garnet)
            yield return async () => await GarnetTarget.StartAsync(garnet, basePort + 60, Workload.Keys).ConfigureAwait(false);
    }

    private static async Task<List<StandardResult>> MeasureAsync(
        List<Func<Task<Target>>> starters, List<Workload> workloads, LoadOptions options)
    {
        var targets = new List<Target>();
        try
        {
            foreach (var start in starters)
                targets.Add(await start().ConfigureAwait(false));

            // Each value size is a separate phase. Large values overwrite the same keys, and cause many more snapshots.
            var results = new List<StandardResult>();
            foreach (var phase in workloads.GroupBy(workload => workload.ValueBytes).OrderBy(phase => phase.Key))
            {
                var trials = new List<Trial>();
                foreach (var target in targets)
                    trials.AddRange(await Trial.PrepareAsync(target, phase, options).ConfigureAwait(false));
                await InterleaveAsync(trials, options.Duration).ConfigureAwait(false);
                results.AddRange(trials.Select(trial => trial.Result()));
            }

            return results;
        }
        finally
        {
            await Task.WhenAll(targets.Select(target => target.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
    }

    /// <summary>Runs the trials round-robin, so that the slow and fast periods of a shared machine affect all of them equally.</summary>
    private static async Task InterleaveAsync(List<Trial> trials, TimeSpan duration)
    {
        var rounds = Math.Max(1, (int)(duration / Trial.Slice));
        for (var round = 1; round <= rounds; round++)
        {
            await Console.Error.WriteLineAsync($"Round {round} of {rounds}").ConfigureAwait(false);
            foreach (var trial in trials.OrderBy(trial => trial.Name, StringComparer.Ordinal))
                await trial.RunSliceAsync().ConfigureAwait(false);
        }
    }
}
