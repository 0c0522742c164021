using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;

namespace AkkaKv.Core.Operations.Sharding;

/// <summary>
/// Replies with this shard's time. A source begins a move only after its previous one has ended, so a higher number replaces a lower.
/// </summary>
internal sealed class ShardImport() : ImportOperation(
    486, "IMPORT shard move slots", "Opens the staging area for a move from another shard.", CommandFlags.DenyOutOfMemory)
{
    private protected override string? Run(ref Execution x, ShardState shard, IncomingMove move, StagingArea area)
    {
        x.Reply.Integer(x.Now);
        return null;
    }

    private protected override string? RunWithoutMove(ref Execution x, ShardState shard)
    {
        var move = new IncomingMove((int)x.Integer(2), x.Integer(3), SlotsAt(x, 4));
        if (shard.Listing.IsRemoved) return "TRYAGAIN the shard has been removed";
        if (shard.IsSuspended) return "TRYAGAIN the shard is being replaced";
        if (!shard.Directory.Members.Contains(move.Source)) return "TRYAGAIN the shard does not know the source";
        if (move.Number <= shard.LastImports.GetValueOrDefault(move.Source)) return Ended;
        if ((shard.Incoming?.Source ?? move.Source) != move.Source) return "TRYAGAIN the shard is receiving other slots";
        if (x.Log.Staging.IsRestoring) return "TRYAGAIN a restore or an import is running";
        if (!move.Slots.Intersect(shard.Leftover.Union(shard.Owned)).IsEmpty) return "TRYAGAIN the shard still has keys of these slots";

        x.Log.Staging.BeginMove();
        x.Log.Shard = shard with { Incoming = move, LastImports = shard.LastImports.SetItem(move.Source, move.Number) };
        x.Reply.Integer(x.Now);
        return null;
    }
}

/// <summary>
/// Replies with the offset at which the source must continue, like <see cref="Server.StageAppend"/>. From feature level 6, the reply to
/// empty data is the level. A source asks that before it sends any data, when the reply of a lower level is 0.
/// </summary>
internal sealed class ShardAppend() : ImportOperation(
    487, "APPEND shard move offset data", "Adds the next bytes to the copy of a move.", CommandFlags.DenyOutOfMemory)
{
    private protected override string? Run(ref Execution x, ShardState shard, IncomingMove move, StagingArea area)
    {
        if (x[5].IsEmpty && x.Features.HasPatches)
        {
            x.Reply.Integer(x.Features.Level);
            return null;
        }

        if (!x.Log.IsOffThread && area.Pending.CompletesLongRecord(x[5].Length))
        {
            x.Budget.RefuseAsTooLarge();
            return null;
        }

        if (!move.IsSealed && x.Integer(4) == area.Offset && area.Append(ref x, x[5]) is { } problem)
        {
            Drop(ref x, shard);
            return $"ERR the copy was dropped: {problem}";
        }

        if (!x.Budget.IsRefused) x.Reply.Integer(area.Offset);
        return null;
    }
}

/// <summary>
/// From here on, clients of the slots wait at this shard instead of being redirected. The command marks all keys, so that this holds at
/// every server before the source can redirect a client here.
/// </summary>
internal sealed class ShardSeal() : ImportOperation(
    488, "SEAL shard move length checksum keys", "Verifies that the copy of a move is complete.", keys: KeySpec.WholeStore)
{
    private protected override string? Run(ref Execution x, ShardState shard, IncomingMove move, StagingArea area)
    {
        var keys = x.Integer(6);
        if (!area.IsComplete || area.Offset != x.Integer(4) || area.Checksum != x.Integer(5))
            return "ERR the copy is incomplete or does not match its checksum";
        if (area.Databases.Count != keys || area.Databases.CountIn(move.Slots) != keys)
            return $"ERR the copy has {area.Databases.Count} keys, but the source has {keys}";
        x.Log.Shard = shard with { Incoming = move with { IsSealed = true } };
        return null;
    }
}

