using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

internal sealed class ZRange() : SortedSetRangeOperation(
    210, "ZRANGE key start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]",
    "Returns a range of members by rank, score or name.");

internal sealed class ZRevRange() : SortedSetRangeOperation(
    211, "ZREVRANGE key start stop [WITHSCORES]", "Older form of ZRANGE with REV.", RangeKind.Rank, isReversed: true);

internal sealed class ZRangeByScore() : SortedSetRangeOperation(
    212, "ZRANGEBYSCORE key min max [WITHSCORES] [LIMIT offset count]", "Older form of ZRANGE with BYSCORE.", RangeKind.Score,
    isReversed: false);

internal sealed class ZRevRangeByScore() : SortedSetRangeOperation(
    213, "ZREVRANGEBYSCORE key max min [WITHSCORES] [LIMIT offset count]", "Older form of ZRANGE with BYSCORE and REV.",
    RangeKind.Score,
    isReversed: true);

internal sealed class ZRangeByLex() : SortedSetRangeOperation(
    214, "ZRANGEBYLEX key min max [LIMIT offset count]", "Older form of ZRANGE with BYLEX.", RangeKind.Lex, isReversed: false);

internal sealed class ZRevRangeByLex() : SortedSetRangeOperation(
    215, "ZREVRANGEBYLEX key max min [LIMIT offset count]", "Older form of ZRANGE with BYLEX and REV.",
    RangeKind.Lex, isReversed: true);

internal abstract class SortedSetRangeOperation(int code, string syntax, string summary, RangeKind? kind = null, bool? isReversed = null)
    : Operation(
    code, "sorted-set", syntax, summary, CommandFlags.ReadOnly, KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments) => RangeOptions.Read(arguments, 2, kind, isReversed).Error;

    internal sealed override long ElementsIn(RequestArguments arguments, CollectionItem collection)
    {
        if (collection.Type != ItemType.SortedSet) return 0;
        var set = SortedSetValue.Of(collection.Elements, collection.Index, timestamp: 0);
        return RangeOptions.Read(arguments, 2, kind, isReversed).Find(set, arguments, Features.Current).Count;
    }

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryFind<SortedSetValue>(x[1], out var set)) return;
        var options = RangeOptions.Read(x.Arguments, 2, kind, isReversed);
        x.WriteMembers(set, options.Find(set, x.Arguments, x.Features), options.IsReversed, options.HasScores);
    }
}

/// <summary>Replaces the destination with the range, and replies with its cardinality.</summary>
internal sealed class ZRangeStore() : Operation(
    216, "sorted-set", "ZRANGESTORE destination source min max [BYSCORE|BYLEX] [REV] [LIMIT offset count]", "Stores a range of members.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.Two with { Roles = KeyRoles.IntoFirst })
{
    protected override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<SortedSetValue>(x[2], out var set)) return;
        var range = Read(x.Arguments).Find(set, x.Arguments, x.Features);
        if (!x.Budget.TryChargeElements(range.SplitCost(set.Count))) return;
        var bytes = range.Count == set.Count ? set.Elements.Bytes : set.BytesIn(range);
        var batchBytes = range.IsLargePartOf(set.Count) ? 0 : ScoreIndexEdit.BytesOf(range.Count, bytes);
        if (!x.Budget.TryFit((ScoreIndex.Trees * bytes) + batchBytes)) return;
        x.Replace(x.LookupForWrite(x[1]), set.Slice(range));
        x.Reply.Integer(range.Count);
    }

    private static RangeOptions Read(RequestArguments arguments) => RangeOptions.Read(arguments, 3, null, null, isStored: true);
}

internal sealed class ZCount() : RangeCountOperation(217, "ZCOUNT", "Counts the members in a score range.", RangeKind.Score);

internal sealed class ZLexCount() : RangeCountOperation(
    218, "ZLEXCOUNT", "Counts the members in a lexicographic range.", RangeKind.Lex);

internal abstract class RangeCountOperation(int code, string name, string summary, RangeKind kind) : Operation(
    code, "sorted-set", name + " key min max", summary, CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost, KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments) => RangeBounds.Check(kind, arguments[2], arguments[3]);

    internal sealed override void Run(ref Execution x)
    {
        if (x.TryFind<SortedSetValue>(x[1], out var set)) x.Reply.Integer(set.Find(kind, x[2], x[3], x.Features).Count);
    }
}

internal sealed class ZRemRangeByRank() : RangeRemoveOperation(
    219, "ZREMRANGEBYRANK key start stop", "Removes the members in a rank range.", RangeKind.Rank);

internal sealed class ZRemRangeByScore() : RangeRemoveOperation(
    220, "ZREMRANGEBYSCORE key min max", "Removes the members in a score range.", RangeKind.Score);

internal sealed class ZRemRangeByLex() : RangeRemoveOperation(
    221, "ZREMRANGEBYLEX key min max", "Removes the members in a lexicographic range.", RangeKind.Lex);

/// <summary>Replies with the number of members removed.</summary>
internal abstract class RangeRemoveOperation(int code, string syntax, string summary, RangeKind kind) : Operation(
    code, "sorted-set", syntax, summary, CommandFlags.WriteOnly, KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments) => RangeBounds.Check(kind, arguments[2], arguments[3]);

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set)) return;
        var range = set.Find(kind, x[2], x[3], x.Features);
        if (!x.TryRemove(target, set, range)) return;
        x.Reply.Integer(range.Count);
    }
}
