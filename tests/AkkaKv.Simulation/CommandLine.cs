using System.Diagnostics;
using System.Globalization;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>
/// The simulation's command line: runs many schedules, replays one, or finds the seeds that catch mutants. See <see cref="Usage"/>.
/// </summary>
internal static class CommandLine
{
    private const string Usage = """
        Usage:
          [--seeds N] [--from S] [--seconds T] [--threads P] [OPTIONS]      run many schedules
          --seed X [--mutant NAME] [--without FAULT,...] [--trace] [OPTIONS]
                            replay one schedule; NAME is the start of a mutant's name
          --mutants         find the first seed that catches each mutant that has no scenario
          model [...]       run the model checker
          shards [...]      run several shards
        Options:
          --steps M         events in the phase with faults
          --servers 3|5     number of servers
          --founders 1|3    begin with so many servers, and keep changing them
          --transfers C     additional clients that run transactions
          --scripters D     additional clients that run Lua scripts
          --sick-minority   only a minority has faults, and the others must stay available
          --module-types    the registers are JSON documents, filters and sketches
          --search          clients change and query search indexes
          --tiering         one server drops all values that it can, one some, and one none
          --damaged-values  like --tiering, and cold values of one server are damaged
        Exit code: 0 no violation, 1 a seed failed or a mutant was not caught, 2 invalid arguments.
        """;

    private static readonly string[] Numbers =
        ["--seeds", "--from", "--steps", "--servers", "--founders", "--transfers", "--scripters", "--seconds", "--seed", "--threads"];

