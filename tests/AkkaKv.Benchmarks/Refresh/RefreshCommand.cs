using System.Diagnostics;
using System.Text.Json;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Refresh;

/// <summary>Measures everything that the documents show, with one build, and then rewrites all of it or nothing.</summary>
internal static class RefreshCommand
{
    public const string Help = """
        refresh [--resume DIRECTORY] [--root DIRECTORY] [--smoke]
          Rewrites the tables and charts of docs/performance.md and README.md, in under an hour on two cores.
          Requires redis-server, valkey-server, garnet-server, kvrocks, etcd, chrt and taskset on the PATH.
          If a part fails, no document changes.
          --resume takes the finished parts from the directory that a run has printed, and measures only the others.
          --root names a copy of the checkout. --smoke runs each part at a tiny size, and requires --root.
        """;

    /// <summary>The block that names the versions and the machine.</summary>
    private const string SetupBlock = "setup";

    /// <summary>The block that lists the command of each part.</summary>
    private const string CommandsBlock = "commands";

    private static readonly Peer[] Peers = [Peer.Redis, Peer.Valkey, Peer.Garnet, Peer.Kvrocks, Peer.Etcd];

    public static async Task<int> RunAsync(Flags flags)
    {
        var (root, isSmoke, resumed) = (flags.Text("--root"), flags.Has("--smoke"), flags.Text("--resume"));
        flags.RejectUnknown();
        if (isSmoke && root is null)
            throw new ArgumentException("--smoke requires --root with a copy of the documents, because its figures mean nothing.");
        if (resumed is not null && !Directory.Exists(resumed))
            throw new ArgumentException($"--resume: directory '{resumed}' does not exist.");

        var build = $"AkkaKv {Machine.VersionOf(ServerBuild.Current)}";
        var versions = string.Join(", ", Peers.Select(static peer => peer.Description).Prepend(build));
        new IdleSpinners().Dispose(); // Fails now if their tools are missing.
        var documents = new Documents(root ?? Checkout.Root);
        documents.Check([SetupBlock, CommandsBlock, .. Part.All.SelectMany(static part => part.Blocks)]);

        var directory = resumed ?? Directory.CreateTempSubdirectory("akkakv-refresh-").FullName;
        var setup = $"{versions}.\n\n{Machine.Describe()}";
        Console.WriteLine($"{setup}\n\nFinished parts are kept in {directory}.");
        var runs = new Dictionary<Part, PartRun>();
        foreach (var part in Part.All)
        {
            var arguments = isSmoke ? part.SmokeArguments : part.Arguments;
            if (await LoadOrRunAsync(part, arguments, versions, directory).ConfigureAwait(false) is { } run)
                runs[part] = run;
        }

        if (Part.All.Except(runs.Keys).Select(static part => part.Name).ToList() is [_, ..] failed)
        {
            await Console.Error.WriteLineAsync($"No document was changed, because these parts failed: {string.Join(", ", failed)}. "
                + $"To repeat only them, add --resume {directory}").ConfigureAwait(false);
            return 1;
        }

        documents.Write(Combine(runs.Values, setup));
        Console.WriteLine($"The documents are refreshed. To repeat a part, delete its file in {directory} and use --resume.");
        return 0;
    }

    /// <summary>Returns null if the part fails. A stored run counts only if it had the same programs and options.</summary>
    private static async Task<PartRun?> LoadOrRunAsync(Part part, string arguments, string versions, string directory)
    {
        var file = Path.Combine(directory, $"{part.Name}.json");
        var stored = File.Exists(file) ? JsonSerializer.Deserialize<PartRun>(await File.ReadAllTextAsync(file)) : null;
        if (stored?.Versions == versions && stored.Arguments == arguments)
            return stored;

        Console.WriteLine($"\n== {arguments}");
        var (clock, output, words) = (Stopwatch.StartNew(), new Output(), arguments.Split(' '));
        try
        {
            if (await Command.Find(words[0])!.RunAsync(words[1..], output).ConfigureAwait(false) != 0)
                throw new InvalidOperationException("Some requests failed, as shown above.");
            if (!output.Blocks.Keys.ToHashSet().SetEquals(part.Blocks))
                throw new InvalidOperationException($"The part has filled the wrong blocks: {string.Join(", ", output.Blocks.Keys)}");
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The other parts still run, so that a single repetition can complete the refresh.
            await Console.Error.WriteLineAsync($"== {part.Name} failed: {failure}").ConfigureAwait(false);
            return null;
        }

        var run = new PartRun(versions, arguments, (int)clock.Elapsed.TotalSeconds, output);
        Console.WriteLine($"== {part.Name} took {run.Seconds} s of its budget of {part.BudgetSeconds} s");
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(run)).ConfigureAwait(false);
        return run;
    }

    private static Output Combine(IReadOnlyCollection<PartRun> runs, string setup)
    {
        var all = new Output
        {
            Blocks = runs.SelectMany(static run => run.Output.Blocks).ToDictionary(),

            // Several parts add lines to one file of raw results.
            Files = runs.SelectMany(static run => run.Output.Files)
                .AggregateBy(static file => file.Key, string.Empty, static (text, file) => text + file.Value).ToDictionary(),
        };
        all.Blocks[SetupBlock] = setup;
        var rows = runs.Select(static run => new[] { $"`{run.Arguments}`", $"{run.Seconds}" });
        all.Show(CommandsBlock, Table.Render(["Command", "Seconds"], [.. rows, ["all", $"{runs.Sum(static run => run.Seconds)}"]]));
        return all;
    }

    private sealed record PartRun(string Versions, string Arguments, int Seconds, Output Output);
}
