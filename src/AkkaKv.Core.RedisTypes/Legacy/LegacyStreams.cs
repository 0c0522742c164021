using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Legacy;

/// <summary>How stream commands below level 3 treat pending entries.</summary>
internal static class LegacyStreams
{
    /// <summary>DELREF of XTRIM and XADD removes everything pending before the first entry that remains.</summary>
    public static StreamValue RemoveReferences(StreamValue stream, long trimmed)
    {
        var end = trimmed == stream.Count ? stream.Metadata.Last.Next : StreamValue.IdAt(stream.Elements.At(trimmed));
        var groups = stream.Metadata.Groups;
        foreach (var group in StreamGroup.In(groups)) groups = (group with { All = groups }).RemovePending(StreamId.Zero, end).All;
        return stream.WithGroups(groups);
    }

    /// <summary>ACKED of XTRIM and XADD examines a limited number of entries, and keeps the rest.</summary>
    public static long RemoveUnreferenced(ref Execution x, ref StreamValue stream, long count, long scansMax)
    {
        var scansLeft = Math.Min(scansMax, Limits.DeliveriesMax / (1 + StreamGroup.CountIn(stream.Metadata.Groups)));
        x.Budget.ChargeElements(ElementReplies.WorkOfLookup * scansLeft);
        var removed = 0;
        for (var cursor = stream.Elements.First; cursor.IsFound && removed < count && scansLeft-- > 0; cursor.MoveNext())
        {
            var id = StreamValue.IdAt(cursor);
            if (stream.IsNeeded(id)) continue;
            stream = stream with { Elements = stream.Find(id).Remove() };
            removed++;
        }

        return removed;
    }

    /// <summary>ACKED of XDELEX and XACKDEL ignores references to an entry that does not exist.</summary>
    public static bool IsReferenced(StreamValue stream, StreamId id) => stream.Find(id).IsFound && stream.IsNeeded(id);

    /// <summary>CLAIM of XREADGROUP delivers in the order of ids, and removes deleted entries from the pending list.</summary>
    public static void Claim(
        StreamDelivery delivery, StreamValue stream, ref StreamGroup group, long idleMin, long countMax, long now,
        ref DeliveryBudget budget)
    {
        var cursor = default(TreeCursor);
        using var edit = budget.EditOf(group, group.PendingCount);
        foreach (var (id, entry) in group.ListPending(StreamId.Zero))
        {
            if (delivery.Count == countMax || !budget.TryScan()) break;
            if (now - entry.Time < idleMin) continue;
            stream.Find(id, ref cursor);
            if (!budget.TryTake(cursor)) break;
            if (cursor.IsFound) delivery.Claim(edit, id, entry, now);
            else edit.Remove(id, entry);
        }

        group = edit.Apply();
    }
}

/// <summary>XREADGROUP has its own wording for a CLAIM time that is not an integer.</summary>
internal sealed class LegacyXReadGroup : LegacyCommand
{
    public override bool MayAcceptMore => false;

    public override string? Check(Operation corrected, RequestArguments arguments) => corrected.CheckAsCorrected(arguments) switch
    {
        StreamReadOptions.InvalidIdleTime => "ERR min-idle-time is not an integer",
        var error => error,
    };
}

/// <summary>XAUTOCLAIM replies with the general error for a COUNT that is not an integer.</summary>
internal sealed class LegacyXAutoClaim : LegacyCommand
{
    public override bool MayAcceptMore => false;

    public override string? Check(Operation corrected, RequestArguments arguments)
    {
        var error = corrected.CheckAsCorrected(arguments);
        for (var i = 6; error == XAutoClaim.InvalidCount && i < arguments.Count; i++)
        {
            if (!arguments.Is(i, "COUNT"u8)) continue;
            if (!RespNumber.TryParse(arguments[++i], out var count)) return Errors.NotAnInteger;
            if (count is < 1 or > XAutoClaim.CountMax) break;
        }

        return error;
    }
}