    public static int Run(string[] args, TextWriter output)
    {
        var numbers = new SortedDictionary<string, ulong>(StringComparer.Ordinal);
        var flags = new List<string>();
        Mutant? mutant = null;
        var without = Faults.None;
        for (var i = 0; i < args.Length; i++)
        {
            if (args[i] == "--mutants")
            {
                return FindCatchingSeeds(output);
            }
            else if (args[i] is "--trace" or "--sick-minority" or "--module-types" or "--search" or "--tiering" or "--damaged-values")
            {
                flags.Add(args[i]);
            }
            else if (args[i] is "--mutant" or "--liar" && i + 1 < args.Length
                && MutantCatalog.All.FirstOrDefault(
                    candidate => candidate.Name.StartsWith(args[i + 1], StringComparison.Ordinal)) is { } found)
            {
                mutant = found;
                i++;
            }
            else if (args[i] == "--without" && i + 1 < args.Length && Enum.TryParse<Faults>(args[i + 1], out var faults))
            {
                without = faults;
                i++;
            }
            else if (Numbers.Contains(args[i]) && i + 1 < args.Length
                && ulong.TryParse(args[i + 1], NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                numbers[args[i++]] = number;
            }
            else
            {
                output.WriteLine(Usage);
                return 2;
            }
        }

        int? Number(string flag) => numbers.TryGetValue(flag, out var value) ? (int)value : null;
        var options = new ScheduleOptions(
            Number("--steps"), Number("--servers"), Number("--founders"), Number("--transfers"), Number("--scripters"), without,
            flags.Contains("--sick-minority"), mutant)
        {
            ModuleTypes = flags.Contains("--module-types"),
            Searches = flags.Contains("--search"),
            Tiering = flags.Contains("--tiering"),
            DamagedValues = flags.Contains("--damaged-values"),
        };
        var trace = flags.Contains("--trace");
        return numbers.TryGetValue("--seed", out var seed)
            ? RunOne(Schedules.Create(seed, options, recordsLines: trace), seed, trace, output)
            : RunMany(numbers, options, output);
    }

    /// <summary>Prints, for each mutant, the first seed that catches it and the violation that was found.</summary>
    private static int FindCatchingSeeds(TextWriter output)
    {
        var uncaught = 0;
        foreach (var mutant in MutantCatalog.All)
        {
            if (ScenarioTests.HasScenario(mutant)) continue;
            var search = MutantSearch.Run(mutant);
            if (search.Seed is null) uncaught++;
            output.WriteLine($"{mutant.Name}: {search.Report}");
        }

        return uncaught == 0 ? 0 : 1;
    }

    private static int RunOne(SimulatedCluster cluster, ulong seed, bool trace, TextWriter output)
    {
        if (trace) cluster.Trace.LineWritten = output.WriteLine;
        output.WriteLine($"seed {seed}: {cluster.Plan}");
        var failure = Schedules.Run(cluster);
        output.WriteLine($"{cluster.Timeline.Steps} steps, {cluster.Checks.Entries} entries, {cluster.Operations} operations, "
            + $"{cluster.FaultCount} faults, hash {cluster.Trace.Hash:x16}");
        output.WriteLine(failure is null ? "no violation found" : failure.ToString());
        return failure is null ? 0 : 1;
    }

    private static int RunMany(SortedDictionary<string, ulong> numbers, ScheduleOptions options, TextWriter output)
    {
        var from = numbers.GetValueOrDefault("--from", 1UL);
        var seconds = numbers.GetValueOrDefault("--seconds", ulong.MaxValue);
        var seeds = numbers.GetValueOrDefault("--seeds", seconds == ulong.MaxValue ? 1_000UL : long.MaxValue / 2);
        var watch = Stopwatch.StartNew();
        var totals = new Totals();
        Schedules.RunMany(
            from, seeds, (int)numbers.GetValueOrDefault("--threads", 2UL), options, () => watch.Elapsed.TotalSeconds < seconds,
            (seed, cluster, failure) =>
        {
            lock (totals)
            {
                totals.Add(seed, cluster);
                if (failure is not null)
                {
                    totals.Failures++;
                    output.WriteLine(Schedules.Describe(seed, failure, options));
                }

                if (totals.Schedules % 500 == 0) output.WriteLine($"{watch.Elapsed.TotalSeconds,7:F0} s  {totals}");
            }
        });
        output.WriteLine($"{totals}; {watch.Elapsed.TotalSeconds:F1} s");
        return totals.Failures == 0 ? 0 : 1;
    }

    private sealed class Totals
    {
        private long _steps;
        private long _operations;
        private long _entries;
        private long _faults;
        private long _lost;
        private long _rollbacks;
        private long _rollbacksDetected;
        private readonly long[] _crashes = new long[Enum.GetValues<FileWork>().Length];
        private double _seconds;
        private (double Milliseconds, ulong Seed) _slowest;

        public long Schedules { get; private set; }

        public long Failures { get; set; }

        public void Add(ulong seed, SimulatedCluster cluster)
        {
            if (cluster.MillisecondsToRecover > _slowest.Milliseconds) _slowest = (cluster.MillisecondsToRecover, seed);
            Schedules++;
            _steps += cluster.Timeline.Steps;
            _operations += cluster.Operations;
            _entries += cluster.Checks.Entries;
            _faults += cluster.FaultCount;
            for (var work = 0; work < _crashes.Length; work++) _crashes[work] += cluster.Crashes[work];
            _rollbacks += cluster.DiskRollbacks;
            _rollbacksDetected += cluster.DiskRollbacksDetected;
            _lost += cluster.Network.Lost + cluster.Network.Repeated;
            _seconds += cluster.Timeline.Now / 1e9;
        }

        public override string ToString() =>
            $"{Schedules} schedules, {_steps} steps, {_seconds / 3600:F2} simulated hours, {_operations} operations, {_entries} entries, "
            + $"{_faults} faults (crashes during "
            + $"{string.Join(", ", Enum.GetValues<FileWork>().Select(work => $"{work} {_crashes[(int)work]}"))}; "
            + $"{_rollbacks} disk rollbacks, {_rollbacksDetected} detected) and "
            + $"{_lost} messages lost or duplicated, replies at most {_slowest.Milliseconds / 1000:F1} s after "
            + $"healing (seed {_slowest.Seed}), {Failures} failures";
    }
}
