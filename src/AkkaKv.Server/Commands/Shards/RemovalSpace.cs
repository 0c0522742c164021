using AkkaKv.Core.Replication;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Estimates whether the other shards have room for the data of one that is to be removed.</summary>
internal static class RemovalSpace
{
    /// <summary>Returns why the data does not fit, and what to do; null if it does, or if that is unknown.</summary>
    /// <param name="readMemory">Returns the memory of a shard that is up.</param>
    public static string? FindProblem(DeploymentView view, int removed, Func<int, StoreMemory> readMemory)
    {
        if (removed == 0 || view.Shards.FirstOrDefault(shard => shard.Id == removed) is not { Current.Owned.IsEmpty: false } source)
            return null;
        var (goal, slots) = (view.Directory.PlanWithout(removed).Goal, source.Current.Owned);
        foreach (var target in view.Shards.Where(shard => shard.Id != removed && shard.Current is not null))
        {
            var needed = source.Report!.MemoryBytes * slots.Intersect(goal.SlotsOf(target.Id)).Count / slots.Count;
            if (needed == 0 || readMemory(target.Id) is not { Max: > 0, Evicts: false } memory)
                continue;
            var room = Math.Max(0, StagingLimits.MaxForMoves(memory.Max) - memory.Used + target.Report!.StagedBytes);
            if (needed > room)
            {
                return $"Shard {target.Id} would receive about {TextFormat.Bytes(needed)} from shard {removed}, but has room for "
                    + $"{TextFormat.Bytes(room)}. Raise its {memory.Setting}, give it an eviction policy, or first assign the slots to "
                    + "other shards with `akkakv shard move`.";
            }
        }

        return null;
    }
}
