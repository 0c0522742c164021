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

    /// <summary>For every other shard, if the store is empty. The lost shard may have released a slot that no directory shows.</summary>
    public OwnedRequest Abandon => Request<ShardAbandon>(
        shard, ShardEncoder.Encode(listing), _version, known.Slots.Ranges.Max(static range => range.Owner.Generation) + 2);

    /// <summary>For every other shard, if the store has the shard's data. Finally for the store itself, in either case.</summary>
    public OwnedRequest Replace => Request<ShardReplace>(shard, ShardEncoder.Encode(listing), _version);

    /// <summary>
    /// For the empty store. All shards offer a new shard 0 their definitions, and one that has missed a change must not undo it.
    /// </summary>
    /// <param name="others">The states of all other shards after <see cref="Abandon"/>.</param>
    public OwnedRequest TakeOver(IReadOnlyList<ShardState> others) => Request<ShardTakeOver>(
        shard,
        ShardEncoder.Encode(others.Aggregate(known, static (merged, other) => merged.Merge(other.Directory))),
        shard == 0 ? others.Max(static other => other.Definitions.Version) : 0);
}
