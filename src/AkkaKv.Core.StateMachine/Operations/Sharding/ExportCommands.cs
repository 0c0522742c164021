using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Sharding;

/// <summary>Replies with the number of the move.</summary>
internal sealed class ShardExport() : ShardOperation(480, "EXPORT shard slots", "Begins a move to another shard.", CommandFlags.Composed)
{
    private protected override string? Run(ref Execution x, ShardState shard)
    {
        var (target, slots) = ((int)x.Integer(2), SlotsAt(x, 3));
        if (shard.Outgoing is not null || !slots.Except(shard.Owned).IsEmpty) return "TRYAGAIN another move has begun meanwhile";
        if (target == shard.Id || !shard.Directory.Members.Contains(target)) return $"ERR shard {target} cannot be the target";
        if (shard.Deferred.ContainsKey(target)) return "TRYAGAIN the target has not confirmed the outcome of the previous move";
        if (x.Log.Staging.IsRestoring) return "TRYAGAIN a restore or an import is running";
        x.Log.Shard = shard with { Outgoing = new OutgoingMove(shard.NumberOf(x.Index), target, slots) };
        x.Reply.Integer(shard.NumberOf(x.Index));
        return null;
    }
}

/// <summary>Marks all keys, so that no lease holder reads the slots once it has acknowledged this entry (rule S3).</summary>
internal sealed class ShardFreeze() : ExportOperation(481, "FREEZE move", "Stops serving the slots of a move.", KeySpec.WholeStore)
{
    private protected override string? Run(ref Execution x, ShardState shard, OutgoingMove move)
    {
        if (move.IsDecided) return Ended;
        x.Log.Shard = shard with { Outgoing = move with { Phase = MovePhase.Frozen } };
        return null;
    }
}

/// <summary>Decides the move. The sender submits this only after the target has sealed its copy (rule S4).</summary>
internal sealed class ShardRelease() : ExportOperation(482, "RELEASE move", "Gives the slots of a move to its target.")
{
    private protected override string? Run(ref Execution x, ShardState shard, OutgoingMove move)
    {
        if (move.Phase != MovePhase.Frozen) return move.Phase == MovePhase.Released ? null : Ended;
        var begun = new LogIndex(move.Number - shard.IndexOffset);
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            // A flush removes keys without writing them, so the copy still has them.
            if (x.Log.Removals.WasReplacedAfter(database, begun)) return "TRYAGAIN a database was flushed meanwhile";
        }

        var slots = shard.Directory.Slots;
        var owner = new SlotOwner(move.Target, 1 + move.Slots.Max(slot => slots[slot].Generation));

        // The target's scripts must read later times than this shard's did (rule R32).
        var releasedAt = Math.Max(x.Now, (x.Log.Parts.ScriptClock.Last / 1000) + 1);
        x.Log.Shard = shard with
        {
            Directory = shard.Directory with { Slots = slots.Assign(move.Slots, owner) },
            Outgoing = move with { Phase = MovePhase.Released, ReleasedAt = releasedAt, Generation = owner.Generation },
            Leftover = shard.Leftover.Union(move.Slots),
            Revision = shard.Revision + 1,
            SlotsChangedAt = x.Index,
            Problem = "",
        };
        x.Log.Databases.NotifyAll();
        x.Log.Databases.Outcomes.Cut();
        return null;
    }
}

/// <summary>The data is the reason, which may be empty.</summary>
internal sealed class ShardAbort() : ExportOperation(483, "ABORT move data", "Serves the slots of a move again, unless they are released.")
{
    private const int ReasonBytesMax = 512;

    private protected override string? Run(ref Execution x, ShardState shard, OutgoingMove move)
    {
        if (move.IsDecided) return null;
        var reason = BoundedText.Utf8(x[3], ReasonBytesMax);
        x.Log.Shard = shard with { Outgoing = move with { Phase = MovePhase.Aborted }, Problem = reason };
        return null;
    }
}

/// <summary>The sender submits this only after the target has logged the outcome.</summary>
internal sealed class ShardFinish() : ExportOperation(484, "FINISH move", "Forgets a move that is released or aborted.")
{
    private protected override string? Run(ref Execution x, ShardState shard, OutgoingMove move)
    {
        if (!move.IsDecided) return Undecided;
        x.Log.Shard = shard with { Outgoing = null };
        return null;
    }

