using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.SortedSets;

internal sealed class BZPopMin() : PopOrWait(
    240, "BZPOPMIN", "Removes the member with the lowest score from the first sorted set that has any, or waits for one.", isMax: false);

internal sealed class BZPopMax() : PopOrWait(
    241, "BZPOPMAX", "Removes the member with the highest score from the first sorted set that has any, or waits for one.", isMax: true);

/// <summary>Answers the name of the sorted set, the member and its score.</summary>
internal abstract class PopOrWait(int code, string name, string summary, bool isMax) : Operation(
    code, "sorted-set", name + " key [key ...] timeout", summary, CommandFlags.Write | CommandFlags.Fast | CommandFlags.Blocking,
    new KeySpec(1, -2, 1)), IBlockingCommand
{
    public ItemType ReadyType => ItemType.SortedSet;

    public KeySpec BlockingKeys => Keys;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, arguments.Count - 1);

    public sealed override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, arguments.Count - 1);

    internal sealed override void Run(ref Execution x)
    {
        for (var i = 1; i < x.Count - 1; i++)
        {
            if (!x.TryLookupForWrite<SortedSetValue>(x[i], out var target, out var set)) return;
            if (set.IsEmpty) continue;
            var stretch = new Stretch(0, set.Count).Limit(0, 1, isMax);
            var place = set.Ranking.Order.At(stretch.Start);
            x.Event = isMax ? "zpopmax" : "zpopmin";
            if (!x.TryRemove(target, set, stretch)) return;
            x.Reply.Array(3);
            x.Reply.Bulk(x[i]);
            x.Reply.Bulk(Ranking.NameAt(place));
            x.Score(SortedSetValue.ScoreAt(place));
            return;
        }

        x.Reply.NullArray();
    }
}

internal sealed class BZMPop() : PopFromFirst(
    242, "BZMPOP timeout numkeys key [key ...] MIN|MAX [COUNT count]",
    "Removes the members with the lowest or highest scores from the first of several sorted sets that has any, or waits for some.",
    CommandFlags.Blocking, countAt: 2), IBlockingCommand
{
    public ItemType ReadyType => ItemType.SortedSet;

    public KeySpec BlockingKeys => Keys;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, 1);

    public override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, 1) ?? base.Check(arguments);
}
