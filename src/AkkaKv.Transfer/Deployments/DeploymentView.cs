using System.Collections.Immutable;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>The result of querying one shard.</summary>
/// <param name="Report">Null if no server of the shard answered.</param>
/// <param name="Failure">Why there is no report; otherwise null.</param>
internal sealed record ShardView(int Id, ShardReport? Report, string? Failure = null)
{
    /// <inheritdoc cref="ShardClient.Refusal"/>
    public ServerFailure? Refusal { get; init; }

    /// <summary>The shard's own state, if a ready server has reported one.</summary>
    public ShardState? Current => Report is { IsReady: true } ? Report.State : null;

    /// <summary>Why the shard's moves fail; null if they do not, or if it has nothing to send.</summary>
    public string? MoveProblem => Current is { IsStuck: true } state ? state.Problem : null;
}

/// <summary>The reports of all shards of a deployment. They are taken at nearly the same time, but are no snapshot.</summary>
/// <param name="Directory">The merged directories of all shards that answered.</param>
/// <param name="Shards">The shards that have not been removed, in the order of their ids.</param>
internal sealed record DeploymentView(ShardDirectory Directory, ImmutableArray<ShardView> Shards)
{
    /// <summary>Shard 0, which writes the plan and is never removed.</summary>
    public ShardView First => Shards[0];

    /// <summary>The slots that no shard serves, without those of shards that are down.</summary>
    public SlotSet Unowned => Shards.Aggregate(SlotSet.All, (rest, shard) => rest.Except(SlotsOf(shard)));

    /// <summary>The slots that several shards own. The reports are no snapshot, so a move can make it seem so for a moment.</summary>
    public SlotSet Doubled
    {
        get
        {
            var seen = SlotSet.Empty;
            var doubled = SlotSet.Empty;
            foreach (var owned in Shards.Select(static shard => shard.Current?.Owned ?? SlotSet.Empty))
            {
                doubled = doubled.Union(seen.Intersect(owned));
                seen = seen.Union(owned);
            }

            return doubled;
        }
    }

    /// <summary>Shard 0 decides, because a new shard counts itself as joined even if it reaches no other.</summary>
    public bool HasJoined(ShardView shard) =>
        (First.Current?.Directory ?? Directory).Shards.ElementAtOrDefault(shard.Id)?.HasJoined == true;

    public SlotSet SlotsOf(ShardView shard) => shard.Current?.Owned ?? Directory.Slots.SlotsOf(shard.Id);

    public ShardListing ListingOf(ShardView shard) => shard.Report?.Listing ?? Directory.Shards[shard.Id];

    /// <summary>Returns the shard's leader; null if the shard is down.</summary>
    public ShardServer? LeaderOf(ShardView shard) => shard.Report is { IsReady: true } ? ListingOf(shard).Primary : null;

    /// <summary>Returns what the shard does, in a few words.</summary>
    public string StateOf(ShardView shard)
    {
        var phase = !HasJoined(shard) ? "joining" : Directory.Plan.Draining.Contains(shard.Id) ? "draining" : null;
        var activity = shard switch
        {
            { Report: null } => "unreachable",
            { Report.IsReady: false } => "not ready",
            { Current.IsSuspended: true } => "suspended",
            { Current.Outgoing: { } move } => $"moving slots to {move.Target}",
            { Current.Incoming: { } move } => $"receiving slots from {move.Source}",
            { Current: { Leaving.IsEmpty: false } state } => $"moving slots to {state.Directory.Plan.Goal[state.Leaving.First()].Shard}",
            { Current.Leftover.IsEmpty: false } => "deleting moved keys",
            _ => null,
        };
        return phase is not null && activity is not null ? $"{phase}, {activity}" : phase ?? activity ?? "serving";
    }
}