    private protected override string? RunWithoutMove(ref Execution x, ShardState shard)
    {
        var number = x.Integer(2);
        if (shard.Deferred.Values.FirstOrDefault(move => move.Number == number) is not { } deferred) return Ended;
        x.Log.Shard = shard with { Deferred = shard.Deferred.Remove(deferred.Target) };
        return null;
    }
}

/// <summary>Lets moves to other shards begin while the target of a decided move does not confirm it.</summary>
internal sealed class ShardDefer() : ExportOperation(479, "DEFER move", "Sets a decided move aside until its target replies.")
{
    public override int Level => FeatureLevel.V6;

    private protected override string? Run(ref Execution x, ShardState shard, OutgoingMove move)
    {
        if (!move.IsDecided) return Undecided;
        x.Log.Shard = shard with { Outgoing = null, Deferred = shard.Deferred.SetItem(move.Target, move) };
        return null;
    }
}

/// <summary>
/// Replies with the next cursor. The cursor wraps around, and any value is a valid start. From feature level 6, the command stops once it
/// has deleted about the given number of keys. Only a shard with derived state, which needs that level, gives one.
/// </summary>
internal sealed class ShardPurge() : ShardOperation(
    485, "PURGE cursor [keys]", "Deletes some keys of released slots.", CommandFlags.Composed)
{
    /// <summary>The cursor at which a pass over all databases ends.</summary>
    public const int Cursors = Limits.DatabasesMax * KeyTable.PartitionCount;

    /// <summary>The number of keys that one command visits, which takes a few milliseconds.</summary>
    private const int VisitsMax = 4096;

    private protected override string? Run(ref Execution x, ShardState shard)
    {
        if (x.Count > 3 && x.Features.Level < FeatureLevel.V6) return Errors.WrongNumberOfArguments(Name);
        var (keysLeft, visits) = (x.Count > 3 ? x.Integer(3) : VisitsMax, 0);
        var (databases, items) = (x.Log.Databases, new List<Item>());
        var (database, partition) = Math.DivRem(x.Integer(2) % Cursors, KeyTable.PartitionCount);
        var next = 0L;
        if (databases.Find((int)database) is { } keyspace && keyspace.Table.CountIn(shard.Leftover) > 0)
        {
            next = partition;

            // The order of the keys within a partition differs between replicas, so the command stops only between partitions.
            do
            {
                items.Clear();
                next = keyspace.Table.Scan(next, count: 1, timestamp: 0, items);
                visits += items.Count;
                foreach (var item in items)
                {
                    if (!shard.IsLeftover(item.Key)) continue;
                    keyspace.Drop(item);
                    keysLeft--;
                }
            }
            while (next != 0 && keysLeft > 0 && visits < VisitsMax && !x.Log.Loads.IsUsedUp);
        }

        x.Budget.ChargeElements(visits + shard.Leftover.Count);
        var occupied = databases.OccupiedIn(shard.Leftover);
        if (occupied.Count < shard.Leftover.Count) x.Log.Shard = shard with { Leftover = occupied };
        x.Reply.Integer(((next == 0 ? database + 1 : database) * KeyTable.PartitionCount) + next);
        return null;
    }
}

/// <summary>A step of a move at its source. The first argument is the number of the move.</summary>
internal abstract class ExportOperation(int code, string line, string summary, KeySpec keys = default) : ShardOperation(
    code, line, summary, CommandFlags.Composed, keys)
{
    private protected const string Ended = "TRYAGAIN the move has ended";
    private protected const string Undecided = "ERR the move is not decided";

    private protected sealed override string? Run(ref Execution x, ShardState shard) =>
        shard.Outgoing is { } move && move.Number == x.Integer(2) ? Run(ref x, shard, move) : RunWithoutMove(ref x, shard);

    private protected abstract string? Run(ref Execution x, ShardState shard, OutgoingMove move);

    /// <summary>Executes the command if it names another move than the current one.</summary>
    private protected virtual string? RunWithoutMove(ref Execution x, ShardState shard) => Ended;
}
