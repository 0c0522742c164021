using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.Operations.Sharding;

internal sealed class ShardDescribe() : ShardOperation(476, "DESCRIBE listing", "Updates this shard's servers.", CommandFlags.Composed)
{
    private protected override string? Run(ref Execution x, ShardState shard)
    {
        var listing = ShardDecoder.DecodeListing(x[2])! with { Version = shard.NumberOf(x.Index), IsRemoved = shard.Listing.IsRemoved };
        x.Log.Shard = shard with { Directory = shard.Directory.With(shard.Id, listing), Revision = shard.Revision + 1 };

        // After a recovery, the other shards may hold definitions that shard 0 has lost.
        if (listing.Cluster != shard.Listing.Cluster) x.RaiseDefinitionVersion();
        return null;
    }
}

internal sealed class ShardLearn() : ShardOperation(
    477, "LEARN directory", "Merges another shard's directory into this one's.", CommandFlags.Composed)
{
    private protected override string? Run(ref Execution x, ShardState shard)
    {
        var other = ShardDecoder.DecodeDirectory(x[2])!;
        if (other.Deployment != shard.Directory.Deployment) return "ERR this shard belongs to another deployment";
        var merged = shard.Directory.Merge(other, shard.Id);

        // A removed shard may be shut down before it has reached all others, so shard 0 repeats the news.
        var repeats = shard.Id == 0 && shard.Directory.Members.Any(member => merged.Shards[member].IsRemoved);
        if (repeats && x.Features.HasShardRepair && merged.Plan.Goal.Ranges.Any(range => merged.Shards[range.Owner.Shard].IsRemoved))
            merged = merged with { Plan = merged.WithoutRemovedTargets(merged.Plan) with { Version = shard.NumberOf(x.Index) } };
        var mustSuspend = x.Features.HasShardRepair && shard.Listing.HasJoined
            && (shard.IsReplacedIn(other, shard.Listing.Cluster) || shard.IsOutdatedBy(other));
        x.Log.Shard = shard with
        {
            Directory = merged,
            Revision = shard.Revision + (repeats ? 1 : 0),
            IsSuspended = shard.IsSuspended || mustSuspend,
        };
        return null;
    }
}

/// <summary>
/// The shard itself logs its removal, and then refuses all moves. Otherwise a source with an outdated plan could still give it slots.
/// </summary>
internal sealed class ShardLeave() : ShardOperation(478, "LEAVE", "Removes this drained shard from its deployment.", CommandFlags.Composed)
{
    public static bool IsDue(ShardState shard) =>
        shard.Directory.Plan.Draining.Contains(shard.Id)
        && shard is { Listing.IsRemoved: false, IsMoving: false, IsSuspended: false, Owned.IsEmpty: true };

    private protected override string? Run(ref Execution x, ShardState shard)
    {
        if (!IsDue(shard)) return "TRYAGAIN the shard has not been drained";
        var directory = shard.Directory.With(shard.Id, shard.Listing with { IsRemoved = true });
        x.Log.Shard = shard with { Directory = directory, Revision = shard.Revision + 1 };
        return null;
    }
}
