using System.Globalization;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>The workloads of the README against three AkkaKv servers, and against peers that are found on this machine.</summary>
internal static class StandardCommand
{
    public const string Help = """
        standard [--peers | --peers-only] [--against DIRECTORY] [--only W1,W7,...] [--warmup SECONDS] [--seconds 10] [--threads 1]
                 [--port 21000] [--out DIRECTORY] [--update FILE ...]
          Starts three servers and runs the workloads of the README, W1 to W7, and those on collections, X1 to Z3, against them; with
          --peers against etcd and Redis as well, as far as etcd and redis-server are on the PATH; with --against also against the
          build of the server that lies there. After the warm-up of each, stores and workloads take turns of a quarter of a second.
          Prints each result as a line of JSON on standard error, and tables in Markdown.
          With --out results are kept there, and a later run with --only replaces its own alone. With --update the tables of all that
          is kept take the place of the blocks "standard", "standard-details" and "standard-collections" in these documents.
        """;

    public static async Task<int> RunAsync(Flags flags)
    {
        var port = flags.Number("--port", 21_000);
        flags.RefuseUpdateOf(isPart: flags.Has("--only") || flags.Has("--peers-only"));
        var names = flags.List("--only");
        var workloads = Workload.Standard.Where(workload => names?.Contains(workload.Name) ?? true).ToList();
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
            targets.AddRange(Peers.Find(port + 200));
        var results = new ResultFile<StandardResult>(flags.Text("--out"), "standard.jsonl");
        var documents = new Documents(flags.Texts("--update"));
        flags.RefuseOthers();
        foreach (var name in names ?? [])
        {
            if (Workload.Standard.All(workload => workload.Name != name))
                throw new ArgumentException($"There is no workload '{name}'.");
        }

        var found = await RunAsync(targets, workloads, options).ConfigureAwait(false);
        found.ForEach(results.Put);
        var note = string.Create(
            CultureInfo.InvariantCulture,
            $"Values of {Workload.ValueBytes} bytes, {Workload.Keys:N0} keys drawn uniformly. {Machine.Describe()}");
        var (comparison, details) = (StandardResult.Comparison(results.All, note), StandardResult.Details(results.All));
        var collections = StandardResult.Collections(results.All);
        Console.WriteLine($"{comparison}\n{details}{collections}");
        documents.Update("standard", _ => comparison);
        documents.Update("standard-details", _ => details);
        documents.Update("standard-collections", _ => collections);
        return found.Exists(result => result.Problems > 0) ? 1 : 0;
    }

    /// <summary>A shared machine has slow and fast minutes, a third apart: each store and each workload gets its share of both.</summary>
    private static async Task<List<StandardResult>> RunAsync(List<Func<Task<Target>>> starts, List<Workload> workloads, LoadOptions options)
    {
        var targets = new List<Target>();
        try
        {
            var trials = new List<Trial>();
            foreach (var start in starts)
            {
                targets.Add(await start().ConfigureAwait(false));
                trials.AddRange(await Trial.PrepareAsync(targets[^1], workloads, options).ConfigureAwait(false));
            }

            var rounds = Math.Max(1, (int)(options.Duration / Trial.Turn));
            for (var round = 1; round <= rounds; round++)
            {
                await Console.Error.WriteLineAsync($"Round {round} of {rounds}").ConfigureAwait(false);
                foreach (var trial in trials.OrderBy(trial => trial.Name, StringComparer.Ordinal))
                    await trial.TakeTurnAsync().ConfigureAwait(false);
            }

            return trials.ConvertAll(trial => trial.Result());
        }
        finally
        {
            foreach (var target in targets)
                await target.DisposeAsync().ConfigureAwait(false);
        }
    }
}
