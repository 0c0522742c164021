using System.Buffers.Binary;
using System.Collections.Immutable;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// What one shard knows of the deployment (rule S2). Every shard stores a copy in its log. Each part has one writer and a version, so
/// copies merge to the same result in any order.
/// </summary>
/// <param name="Deployment">Identifies the deployment. It derives from the cluster id that shard 0 had when it was created.</param>
/// <param name="Shards">The listings by shard id. Ids are never reused.</param>
/// <param name="Slots">The owners of the slots. It is authoritative for the shard's own slots, and a hint for all others.</param>
internal sealed record ShardDirectory(ClusterId Deployment, ImmutableArray<ShardListing> Shards, SlotMap Slots, MovePlan Plan)
{
    /// <summary>The most shards, including removed ones.</summary>
    public const int ShardsMax = 1024;

    /// <summary>The ids of the shards that have not been removed.</summary>
    public IEnumerable<int> Members => Enumerable.Range(0, Shards.Length).Where(shard => !Shards[shard].IsRemoved);

    /// <summary>The ids of the shards to which a plan may assign slots.</summary>
    public IEnumerable<int> Assignable => Members.Where(shard => Shards[shard].HasJoined && !Plan.Draining.Contains(shard));

    /// <summary>The slots that are not yet where the plan wants them.</summary>
    public SlotSet Misplaced => SlotSet.All.Except(
        Slots.Combine(Plan.Goal, static (owner, goal) => new SlotOwner(owner.Shard == goal.Shard ? 0 : 1, 0)).SlotsOf(0));

    /// <summary>Returns the directory of a deployment whose only shard is the given one.</summary>
    public static ShardDirectory Of(ShardListing only) => new(only.Cluster, [only], SlotMap.Initial, MovePlan.Initial);

    /// <summary>A store may found a deployment again, and the removed shards of its earlier one must not pass for the new ones.</summary>
    public ShardDirectory FoundedAt(LogIndex index)
    {
        var bytes = Deployment.Value.ToByteArray();
        BinaryPrimitives.WriteInt64LittleEndian(bytes, BinaryPrimitives.ReadInt64LittleEndian(bytes) ^ index.Value);
        return this with { Deployment = new ClusterId(new Guid(bytes)) };
    }

    /// <summary>Returns true for the first store of shard 0, of whose id <see cref="FoundedAt"/> keeps the second half.</summary>
    public bool WasFoundedBy(ClusterId store) =>
        Deployment.Value.ToByteArray().AsSpan(sizeof(long)).SequenceEqual(store.Value.ToByteArray().AsSpan(sizeof(long)));

    public ShardDirectory With(int shard, ShardListing listing) => this with { Shards = Shards.SetItem(shard, listing) };

    /// <summary>Returns the plan in which the slots of a shard are spread over the others, and the shard then leaves.</summary>
    public MovePlan PlanWithout(int shard)
    {
        var plan = Plan.Draining.Contains(shard) ? Plan : Plan with { Draining = Plan.Draining.Add(shard) };
        return plan.Goal.SlotsOf(shard).IsEmpty ? plan : plan with { Goal = plan.Balance([.. (this with { Plan = plan }).Assignable]) };
    }

    /// <summary>Returns the plan in which no slot moves, and no further shard leaves.</summary>
    public MovePlan PlanWithoutMoves() => WithoutRemovedTargets(Plan with
    {
        Goal = Slots.Combine(Slots, static (owner, _) => new SlotOwner(owner.Shard, 0)),
        Draining = Plan.Draining.RemoveAll(shard => !Shards[shard].IsRemoved),
    });

    /// <summary>
    /// Corrects a plan that assigns slots to a shard which has left before it learned that its removal was cancelled. Those slots stay with
    /// their owner, or go to shard 0 if the owner is leaving too.
    /// </summary>
    public MovePlan WithoutRemovedTargets(MovePlan plan) => plan with
    {
        Goal = plan.Goal.Combine(Slots, (goal, owner) => !Shards[goal.Shard].IsRemoved ? goal
            : new SlotOwner(Shards[owner.Shard].IsRemoved || plan.Draining.Contains(owner.Shard) ? 0 : owner.Shard, 0)),
    };

    /// <summary>Merges as someone outside the deployment does, for whom the newer owner of every slot wins.</summary>
    public ShardDirectory Merge(ShardDirectory other) => Merge(other, self: -1);

    /// <summary>Returns this directory with the newer parts of another. A shard never gains or loses a slot this way (rule S1).</summary>
    /// <param name="self">The shard that stores this copy.</param>
    public ShardDirectory Merge(ShardDirectory other, int self) => new(
        Deployment,
        [
            .. Shards.Select((own, id) => id < other.Shards.Length && other.Shards[id].IsNewerThan(own) ? other.Shards[id] : own),
            .. other.Shards.Skip(Shards.Length),
        ],
        Slots.Combine(
            other.Slots, (own, others) => others.Generation > own.Generation && own.Shard != self && others.Shard != self ? others : own),
        other.Plan.Version > Plan.Version ? other.Plan : Plan);
}
