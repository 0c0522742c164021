using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Creates and runs schedules. A schedule is one simulated run, fully determined by its seed.</summary>
internal static class Schedules
{
    private const int LinesShown = 60;

    /// <summary>Creates the cluster for a seed.</summary>
    /// <param name="seed">Determines the whole run.</param>
    /// <param name="steps">Overrides the number of steps that the seed draws.</param>
    /// <param name="mutant">The bug to inject, if any.</param>
    /// <param name="recordsLines">Whether to record a readable trace.</param>
    /// <param name="servers">Overrides the number of servers that the seed draws.</param>
    /// <param name="without">Faults to disable even if the seed draws them.</param>
    /// <param name="transfers">The number of additional clients that run transactions.</param>
    /// <param name="scripters">The number of additional clients that run Lua scripts.</param>
    public static SimulatedCluster Create(
        ulong seed, int? steps = null, Mutant? mutant = null, bool recordsLines = false, int? servers = null, Faults without = Faults.None,
        int? transfers = null, int? scripters = null) =>
        new(seed, mutant, recordsLines, plan => plan with
        {
            Steps = steps ?? plan.Steps,
            Servers = servers ?? plan.Servers,
            Faults = plan.Faults & ~without,
            Transfers = transfers ?? plan.Transfers,
            Scripters = scripters ?? plan.Scripters,
        });

    /// <summary>Runs a schedule and returns its failure, or null if it passed.</summary>
    public static Exception? Run(SimulatedCluster cluster)
    {
        try
        {
            cluster.Run();
            return null;
        }
        catch (Exception failure)
        {
            // Any exception from the product or from a checker is a failure of this seed.
            return failure;
        }
    }

    /// <summary>Runs many seeds in parallel. Each run stays on one thread.</summary>
    public static void RunMany(
        ulong from, ulong count, int threads, int? steps, Func<bool> shouldContinue, Action<ulong, SimulatedCluster, Exception?> report,
        int? servers = null, int? transfers = null, int? scripters = null)
    {
        var next = from - 1;
        var workers = Enumerable.Range(0, threads).Select(_ => new Thread(() =>
        {
            while (shouldContinue())
            {
                var seed = Interlocked.Increment(ref next);
                if (seed - from >= count) return;
                var cluster = Create(seed, steps, servers: servers, transfers: transfers, scripters: scripters);
                report(seed, cluster, Run(cluster));
            }
        })).ToList();
        foreach (var worker in workers) worker.Start();
        foreach (var worker in workers) worker.Join();
    }

    /// <summary>Returns the first seed in a range that catches the mutant, with its failure. The failure is null if no seed does.</summary>
    public static (ulong Seed, Exception? Failure) FindCatchingSeed(Mutant mutant, ulong from, int count)
    {
        for (var seed = from; seed < from + (ulong)count; seed++)
        {
            if (Run(Create(seed, mutant: mutant)) is { } failure) return (seed, failure);
        }

        return (0, null);
    }

    /// <summary>Describes a failure: its message, the end of the trace, and the command that replays it.</summary>
    public static string Describe(
        ulong seed, Exception failure, int? steps = null, Mutant? mutant = null, int? servers = null, Faults without = Faults.None,
        int? transfers = null, int? scripters = null)
    {
        var replay = Create(seed, steps, mutant, recordsLines: true, servers, without, transfers, scripters);
        Run(replay);
        var description = failure is SafetyViolationException or InvariantException ? failure.Message : failure.ToString();
        var text = new StringBuilder($"seed {seed}: {description}\n");
        foreach (var line in replay.Trace.Lines.TakeLast(LinesShown)) text.Append(line).Append('\n');
        var flags = steps is { } wanted ? $" --steps {wanted}" : "";
        if (servers is { } count) flags += $" --servers {count}";
        if (transfers is { } clients) flags += $" --transfers {clients}";
        if (scripters is { } scripterCount) flags += $" --scripters {scripterCount}";
        if (without != Faults.None) flags += $" --without {without}";
        text.Append(CultureInfo.InvariantCulture, $"replay: dotnet run --project tests/AkkaKv.Simulation -- --seed {seed}{flags} --trace");
        return text.ToString();
    }
}
