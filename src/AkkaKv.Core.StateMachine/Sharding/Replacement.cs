using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Core.Sharding;

/// <summary>The commands with which an operator puts a store in the place of a shard (rule S7).</summary>
/// <param name="known">The merged directories of the shards that can be reached.</param>
/// <param name="listing">The store's servers.</param>
internal sealed class Replacement(ShardDirectory known, int shard, ShardListing listing)
{
    /// <summary>The highest version that a replacement may have. It leaves room to add log indexes.</summary>
    public const long VersionMax = long.MaxValue / 8;

    /// <summary>The former store may have continued without reaching any shard, and may be recovered once more.</summary>
    private readonly long _version = Math.Max(known.Shards[shard].Version, shard == 0 ? known.Plan.Version : 0)
        + (2 * Limits.RecoveryIndexGap);

    /// <summary>For every other shard, if the store has the shard's data. Finally for the store itself, in either case.</summary>
    public OwnedRequest Replace => Request<ShardReplace>(shard, ShardEncoder.Encode(listing), _version);

    /// <summary>For every other shard, if the store is empty.</summary>
    /// <param name="others">The states of all other shards, including the receiver, before any of them gets this command.</param>
    public OwnedRequest Abandon(ShardState receiver, IReadOnlyList<ShardState> others)
    {
        // The lost shard may have released a slot that no directory shows.
        var generation = known.Slots.Ranges.Max(static range => range.Owner.Generation) + 2;
        var aborted = CopyAt(receiver) is { } copy && IsSuperseded(copy, receiver, others) ? copy.Number : 0;
        return Request<ShardAbandon>(shard, ShardEncoder.Encode(listing), _version, generation, aborted);
    }

    /// <summary>
    /// For the empty store. All shards offer a new shard 0 their definitions, and one that has missed a change must not undo it.
    /// </summary>
    /// <param name="others">The states of all other shards after <see cref="Abandon"/>.</param>
    public OwnedRequest TakeOver(IReadOnlyList<ShardState> others) => Request<ShardTakeOver>(
        shard,
        ShardEncoder.Encode(others.Aggregate(known, static (merged, other) => merged.Merge(other.Directory))),
        shard == 0 ? others.Max(static other => other.Definitions.Version) : 0);

    /// <summary>Returns the sealed copy that a shard has received from the lost one; null if it has none.</summary>
    private IncomingMove? CopyAt(ShardState state) => state.Incoming is { IsSealed: true } copy && copy.Source == shard ? copy : null;

    /// <summary>Returns true if the lost shard has since sent one of the slots to a third shard, and thus has aborted this move.</summary>
    private bool IsSuperseded(IncomingMove copy, ShardState holder, IReadOnlyList<ShardState> others) =>
        !copy.Slots.Except(known.Slots.SlotsOf(shard)).Except(known.Slots.SlotsOf(holder.Id)).IsEmpty
        || others.Any(other => CopyAt(other) is { } later && later.Number > copy.Number && !later.Slots.Intersect(copy.Slots).IsEmpty);
}
