using System.Diagnostics;
using System.Globalization;

namespace AkkaKv.Simulation.Shards;

/// <summary>The <c>shards</c> subcommand of the simulation. See <see cref="Usage"/>.</summary>
internal static class DeploymentCommandLine
{
    private const string Usage = """
        Usage:
          shards [--seeds N] [--from S] [--seconds T]     run many schedules of a deployment
          shards --seed X [--mutant NAME] [--trace]       replay one schedule; NAME is the start of a mutant's name
          shards --mutants                                find the first seed that catches each mutant
          shards --messages                               count the messages per server with 1, 4 and 64 shards
        With --module-types, the keys of a schedule are JSON documents, filters and sketches. --search adds queries over all shards.
        With --tiering, most servers have cold values.
        Exit code: 0 no violation, 1 a seed failed or a mutant was not caught, 2 invalid arguments.
        """;

    private static readonly string[] Flags = ["--trace", "--module-types", "--search", "--tiering"];

    public static int Run(string[] args, TextWriter output)
    {
        if (args is ["--mutants"]) return FindCatchingSeeds(output);
        if (args is ["--messages"]) return PrintMessageCounts(output);
        var numbers = new SortedDictionary<string, ulong>(StringComparer.Ordinal);
        var (trace, moduleTypes, search, tiering, mutant) = (false, false, false, false, DeploymentMutant.None);
        for (var rest = args; rest.Length > 0; rest = rest[(Flags.Contains(rest[0]) ? 1 : 2)..])
        {
            switch (rest)
            {
                case ["--trace", ..]:
                    trace = true;
                    break;
                case ["--module-types", ..]:
                    moduleTypes = true;
                    break;
                case ["--search", ..]:
                    search = true;
                    break;
                case ["--tiering", ..]:
                    tiering = true;
                    break;
                case ["--mutant", var name, ..] when Find(name) is { } found:
                    mutant = found;
                    break;
                case ["--seeds" or "--from" or "--seconds" or "--seed", var text, ..]
                    when ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number):
                    numbers[rest[0]] = number;
                    break;
                default:
                    output.WriteLine(Usage);
                    return 2;
            }
        }

        if (moduleTypes) mutant = mutant with { UsesModuleTypes = true };
        if (tiering) mutant = mutant with { HasTiering = true };
        if (search) mutant = mutant with { UsesSearch = true };
        return numbers.TryGetValue("--seed", out var seed) ? RunOne(seed, mutant, trace, output) : RunMany(numbers, mutant, output);
    }

    private static DeploymentMutant? Find(string name) =>
        DeploymentMutant.All.FirstOrDefault(mutant => mutant.Name.StartsWith(name, StringComparison.Ordinal));

    private static int FindCatchingSeeds(TextWriter output)
    {
        var uncaught = 0;
        foreach (var mutant in DeploymentMutant.All)
        {
            var (seed, failure) = DeploymentSchedules.FindCatchingSeed(mutant);
            if (failure is null) uncaught++;
            output.WriteLine($"{mutant.Name}: {(failure is null ? "not caught" : $"seed {seed}: {failure.Message.Split('\n')[0]}")}");
        }

        return uncaught == 0 ? 0 : 1;
    }

    private static int PrintMessageCounts(TextWriter output)
    {
        output.WriteLine("        messages/s at a server   one failover                   one move");
        output.WriteLine("shards  mean  busiest  on links  on links  busiest  bystander   on links  busiest  bystander");
        foreach (var shards in new[] { 1, 4, 64 })
        {
            var (steady, failover, move) = MessageCounter.Measure(shards);
            output.WriteLine(FormattableString.Invariant(
                $"{shards,6}  {steady.Mean,4}  {steady.Busiest,7}  {steady.OnLinks,8}  {Format(failover)}   {Format(move)}"));
        }

        output.WriteLine("For a failover or a move: the messages on all links, those of the server that has the most, and the most that");
        output.WriteLine("any shard without a part in it receives and sends on links.");
        return 0;

        static string Format(LinkCost cost) => FormattableString.Invariant($"{cost.Total,8}  {cost.Busiest,7}  {cost.Bystander,9}");
    }

    private static int RunOne(ulong seed, DeploymentMutant mutant, bool trace, TextWriter output)
    {
        var deployment = new SimulatedDeployment(seed, mutant, recordsLines: trace) { Trace = { LineWritten = output.WriteLine } };
        output.WriteLine($"seed {seed}: {deployment.Plan}\n{string.Join('\n', deployment.Plan.Stores)}");
        var failure = DeploymentSchedules.Run(deployment);
        output.WriteLine($"{default(DeploymentCoverage).Add(deployment)}, hash {deployment.Trace.Hash:x16}");
        output.WriteLine(failure is null ? "no violation found" : failure.ToString());
        return failure is null ? 0 : 1;
    }

    private static int RunMany(SortedDictionary<string, ulong> numbers, DeploymentMutant mutant, TextWriter output)
    {
        var (from, seconds) = (numbers.GetValueOrDefault("--from", 1UL), numbers.GetValueOrDefault("--seconds", ulong.MaxValue));
        var seeds = numbers.GetValueOrDefault("--seeds", seconds == ulong.MaxValue ? 100 : ulong.MaxValue);
        var (watch, coverage, failures) = (Stopwatch.StartNew(), default(DeploymentCoverage), 0);
        for (var seed = from; seed - from < seeds && watch.Elapsed.TotalSeconds < seconds; seed++)
        {
            var deployment = new SimulatedDeployment(seed, mutant);
            if (DeploymentSchedules.Run(deployment) is { } failure)
            {
                failures++;
                output.WriteLine(DeploymentSchedules.Describe(seed, deployment, failure));
            }

            coverage = coverage.Add(deployment);
        }

        output.WriteLine($"{coverage}; {failures} failures; {watch.Elapsed.TotalSeconds:F1} s");
        return failures == 0 ? 0 : 1;
    }
}
