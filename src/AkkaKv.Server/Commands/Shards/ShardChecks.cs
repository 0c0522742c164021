using AkkaKv.Core.Sharding;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>What <c>status</c> and <c>doctor</c> find in the slots and moves of a deployment.</summary>
internal static class ShardChecks
{
    private const string LinkAdvice = "Check that both shards are up, that their stream ports are open to each other, and their logs.";

    /// <summary>Returns the findings that two views share. Every move passes through states that are faults only if they last.</summary>
    public static IEnumerable<Finding> Run(DeploymentView earlier, DeploymentView view)
    {
        if (view.Unowned.Intersect(earlier.Unowned) is { IsEmpty: false } unowned)
        {
            yield return new(
                Severity.Problem, $"No shard serves the slots {TextFormat.Ranges(unowned)}",
                $"A move has released them, but its target has not taken them. {LinkAdvice} If the target was recovered from data "
                + "that is older than the move, see `akkakv shard replace`.");
        }

        if (view.Doubled.Intersect(earlier.Doubled) is { IsEmpty: false } doubled)
        {
            yield return new(
                Severity.Problem, $"Two shards have the slots {TextFormat.Ranges(doubled)}",
                "One of them was recovered from data that is older than a move. Stop it, and replace it: see `akkakv shard replace`.");
        }

        var lasting = earlier.Shards.SelectMany(shard => Check(earlier, shard)).ToHashSet();
        foreach (var finding in view.Shards.SelectMany(shard => Check(view, shard)).Where(lasting.Contains))
            yield return finding;
    }

    private static IEnumerable<Finding> Check(DeploymentView view, ShardView shard)
    {
        var id = shard.Id;
        if (!view.HasJoined(shard))
        {
            yield return new(
                Severity.Warning, $"Shard {id} has not joined", $"Run `akkakv shard add` again, or `akkakv shard remove {id}`.");
        }
        else if (shard.Current is { IsSuspended: true })
        {
            yield return new(
                Severity.Problem, $"Shard {id} serves no slots: its replacement is incomplete, or its data is older than a move",
                $"Run `akkakv shard replace {id} ADDRESS` with the address of one of its servers.");
        }
        else if (shard.MoveProblem is { } problem)
        {
            yield return new(
                Severity.Problem, $"Shard {id} cannot move its slots: {problem}",
                "It keeps serving them, and retries. Remove the cause, or give up with `akkakv shard cancel`.");
        }
        else if ((shard.Current?.Deferred.Values.FirstOrDefault() ?? shard.Current?.Outgoing) is { Phase: not MovePhase.Copying } move)
        {
            yield return new(
                Severity.Problem, $"Move {move.Number} from shard {id} to shard {move.Target} does not finish", LinkAdvice);
        }
        else if (shard.Current?.Directory.Plan.Version < view.Directory.Plan.Version)
        {
            yield return new(Severity.Problem, $"Shard {id} has not received the plan from shard 0", LinkAdvice);
        }
    }
}
