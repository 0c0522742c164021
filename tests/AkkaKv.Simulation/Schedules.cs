using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Runs seeds.</summary>
internal static class Schedules
{
    private const int LinesShown = 60;

    /// <param name="seed">Decides everything.</param>
    /// <param name="steps">How many steps, if not as many as the seed draws.</param>
    /// <param name="mutant">What is broken on purpose.</param>
    /// <param name="recordsLines">Keeps lines of the trace for people.</param>
    /// <param name="servers">How many servers, if not as many as the seed draws.</param>
    /// <param name="without">Faults that do not happen although the seed draws them.</param>
    /// <param name="transfers">Clients that say MULTI, beside the others.</param>
    /// <param name="scripters">Clients that run scripts, beside the others.</param>
    public static SimulatedCluster Create(
        ulong seed, int? steps = null, Lie? mutant = null, bool recordsLines = false, int? servers = null, Faults without = Faults.None,
        int? transfers = null, int? scripters = null) =>
        new(seed, mutant, recordsLines, plan => plan with
        {
            Steps = steps ?? plan.Steps,
            Servers = servers ?? plan.Servers,
            Faults = plan.Faults & ~without,
            Transfers = transfers ?? plan.Transfers,
            Scripters = scripters ?? plan.Scripters,
        });

    /// <summary>What was found; null for nothing.</summary>
    public static Exception? Run(SimulatedCluster cluster)
    {
        try
        {
            cluster.Run();
            return null;
        }
        catch (Exception failure)
        {
            // Whatever comes out of the product or of a checker is a finding of this seed.
            return failure;
        }
    }

    /// <summary>Runs many seeds on several threads; each run has one thread to itself.</summary>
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

    /// <summary>The first of so many seeds with which a liar is caught, and what caught it.</summary>
    public static (ulong Seed, Exception? Failure) FindCatchingSeed(Lie mutant, ulong from, int count)
    {
        for (var seed = from; seed < from + (ulong)count; seed++)
        {
            if (Run(Create(seed, mutant: mutant)) is { } failure) return (seed, failure);
        }

        return (0, null);
    }

    /// <summary>What was found, how it came about, and how to see it again.</summary>
    public static string Describe(
        ulong seed, Exception failure, int? steps = null, Lie? mutant = null, int? servers = null, Faults without = Faults.None,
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
