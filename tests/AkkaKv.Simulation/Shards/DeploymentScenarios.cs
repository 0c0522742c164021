using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Simulation.Shards;

/// <summary>Scripted runs of three stores, for situations that random schedules rarely reach.</summary>
internal static class DeploymentScenarios
{
    private const int Slot = 0;

    /// <summary>Rule S5. A key expires each millisecond, so some do after they were copied and before their slot is released.</summary>
    public static void KeysExpireWhileTheyMoveToALateClock(SimulatedDeployment deployment)
    {
        var source = deployment.Stores[0];
        foreach (var server in source.Cluster.Servers) server.Clock.Shift(500);
        deployment.Assemble();
        for (var milliseconds = 1; milliseconds <= 200; milliseconds++)
            source.Submit(source.Leader!, $"SET {{{HashSlot.TagFor(Slot)}}}{milliseconds} value PX {milliseconds}");
        deployment.Change(Request<ShardMove>(Slot, 1));
    }

    /// <summary>Shard 1 follows an outdated plan, and offers a slot to shard 2 after that has left.</summary>
    public static void SourceMissesTheRemovalOfItsTarget(SimulatedDeployment deployment)
    {
        deployment.Assemble();
        deployment.Change(Request<ShardMove>(Slot, 1));
        deployment.Settle();
        var shards = deployment.Stores.OrderBy(static store => store.State!.Id).ToList();
        var (first, source, target, links) = (shards[0], shards[1], shards[2], deployment.Links);

        links.Cut(source, target);
        deployment.Change(Request<ShardMove>(Slot, 2));
        deployment.RunUntil(() => source.State!.Outgoing is null ? "the move has not begun" : null);
        links.Cut(first, source);
        links.Cut(target, source);
        deployment.Change(Request<ShardRemove>(2));
        deployment.RunUntil(() => target.State!.Listing.IsRemoved ? null : "shard 2 has not left");
        links.Cut(source, target, isCut: false);
        deployment.RunFor(AgentContext.CallTimeout.TotalMilliseconds + 1_000);
        links.RestoreLinks();
    }
}
