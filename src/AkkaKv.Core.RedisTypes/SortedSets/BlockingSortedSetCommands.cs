using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

internal sealed class BZPopMin() : BlockingSortedSetPopOperation(
    240, "BZPOPMIN", "Pops the lowest-scored member of the first non-empty sorted set; blocks if all are empty.", isMax: false);

internal sealed class BZPopMax() : BlockingSortedSetPopOperation(
    241, "BZPOPMAX", "Pops the highest-scored member of the first non-empty sorted set; blocks if all are empty.", isMax: true);

/// <summary>Base class of BZPOPMIN and BZPOPMAX. Replies with the key, the member and its score.</summary>
internal abstract class BlockingSortedSetPopOperation(int code, string name, string summary, bool isMax) : Operation(
    code, "sorted-set", name + " key [key ...] timeout", summary, CommandFlags.Write | CommandFlags.Fast | CommandFlags.Blocking,
    new KeySpec(1, -2, 1)), IBlockingCommand
{
    internal sealed override ValueUse ValueUse => ValueUse.First;

    public ItemType ReadyType => ItemType.SortedSet;

    public KeySpec BlockingKeys => Keys;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, arguments.Count - 1);

    protected sealed override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, arguments.Count - 1);

    internal sealed override void Run(ref Execution x)
    {
        for (var i = 1; i < x.Count - 1; i++)
        {
            if (!x.TryLookupForWrite<SortedSetValue>(x[i], out var target, out var set)) return;
            if (set.IsEmpty) continue;
            var range = new RankRange(0, set.Count).Limit(0, 1, isMax);
            var cursor = set.ScoreIndex.Order.At(range.Start);
            x.Event = isMax ? "zpopmax" : "zpopmin";
            if (!x.TryRemove(target, set, range, isReplied: true)) return;
            x.Reply.Array(3);
            x.Reply.Bulk(x[i]);
            x.Reply.Bulk(ScoreIndex.NameAt(cursor));
            x.Score(SortedSetValue.ScoreAt(cursor));
            return;
        }

        x.Reply.NullArray();
    }
}

internal sealed class BZMPop() : SortedSetMultiPopOperation(
    242, "BZMPOP timeout numkeys key [key ...] MIN|MAX [COUNT count]",
    "Pops members by score from the first non-empty sorted set; blocks if all are empty.",
    CommandFlags.Blocking, countAt: 2), IBlockingCommand
{
    public ItemType ReadyType => ItemType.SortedSet;

    public KeySpec BlockingKeys => Keys;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, 1);

    protected override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, 1) ?? base.Check(arguments);
}
