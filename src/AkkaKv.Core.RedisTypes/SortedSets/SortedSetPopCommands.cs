using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

internal sealed class ZPopMin()
    : SortedSetPopOperation(222, "ZPOPMIN", "Removes and returns the members with the lowest scores.", isMax: false);

internal sealed class ZPopMax()
    : SortedSetPopOperation(223, "ZPOPMAX", "Removes and returns the members with the highest scores.", isMax: true);

internal abstract class SortedSetPopOperation(int code, string name, string summary, bool isMax) : Operation(
    code, "sorted-set", name + " key [count]", summary, CommandFlags.Write | CommandFlags.Fast, KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments) =>
        arguments.Count > 3 ? Errors.Syntax
        : arguments.Count == 2 || (RespNumber.TryParse(arguments[2], out var count) && count >= 0) ? null
        : "ERR value is out of range, must be positive";

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set)) return;
        var range = new RankRange(0, set.Count).Limit(0, x.Count == 2 ? 1 : x.Integer(2), isMax);
        if (!x.TryPop(target, set, range)) return;
        if (x.Count == 2 && range.Count == 1)
        {
            var cursor = set.ScoreIndex.Order.At(range.Start);
            x.Reply.Array(2);
            x.Reply.Bulk(ScoreIndex.NameAt(cursor));
            x.Score(SortedSetValue.ScoreAt(cursor));
        }
        else
        {
            x.WriteMembers(set, range, isMax, hasScores: x.Count == 3);
        }
    }
}

internal sealed class ZMPop() : SortedSetMultiPopOperation(
    224, "ZMPOP numkeys key [key ...] MIN|MAX [COUNT count]",
    "Pops the members with the lowest or highest scores from the first non-empty sorted set.",
    CommandFlags.None, countAt: 1);

/// <summary>
/// Base class of ZMPOP and BZMPOP. Pops from the first non-empty sorted set, and replies with a null array if all are empty.
/// </summary>
/// <param name="countAt">The argument index of numkeys.</param>
internal abstract class SortedSetMultiPopOperation(int code, string syntax, string summary, CommandFlags flags, int countAt) : Operation(
    code, "sorted-set", syntax, summary, CommandFlags.Write | CommandFlags.MovableKeys | flags, new KeySpec(countAt + 1, 0, 1, countAt))
{
    internal sealed override ValueUse ValueUse => ValueUse.First;

    protected override string? Check(RequestArguments arguments)
    {
        if (!RespNumber.TryParse(arguments[countAt], out var keys) || keys <= 0) return "ERR numkeys should be greater than 0";
        if (keys > arguments.Count - countAt - 2) return Errors.Syntax;
        var end = countAt + 1 + (int)keys;
        if (!arguments.Is(end, "MIN"u8) && !arguments.Is(end, "MAX"u8)) return Errors.Syntax;
        if (arguments.Count == end + 1) return null;
        if (arguments.Count != end + 3 || !arguments.Is(end + 1, "COUNT"u8)) return Errors.Syntax;
        return RespNumber.TryParse(arguments[end + 2], out var count) && count > 0 ? null : "ERR count should be greater than 0";
    }

    internal sealed override void Run(ref Execution x)
    {
        var end = countAt + 1 + (int)x.Integer(countAt);
        var isMax = x.Arguments.Is(end, "MAX"u8);
        for (var i = countAt + 1; i < end; i++)
        {
            if (!x.TryLookupForWrite<SortedSetValue>(x[i], out var target, out var set)) return;
            if (set.IsEmpty) continue;
            var range = new RankRange(0, set.Count).Limit(0, x.Count == end + 1 ? 1 : x.Integer(end + 2), isMax);
            x.Event = isMax ? "zpopmax" : "zpopmin";
            if (!x.TryPop(target, set, range)) return;
            x.Reply.Array(2);
            x.Reply.Bulk(x[i]);
            x.WriteMembers(set, range, isMax, hasScores: true, isNested: true);
            return;
        }

        x.Reply.NullArray();
    }
}

internal static class RankRangeRemoval
{
    /// <summary>The cost of replying with a member and its score, in elements.</summary>
    private const int WorkOfReply = 8;

    /// <summary>The most that a reply adds to a member and its stored score.</summary>
    private const int FramingBytes = 32;

    /// <summary>Removes a rank range whose members the command returns, see <see cref="TryRemove"/>.</summary>
    public static bool TryPop(this ref Execution x, scoped in WriteTarget target, SortedSetValue set, RankRange range) =>
        x.Budget.TryAdmit(WorkOfReply * range.Count, memoryBytes: 0) && x.TryAdmitReply(range.Count, set.Elements)
        && x.TryRemove(target, set, range, isReplied: true);

    /// <summary>Removes a rank range from a sorted set. Returns false if that exceeds the command's budget.</summary>
    public static bool TryRemove(
        this ref Execution x, scoped in WriteTarget target, SortedSetValue set, RankRange range, bool isReplied = false)
    {
        if (!x.Budget.TryChargeElements(range.SplitCost(set.Count))) return false;
        if (range.Count == 0) return true;
        var bytes = isReplied || range.Count < set.Count ? set.BytesIn(range) : 0;
        if (isReplied && !x.Budget.TryAdmitReply(bytes + (FramingBytes * range.Count))) return false;

        // The members lie together in the order of scores, but anywhere among the names. A large range rebuilds both trees.
        var copiedBytes = range.Count == set.Count ? 0
            : range.IsLargePartOf(set.Count) ? UndoLog.BytesOf(target.Item!) - (ScoreIndex.Trees * bytes)
            : Math.Min(Tree.HeapBytesOf(set.Elements.Bytes), range.Count * Limits.ElementWriteBytes);
        var batchBytes = range.IsLargePartOf(set.Count) ? 0 : ScoreIndexEdit.BytesOf(range.Count, bytes);
        if (!x.Budget.TryFit(copiedBytes + batchBytes)) return false;
        x.Write(target, set.Without(range), 1, copiedBytes);
        return true;
    }
}
