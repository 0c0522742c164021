using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.SortedSets;

internal sealed class ZPopMin() : PopOperation(222, "ZPOPMIN", "Removes and returns the members with the lowest scores.", isMax: false);

internal sealed class ZPopMax() : PopOperation(223, "ZPOPMAX", "Removes and returns the members with the highest scores.", isMax: true);

internal abstract class PopOperation(int code, string name, string summary, bool isMax) : Operation(
    code, "sorted-set", name + " key [count]", summary, CommandFlags.Write | CommandFlags.Fast, KeySpec.One)
{
    public sealed override string? Check(RequestArguments arguments) =>
        arguments.Count > 3 ? Errors.Syntax
        : arguments.Count == 2 || (RespNumber.TryParse(arguments[2], out var count) && count >= 0) ? null
        : "ERR value is out of range, must be positive";

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set)) return;
        var stretch = new Stretch(0, set.Count).Limit(0, x.Count == 2 ? 1 : x.Integer(2), isMax);
        if (!x.TryRemove(target, set, stretch)) return;
        if (x.Count == 2 && stretch.Count == 1)
        {
            var place = set.Ranking.Order.At(stretch.Start);
            x.Reply.Array(2);
            x.Reply.Bulk(Ranking.NameAt(place));
            x.Score(SortedSetValue.ScoreAt(place));
        }
        else
        {
            x.Members(set, stretch, isMax, hasScores: x.Count == 3);
        }
    }
}

internal sealed class ZMPop() : PopFromFirst(
    224, "ZMPOP numkeys key [key ...] MIN|MAX [COUNT count]",
    "Removes the members with the lowest or highest scores from the first of several sorted sets that has any, and returns them.",
    CommandFlags.None, countAt: 1);

/// <summary>From the first sorted set that is not empty. Answers no array when all are.</summary>
/// <param name="countAt">Where the client says how many sorted sets there are.</param>
internal abstract class PopFromFirst(int code, string syntax, string summary, CommandFlags flags, int countAt) : Operation(
    code, "sorted-set", syntax, summary, CommandFlags.Write | CommandFlags.MovableKeys | flags, new KeySpec(countAt + 1, 0, 1, countAt))
{
    public override string? Check(RequestArguments arguments)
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
            var stretch = new Stretch(0, set.Count).Limit(0, x.Count == end + 1 ? 1 : x.Integer(end + 2), isMax);
            x.Event = isMax ? "zpopmax" : "zpopmin";
            if (!x.TryRemove(target, set, stretch)) return;
            x.Reply.Array(2);
            x.Reply.Bulk(x[i]);
            x.Members(set, stretch, isMax, hasScores: true, isNested: true);
            return;
        }

        x.Reply.NullArray();
    }
}

internal static class Removing
{
    /// <summary>Takes a stretch out of the set of a key; on false that is too much, and is answered.</summary>
    public static bool TryRemove(this ref Execution x, scoped in Target target, SortedSetValue set, Stretch stretch)
    {
        if (!x.TryChargeElements(stretch.WorkOfParting(set.Count))) return false;
        if (stretch.Count > 0) x.Write(target, set.Without(stretch), 1);
        return true;
    }
}
