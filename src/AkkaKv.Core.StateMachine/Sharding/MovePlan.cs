using System.Collections.Immutable;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>Where the slots should be. Only shard 0 changes the plan; each shard then sends away those it should not have.</summary>
/// <param name="Version">The <see cref="ShardState.NumberOf"/> the entry of shard 0's log that wrote the plan.</param>
/// <param name="Goal">The intended shard of each slot. Its generations are unused.</param>
/// <param name="Draining">The shards that leave the deployment once they are empty, or have left it.</param>
/// <param name="BytesPerSecond">The rate at which each shard copies data.</param>
internal sealed record MovePlan(long Version, SlotMap Goal, ImmutableArray<int> Draining, long BytesPerSecond)
{
    public const long DefaultBytesPerSecond = 32 * 1024 * 1024;

    /// <summary>The lowest rate. At this rate a shard still sends about one chunk a second.</summary>
    public const long BytesPerSecondMin = 64 * 1024;

    public static MovePlan Initial { get; } = new(0, SlotMap.Initial, [], DefaultBytesPerSecond);

    /// <summary>Returns the goal in which the shards have equal numbers of slots, and as few slots as possible are reassigned.</summary>
    /// <param name="shards">The shards that may own slots, in ascending order; at least one.</param>
    public SlotMap Balance(IReadOnlyList<int> shards)
    {
        var quotas = shards.Select((_, rank) => (HashSlot.Count / shards.Count) + (rank < HashSlot.Count % shards.Count ? 1 : 0)).ToArray();
        var owners = new int?[HashSlot.Count];
        for (var rank = 0; rank < shards.Count; rank++)
        {
            foreach (var slot in Goal.SlotsOf(shards[rank]).Take(quotas[rank]))
                (owners[slot], quotas[rank]) = (shards[rank], quotas[rank] - 1);
        }

        var vacancies = new Queue<int>(shards.SelectMany((shard, rank) => Enumerable.Repeat(shard, quotas[rank])));
        return new SlotMap(owners.Select((owner, slot) => new SlotRange(slot, slot, new SlotOwner(owner ?? vacancies.Dequeue(), 0))));
    }
}
