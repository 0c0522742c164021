using System.Text;
using AkkaKv.Core.Sharding;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Checks I16, that at most one shard serves a slot, in two parts: the committed logs give each slot to one shard, and no replica would
/// serve a read of a slot that its shard's committed log does not serve.
/// </summary>
internal static class OwnershipChecks
{
    private static readonly byte[][] Probes =
        [.. Enumerable.Range(0, ShardedKeys.Slots.Count).Select(static index => Encoding.ASCII.GetBytes(ShardedKeys.ScratchKeyOf(index)))];

    /// <summary>Checks that each slot has one owner, or is released to a shard that has sealed its copy (rule S4).</summary>
    /// <param name="lacksShard">True if a shard is lost, together with its slots.</param>
    public static void CheckLogs(IReadOnlyList<ShardState> shards, bool lacksShard)
    {
        var taken = SlotSet.Empty;
        foreach (var shard in shards)
        {
            var slots = shard.Owned;
            if (shard.Incoming is { IsSealed: true } move && shards.Any(source => HasReleased(source, move)))
                slots = slots.Union(move.Slots);
            if (slots.Intersect(taken) is { IsEmpty: false } shared)
                throw new SafetyViolationException($"I16: shard {shard.Id} and another one both have slots {shared}");
            if (shard.Listing.IsRemoved && !slots.IsEmpty)
                throw new SafetyViolationException($"I17: shard {shard.Id} has left, so it may be shut down, but it has slots {slots}");
            taken = taken.Union(slots);
        }

        if (!lacksShard && SlotSet.All.Except(taken) is { IsEmpty: false } lost)
            throw new SafetyViolationException($"I17: no shard has slots {lost}, or a sealed copy of them");
    }

    /// <summary>Checks rule S3 for the slots that clients use most.</summary>
    public static void CheckReads(SimulatedShard shard, SimulatedServer server)
    {
        if (shard.State is not { } committed || server.Replica is not { } replica) return;
        for (var index = 0; index < Probes.Length; index++)
        {
            var slot = ShardedKeys.Slots[index];
            if (committed.AccessTo(slot) == SlotAccess.Served || replica.State.Shard?.AccessTo(slot) is not (null or SlotAccess.Served))
                continue;
            if (replica.Reads.TryGet(Probes[index], static _ => { }))
                throw new SafetyViolationException($"I16: {server.Id} of {shard} would read slot {slot}, which its shard no longer serves");
        }
    }

    private static bool HasReleased(ShardState source, IncomingMove move) =>
        source.Id == move.Source && source.Deferred.Values.Append(source.Outgoing)
            .Any(outgoing => outgoing?.Phase == MovePhase.Released && outgoing.Number == move.Number);
}
