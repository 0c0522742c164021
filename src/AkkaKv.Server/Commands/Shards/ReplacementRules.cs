using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Decides whether a store can take the place of a shard.</summary>
internal static class ReplacementRules
{
    /// <summary>Returns why it cannot, and what to do; null if it can.</summary>
    /// <param name="alsoLost">The other shards that the operator has declared lost.</param>
    public static string? FindProblem(DeploymentView view, int id, ClusterFacts store, IReadOnlyCollection<int> alsoLost)
    {
        if (view.Shards.FirstOrDefault(shard => shard.Id == id) is not { } replaced || !view.HasJoined(replaced))
            return $"The deployment has no shard {id}, or it has never joined; see `akkakv shard list`.";
        if (store.Report is not { IsReady: true, Listing: { } listing })
            return $"The store at {store.Server} is not ready: {store.Report.NotReadyReason}.";
        var others = view.Shards.Where(shard => shard.Id != id && view.HasJoined(shard)).ToList();
        if (others.TrueForAll(static shard => shard.Current is null))
            return "No other shard is reachable. Name one with --servers.";
        var reports = others.Select(static shard => shard.Report).Append(store.Report);
        if (reports.Any(static report => report is { IsReady: true, Features.HasShardRepair: false }))
            return "All servers of all shards, and of the new store, must run release 0.3.0 or later.";
        if (replaced is { Current.IsSuspended: false, Report.Listing: { } running } && running.Cluster != listing.Cluster)
            return $"Shard {id} is running at {running.Primary.ClientAddress}. Stop it for good, or use `akkakv shard remove {id}`.";
        var lost = others.Where(shard => alsoLost.Contains(shard.Id)).Prepend(replaced);
        if (lost.Select(shard => FindSurvivor(view, shard, listing.Cluster)).OfType<string>().FirstOrDefault() is { } alive)
            return $"{alive} To give that data up instead, stop the server first.";
        if (id != 0 && store.Report.State is not { HasDefinitions: true } && view.First.Current is not { IsSuspended: false })
            return "The store needs the users and functions of shard 0, which is down. Start or replace shard 0 first.";
        return store.Report.State is { } state
            ? FindUnfit(view, id, state, store, others)
            : AdmissionRules.FindContent(store) ?? FindUnreachable(id, others.Where(shard => !alsoLost.Contains(shard.Id)));
    }

    /// <summary>A server that has restarted without its majority may know neither its shard nor the current users.</summary>
    /// <param name="successor">The new store. It may run at the old addresses, or be the listed store at new ones.</param>
    private static string? FindSurvivor(DeploymentView view, ShardView shard, ClusterId successor) => shard switch
    {
        { Report.IsReady: true } => null,
        { Report: { MayHaveShardData: true } report } when report.Listing?.Cluster != successor =>
            $"A server of shard {shard.Id} answers, and may have its data. It reports: {report.NotReadyReason}.",
        { Refusal: { } refusal } when view.Directory.Shards[shard.Id].Cluster != successor =>
            $"A server of shard {shard.Id} accepts connections, and may have its data: {refusal}. `akkakv status` says what to do.",
        _ => null,
    };

    /// <summary>The store may be an old copy, from before slots were moved.</summary>
    private static string? FindUnfit(DeploymentView view, int id, ShardState state, ClusterFacts store, List<ShardView> others)
    {
        if (state.Directory.Deployment != view.Directory.Deployment)
            return $"The store at {store.Server} is shard {state.Id} of another deployment.";
        if (state.Id != id)
            return $"The store at {store.Server} is shard {state.Id}, not shard {id}.";
        var moving = state.Incoming is { IsSealed: true } sealedCopy ? sealedCopy.Slots : SlotSet.Empty;
        var doubled =
            others.Aggregate(SlotSet.Empty, (all, shard) => all.Union(shard.Current?.Owned ?? SlotSet.Empty)).Intersect(state.Owned);
        var listed = view.Directory.Merge(state.Directory).Slots.SlotsOf(id);
        return doubled.Union(state.Owned.Except(listed)).Union(listed.Except(state.Owned).Except(moving)) is { IsEmpty: false } changed
            ? $"The slots {TextFormat.Ranges(changed)} have moved since the data of the store at {store.Server} was written. Make it "
                + "a separate store with `akkakv recover --detach`, back that up, and replace the shard with an empty store and --from."
            : null;
    }

    /// <summary>Only the other shards know which slots they have received from the lost one.</summary>
    private static string? FindUnreachable(int id, IEnumerable<ShardView> others) =>
        others.FirstOrDefault(static shard => shard.Current is null) is { } down
            ? $"Shard {down.Id} is down too, and may have slots of shard {id}. Start it, or if its data is lost as well, pass "
                + $"--also-lost {down.Id} and replace it next."
            : null;
}
