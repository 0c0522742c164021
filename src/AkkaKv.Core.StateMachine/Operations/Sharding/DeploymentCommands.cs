using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Sharding;

internal sealed class ShardCreate() : ShardOperation(
    470, "CREATE listing", "Makes this store shard 0 of a new deployment, with all slots.", CommandFlags.None)
{
    private protected override string? Run(ref Execution x, ShardState shard) =>
        shard.Id == 0 ? null : $"ERR this store is already shard {shard.Id} of a deployment";

    private protected override string? RunOutsideDeployment(ref Execution x)
    {
        if (DefinitionLimit.CheckFirstShard(x.Log) is { } error) return error;
        var listing = ShardDecoder.DecodeListing(x[2])! with { Version = x.Index.Value, IsRemoved = false };
        var directory = ShardDirectory.Of(listing);
        if (x.Features.HasShardRepair) directory = directory.FoundedAt(x.Index);
        x.Log.Shard = new ShardState(0, directory);
        return null;
    }
}

internal sealed class ShardDissolve() : ShardOperation(
    498, "DISSOLVE", "Makes the last shard of a deployment a plain store again.", CommandFlags.Composed)
{
    public override int Level => FeatureLevel.V6;

    /// <summary>A deployment that has never had a second shard is about to get one.</summary>
    public static bool IsPossible(ShardState shard) => shard is { Id: 0, IsMoving: false, IsSuspended: false, Directory.Shards.Length: > 1 }
        && shard.Directory.Members.Count() == 1 && shard.Owned.Count == HashSlot.Count;

    private protected override string? Run(ref Execution x, ShardState shard)
    {
        if (!IsPossible(shard)) return "TRYAGAIN the deployment has other shards";
        x.SetTable(SystemTables.ConfiguredUsers, default);
        x.Log.Shard = null;
        return null;
    }

    private protected override string? RunOutsideDeployment(ref Execution x) => null;
}

/// <summary>Replies with the new shard's id and the directory, which are the arguments of <see cref="ShardJoin"/>.</summary>
internal sealed class ShardAdd() : PlanOperation(471, "ADD listing", "Lists another store as a shard without slots.")
{
    private protected override string? Change(ref Execution x, ref ShardDirectory directory)
    {
        var (listing, shards) = (ShardDecoder.DecodeListing(x[2])!, directory.Shards);
        var id = directory.Members.FirstOrDefault(member => shards[member].Cluster == listing.Cluster, shards.Length);
        if (id == ShardDirectory.ShardsMax) return $"ERR a deployment cannot have more than {id} shards, including removed ones";
        if (id == shards.Length) directory = directory with { Shards = shards.Add(new ShardListing(listing.Cluster, listing.Servers)) };
        x.Reply.Array(2);
        x.Reply.Integer(id);
        x.Reply.Bulk(ShardEncoder.Encode(directory));
        return null;
    }
}

internal sealed class ShardJoin() : JoinOperation(472, "JOIN shard directory", "Makes this empty store a shard of a deployment.")
{
    private protected override string? FindProblem(int id, ShardDirectory directory) =>
        directory.Shards.ElementAtOrDefault(id) is { HasJoined: false, IsRemoved: false } && directory.Slots.SlotsOf(id).IsEmpty
            ? null
            : $"ERR the directory has no new shard {id}";

    private protected override ShardState CreateState(in Execution x, int id, ShardDirectory directory) => new(id, directory);
}

internal sealed class ShardRebalance() : PlanOperation(
    473, "REBALANCE [bytes-per-second]", "Plans an equal number of slots for every shard.")
{
    private protected override string? Change(ref Execution x, ref ShardDirectory directory)
    {
        directory = WithPlan(x, directory, directory.Plan with { Goal = directory.Plan.Balance([.. directory.Assignable]) }, rateIndex: 2);
        return null;
    }
}

internal sealed class ShardRemove() : PlanOperation(
    474, "REMOVE shard [bytes-per-second]", "Plans the removal of a shard, whose slots go to the others.")
{
    private protected override string? Change(ref Execution x, ref ShardDirectory directory)
    {
        var id = (int)x.Integer(2);
        if (id == 0) return "ERR shard 0 cannot be removed, because it keeps the plan and the users";
        if (id >= directory.Shards.Length) return $"ERR there is no shard {id}";
        if (!directory.Shards[id].HasJoined)
        {
            // No plan has assigned slots to the shard, so it needs no draining, and may well be unreachable.
            directory = directory.With(id, directory.Shards[id] with { IsRemoved = true });
            return null;
        }

        directory = WithPlan(x, directory, directory.PlanWithout(id), rateIndex: 3);
        return null;
    }
}

/// <summary>From feature level 6, it cancels the removal of that shard.</summary>
internal sealed class ShardMove() : PlanOperation(475, "MOVE slots shard [bytes-per-second]", "Plans to move slots to a shard.")
{
    private protected override string? Change(ref Execution x, ref ShardDirectory directory)
    {
        var (id, plan) = ((int)x.Integer(3), directory.Plan);
        if (!x.Features.HasShardRepair && !directory.Assignable.Contains(id))
            return $"ERR shard {id} does not exist, has not joined yet, or is being removed";
        if (directory.Shards.ElementAtOrDefault(id) is not { HasJoined: true, IsRemoved: false })
            return $"ERR shard {id} does not exist, has not joined yet, or has been removed";
        plan = plan with { Goal = plan.Goal.Assign(SlotsAt(x, 2), new SlotOwner(id, 0)), Draining = plan.Draining.Remove(id) };
        directory = WithPlan(x, directory, plan, rateIndex: 4);
        return null;
    }
}

/// <summary>What <c>akkakv shard cancel</c> sends. SHARD CANCEL is a step of a single move, see <see cref="ShardCancel"/>.</summary>
internal sealed class ShardStop() : PlanOperation(
    497, "STOP [bytes-per-second]", "Plans to leave all slots where they are, and cancels the removals of shards.")
{
    public override int Level => FeatureLevel.V6;

    private protected override string? Change(ref Execution x, ref ShardDirectory directory)
    {
        directory = WithPlan(x, directory, directory.PlanWithoutMoves(), rateIndex: 2);
        return null;
    }
}

/// <summary>A change to the parts of the directory that shard 0 writes.</summary>
internal abstract class PlanOperation(int code, string line, string summary) : ShardOperation(code, line, summary, CommandFlags.None)
{
    private protected sealed override string? Run(ref Execution x, ShardState shard)
    {
        var directory = shard.Directory;
        if (shard.Id != 0) return $"ERR only shard 0, at {directory.Shards[0].Primary.ClientAddress}, changes the deployment";
        x.Budget.ChargeElements(HashSlot.Count);
        if (Change(ref x, ref directory) is { } error) return error;
        x.Log.Shard = shard with { Directory = directory, Revision = shard.Revision + 1 };
        return null;
    }

    /// <summary>Changes the directory, or returns an error.</summary>
    private protected abstract string? Change(ref Execution x, ref ShardDirectory directory);

    /// <param name="rateIndex">The index of the optional argument with the rate.</param>
    private protected static ShardDirectory WithPlan(in Execution x, ShardDirectory directory, MovePlan plan, int rateIndex)
    {
        var rate = rateIndex < x.Count ? x.Integer(rateIndex) : MovePlan.DefaultBytesPerSecond;
        return directory with { Plan = plan with { Version = x.Log.Shard!.NumberOf(x.Index), BytesPerSecond = rate } };
    }
}