/// <summary>Makes the keys of a released move visible. The time is that of the release (rule S5).</summary>
internal sealed class ShardOwn() : ImportOperation(
    489, "OWN shard move generation time", "Begins to serve the slots of a move.", keys: KeySpec.WholeStore)
{
    /// <summary>More keys are inserted off the replication thread. This many take about ten milliseconds.</summary>
    public const int InlineKeysMax = 32 * 1024;

    /// <summary>From level 6, so is more data, because inserting a record copies it.</summary>
    private const int InlineBytesMax = 32 * 1024 * 1024;

    private protected override string? Run(ref Execution x, ShardState shard, IncomingMove move, StagingArea area)
    {
        if (!move.IsSealed) return "ERR the copy is not sealed";
        if (x.Now < x.Integer(5)) return "TRYAGAIN this shard's clock has not reached the time of the release";
        TakeSlots(ref x, shard, x.Integer(4));
        return null;
    }

    /// <summary>Makes the sealed copy visible, unless it refuses the command so that it is repeated on another thread.</summary>
    public static void TakeSlots(ref Execution x, ShardState shard, long generation)
    {
        var area = x.Log.Staging.Area!;
        var isLarge = area.Databases.Count > InlineKeysMax || (x.Features.EstimatesRecords && area.Databases.Memory.Bytes > InlineBytesMax);
        if (!x.Log.IsOffThread && isLarge)
        {
            x.Budget.RefuseAsTooLarge();
            return;
        }

        x.Budget.ChargeElements(area.Databases.Count);
        x.Log.Databases.AddAll(area.Databases, x.Log.Allowance.CommandBytes);
        x.Log.Databases.Outcomes.Cut();
        var slots = shard.Directory.Slots.Assign(shard.Incoming!.Slots, new SlotOwner(shard.Id, generation));
        Drop(ref x, shard with { Directory = shard.Directory with { Slots = slots }, SlotsChangedAt = x.Index });
    }

    /// <summary>Only its source's decision ends a sealed move, so a released move that is gone has been completed.</summary>
    private protected override string? RunWithoutMove(ref Execution x, ShardState shard) =>
        x.Integer(3) <= shard.LastImports.GetValueOrDefault((int)x.Integer(2)) ? null : "ERR the move is unknown";
}

internal sealed class ShardCancel() : ImportOperation(490, "CANCEL shard move", "Drops the copy of an aborted move.")
{
    private protected override string? Run(ref Execution x, ShardState shard, IncomingMove move, StagingArea area)
    {
        Drop(ref x, shard);
        return null;
    }

    /// <summary>The move's IMPORT may still be in flight, and must then be refused.</summary>
    private protected override string? RunWithoutMove(ref Execution x, ShardState shard)
    {
        var (source, number) = ((int)x.Integer(2), x.Integer(3));
        if (number > shard.LastImports.GetValueOrDefault(source))
            x.Log.Shard = shard with { LastImports = shard.LastImports.SetItem(source, number) };
        return null;
    }
}

/// <summary>The target itself submits this. A source can release only a sealed copy, so any other may be dropped (rule S4).</summary>
internal sealed class ShardDiscard() : ImportOperation(503, "DISCARD shard move", "Drops a copy that is not sealed.")
{
    public override int Level => FeatureLevel.V6;

    private protected override string? Run(ref Execution x, ShardState shard, IncomingMove move, StagingArea area)
    {
        if (!move.IsSealed) Drop(ref x, shard);
        return null;
    }
}

/// <summary>A step of a move at its target. The first two arguments are the source and the number of the move.</summary>
internal abstract class ImportOperation(int code, string line, string summary, CommandFlags flags = default, KeySpec keys = default)
    : ShardOperation(code, line, summary, flags | CommandFlags.Composed, keys)
{
    private protected const string Ended = "TRYAGAIN the move has ended";

    private protected sealed override string? Run(ref Execution x, ShardState shard) =>
        shard.Incoming is { } move && move.Source == x.Integer(2) && move.Number == x.Integer(3)
            ? Run(ref x, shard, move, x.Log.Staging.Area!)
            : RunWithoutMove(ref x, shard);

    private protected abstract string? Run(ref Execution x, ShardState shard, IncomingMove move, StagingArea area);

    /// <summary>Executes the command if it names another move than the current one.</summary>
    private protected virtual string? RunWithoutMove(ref Execution x, ShardState shard) => Ended;

    public static void Drop(ref Execution x, ShardState shard)
    {
        x.Log.Staging.EndMove();
        x.Log.Databases.NotifyAll(); // Clients may be blocked on the slots.
        x.Log.Shard = shard with { Incoming = null };
    }
}
