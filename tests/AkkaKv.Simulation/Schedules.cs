using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Creates and runs schedules. A schedule is one simulated run, fully determined by its seed.</summary>
internal static class Schedules
{
    private const int LinesShown = 60;

    /// <summary>Creates the cluster for a seed.</summary>
    /// <param name="seed">Determines the whole run.</param>
    /// <param name="options">Overrides of what the seed draws.</param>
    /// <param name="recordsLines">Whether to record a readable trace.</param>
    public static SimulatedCluster Create(ulong seed, ScheduleOptions options = default, bool recordsLines = false) =>
        new(seed, options.Mutant, recordsLines, options.Apply);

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
        ulong from, ulong count, int threads, ScheduleOptions options, Func<bool> shouldContinue,
        Action<ulong, SimulatedCluster, Exception?> report, Func<ulong, bool>? includes = null)
    {
        var next = from - 1;
        var workers = Enumerable.Range(0, threads).Select(_ => new Thread(() =>
        {
            while (shouldContinue())
            {
                var seed = Interlocked.Increment(ref next);
                if (seed - from >= count) return;
                if (includes?.Invoke(seed) == false) continue;
                var cluster = Create(seed, options);
                report(seed, cluster, Run(cluster));
            }
        })).ToList();
        foreach (var worker in workers) worker.Start();
        foreach (var worker in workers) worker.Join();
    }

    /// <summary>Runs seeds for a test, which fails at the first violation. The callback runs for one cluster at a time.</summary>
    /// <param name="includes">Selects some of the seeds; null for all.</param>
    public static void AssertAllPass(
        ulong from, int count, ScheduleOptions options, Action<SimulatedCluster> onPassed, Func<ulong, bool>? includes = null)
    {
        var failures = new ConcurrentQueue<string>();
        RunMany(from, (ulong)count, threads: 2, options, () => failures.IsEmpty, Report, includes);
        Assert.True(failures.IsEmpty, string.Join("\n\n", failures));

        void Report(ulong seed, SimulatedCluster cluster, Exception? failure)
        {
            lock (failures)
            {
                if (failure is null) onPassed(cluster);
                else failures.Enqueue(Describe(seed, failure, options));
            }
        }
    }

    /// <summary>Describes a failure: its message, the end of the trace, and the command that replays it.</summary>
    public static string Describe(ulong seed, Exception failure, ScheduleOptions options)
    {
        var replay = Create(seed, options, recordsLines: true);
        Run(replay);
        var description = failure is SafetyViolationException or InvariantException ? failure.Message : failure.ToString();
        var text = new StringBuilder($"seed {seed}: {description}\n");
        foreach (var line in replay.Trace.Lines.TakeLast(LinesShown)) text.Append(line).Append('\n');
        var flags = options.Flags;
        text.Append(CultureInfo.InvariantCulture, $"replay: dotnet run --project tests/AkkaKv.Simulation -- --seed {seed}{flags} --trace");
        return text.ToString();
    }
}
