using AkkaKv.Core.Sharding;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>
/// Decides from successive views whether a plan is complete, and describes what remains. A shard that is down delays the completion only if
/// it gains or loses slots.
/// </summary>
/// <param name="start">The directory from before the first view.</param>
internal sealed class PlanProgress(ShardDirectory start)
{
    private readonly HashSet<int> _involved = [.. ShardsThatMoveIn(start)];

    /// <summary>The most keys that were ever left. A shard counts its keys only once it has received the plan.</summary>
    private long _keysPeak;

    /// <summary>Describes the progress from a single view, and therefore without a rate.</summary>
    public static string? Describe(DeploymentView view) => new PlanProgress(view.Directory).Describe(view, TimeSpan.Zero);

    /// <summary>Returns what the plan waits for; null once all slots are in place, the old keys deleted, and the shards agree.</summary>
    /// <param name="elapsed">The time since the first view.</param>
    public string? Describe(DeploymentView view, TimeSpan elapsed)
    {
        // With redis-cluster = off, shard 0 ends the deployment as soon as the last other shard has left.
        if (view.First.Report is { IsReady: true, State: null })
            return null;
        _involved.UnionWith(ShardsThatMoveIn(view.Directory));
        var (slots, keys) = (view.Directory.Misplaced.Count, view.Shards.Sum(static shard => shard.Report?.KeysToSend ?? 0));
        _keysPeak = Math.Max(_keysPeak, keys);
        var waits = view.Shards.Select(shard => DescribeObstacle(view, shard) ?? (slots == 0 ? DescribeCleanup(view, shard) : null))
            .OfType<string>().ToList();
        if (slots > 0)
        {
            var rate = _keysPeak > keys ? FormattableString.Invariant($", {(_keysPeak - keys) / elapsed.TotalSeconds:N0} keys/s") : "";
            var staged = view.Shards.Sum(static shard => shard.Current?.Incoming is null ? 0 : shard.Report!.StagedBytes);
            var transit = staged > 0 ? $", {TextFormat.Bytes(staged)} in transit" : "";
            waits.Insert(0, FormattableString.Invariant($"{slots:N0} slots and {keys:N0} keys left to move{rate}{transit}."));
        }

        return waits.Count == 0 ? null : string.Join(' ', waits);
    }

    /// <summary>Shard 0 counts if a shard leaves, because it must learn that before the shard's servers are stopped.</summary>
    private static IEnumerable<int> ShardsThatMoveIn(ShardDirectory directory) => directory.Misplaced
        .SelectMany(slot => (int[])[directory.Slots[slot].Shard, directory.Plan.Goal[slot].Shard])
        .Concat(directory.Plan.Draining.Intersect(directory.Members).SelectMany(static shard => (int[])[0, shard]));

    private string? DescribeObstacle(DeploymentView view, ShardView shard) => shard.Current switch
    {
        null when _involved.Contains(shard.Id) =>
            $"Waiting for shard {shard.Id}, which is {(shard.Report is null ? "unreachable" : "not ready")}.",
        { } state when view.HasJoined(shard) && state.Directory.Plan.Version < view.Directory.Plan.Version =>
            $"Shard {shard.Id} has not received the plan from shard 0 yet.",
        _ => shard.MoveProblem is { } problem ? $"Shard {shard.Id} is retrying a move that failed: {problem}." : null,
    };

    private static bool IsUp(DeploymentView view, int id) => view.Shards.Any(shard => shard.Id == id && shard.Current is not null);

    private static string? DescribeCleanup(DeploymentView view, ShardView shard) => shard.Current switch
    {
        null => null,
        _ when !view.HasJoined(shard) => null,
        { Leftover.IsEmpty: false } =>
            FormattableString.Invariant($"Shard {shard.Id} is deleting {shard.Report!.LeftoverKeys:N0} moved keys."),

        // A target that is down learns of an aborted move when it returns. It has no other part in the plan.
        { Outgoing: not null } or { Incoming: not null } => $"Shard {shard.Id} is finishing a move.",
        { } state when state.Deferred.Values.Any(move => move.Phase == MovePhase.Released || IsUp(view, move.Target)) =>
            $"Shard {shard.Id} is finishing a move.",
        _ when view.Directory.Plan.Draining.Contains(shard.Id) => $"Shard {shard.Id} is leaving.",
        { Directory: var own } when !own.Misplaced.IsEmpty || own.Members.Except(view.Directory.Members).Any() =>
            $"Shard {shard.Id} has not received the last changes yet.",
        _ => null,
    };
}
