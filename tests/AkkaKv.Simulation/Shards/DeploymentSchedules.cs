using AkkaKv.Core;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Shards;

/// <summary>Runs schedules of a deployment, and describes their failures.</summary>
internal static class DeploymentSchedules
{
    private const ulong SeedsPerMutant = 200;

    /// <summary>Runs a schedule and returns its failure, or null if it passed.</summary>
    public static Exception? Run(SimulatedDeployment deployment)
    {
        try
        {
            deployment.Run();
            return null;
        }
        catch (Exception failure)
        {
            // Any exception from the product or from a checker is a failure of this seed.
            return failure;
        }
    }

    /// <summary>Returns the first seed that catches the mutant, with its failure. The failure is null if no seed does.</summary>
    /// <param name="first">The seed to try before the others.</param>
    public static (ulong Seed, Exception? Failure) FindCatchingSeed(DeploymentMutant mutant, ulong first = 1)
    {
        foreach (var seed in Enumerable.Sequence(1UL, SeedsPerMutant, 1UL).Prepend(first).Distinct())
        {
            if (Run(new SimulatedDeployment(seed, mutant)) is { } failure) return (seed, failure);
        }

        return (0, null);
    }

    /// <summary>Describes a failure, with the command that replays it.</summary>
    public static string Describe(ulong seed, SimulatedDeployment run, Exception failure) =>
        $"seed {seed}: {(failure is SafetyViolationException or InvariantException ? failure.Message : failure)}\n"
        + $"replay: dotnet run --project tests/AkkaKv.Simulation -- shards --seed {seed} --trace"
        + (run.Plan.UsesModuleTypes ? " --module-types" : "") + (run.Search is null ? "" : " --search")
        + (run.Mutant.HasTiering ? " --tiering" : "");
}

/// <summary>What some schedules have exercised together.</summary>
internal readonly record struct DeploymentCoverage(
    int Schedules, long Steps, int Operations, int Transactions, int Redirections, int Pauses, int Moves, int MovedKeys, int Aborts,
    int Removals, int SnapshotsOfMoves, int DefinitionCopies, int AcknowledgedDefinitions, int MergedQueries, int RepeatedQueries)
{
    public DeploymentCoverage Add(SimulatedDeployment run) => new(
        Schedules + 1, Steps + run.Timeline.Steps, Operations + run.Keys.Operations,
        Transactions + run.Clients.Sum(static client => client.Transactions),
        Redirections + run.Clients.Sum(static client => client.Router.Redirections),
        Pauses + run.Clients.Sum(static client => client.Router.Pauses), Moves + run.Checks.MovedKeys.Moves,
        MovedKeys + run.Checks.MovedKeys.Keys, Aborts + run.Checks.Aborts, Removals + run.Stores.Count(run.IsRemoved),
        SnapshotsOfMoves + run.Checks.SnapshotsOfMoves, DefinitionCopies + run.Checks.Definitions.Copies,
        AcknowledgedDefinitions + run.Checks.Definitions.Acknowledged, MergedQueries + (run.Search?.Merged ?? 0),
        RepeatedQueries + (run.Search?.Repeated ?? 0));
}
