using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

internal sealed class ZCard() : Operation(
    203, "sorted-set", "ZCARD key", "Counts the members of a sorted set.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<SortedSetValue>(x[1], out var set)) x.Reply.Integer(set.Count);
    }
}

internal sealed class ZScore() : Operation(
    204, "sorted-set", "ZSCORE key member", "Returns the score of a member.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<SortedSetValue>(x[1], out var set)) x.WriteScoreOf(set, x[2]);
    }
}

internal sealed class ZMScore() : Operation(
    205, "sorted-set", "ZMSCORE key member [member ...]", "Returns the scores of several members.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<SortedSetValue>(x[1], out var set)) return;
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count && !x.Reply.IsTooLong; i++) x.WriteScoreOf(set, x[i]);
    }
}

internal sealed class ZRank() : RankOperation(206, "ZRANK", "Returns a member's rank, lowest score first.", isReversed: false);

internal sealed class ZRevRank() : RankOperation(207, "ZREVRANK", "Returns a member's rank, highest score first.", isReversed: true);

internal abstract class RankOperation(int code, string name, string summary, bool isReversed) : Operation(
    code, "sorted-set", name + " key member [WITHSCORE]", summary, CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost,
    KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments) =>
        arguments.Count > 4 ? Errors.WrongNumberOfArguments(Name)
        : arguments.Count == 4 && !arguments.Is(3, "WITHSCORE"u8) ? Errors.Syntax
        : null;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryFind<SortedSetValue>(x[1], out var set)) return;
        var rank = set.RankOf(x[2]);
        if (rank < 0)
        {
            if (x.Count == 4) x.Reply.NullArray();
            else x.Reply.Null();
            return;
        }

        if (x.Count == 4) x.Reply.Array(2);
        x.Reply.Integer(isReversed ? set.Count - 1 - rank : rank);
        if (x.Count == 4) x.WriteScoreOf(set, x[2]);
    }
}

/// <summary>With a negative count, a member may be returned more than once.</summary>
internal sealed class ZRandMember() : Operation(
    208, "sorted-set", "ZRANDMEMBER key [count [WITHSCORES]]", "Returns random members of a sorted set.",
    CommandFlags.ReadOnly | CommandFlags.Nondeterministic | CommandFlags.Slow, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => DeterministicRandom.CheckCountWith(arguments, "WITHSCORES"u8);

    internal override void Run(ref Execution x)
    {
        if (x.TryFind<SortedSetValue>(x[1], out var set)) x.RandomElements(set.Elements, liveIndexes: null, SortedSetReplies.WriteScoreAt);
    }
}

internal sealed class ZScan() : ElementScan<SortedSetValue>(
    209, "sorted-set", "ZSCAN key cursor [MATCH pattern] [COUNT count] [NOSCORES]", "Iterates over a sorted set with a cursor.",
    "NOSCORES")
{
    protected override bool TryWriteInOwnOrder(ref Execution x, in ScanOptions options, SortedSetValue collection)
    {
        if (!x.Features.HasCorrectedCommands) return false;
        Span<bool> matches = stackalloc bool[(int)collection.Count];
        var member = collection.ScoreIndex.Order.First;
        for (var i = 0; i < matches.Length; i++, member.MoveNext()) matches[i] = options.Matches(ref x, ScoreIndex.NameAt(member));

        x.Reply.Array(2);
        x.Reply.Bulk("0"u8);
        x.Reply.Array(matches.Count(true) * (options.IsWithoutValues ? 1 : 2));
        member = collection.ScoreIndex.Order.First;
        for (var i = 0; i < matches.Length && !x.Budget.IsExceeded; i++, member.MoveNext())
        {
            if (!matches[i]) continue;
            x.Reply.Bulk(ScoreIndex.NameAt(member));
            if (!options.IsWithoutValues) WriteScore(ref x, SortedSetValue.ScoreAt(member));
        }

        return true;
    }

    protected override void WriteValue(ref Execution x, in TreeCursor position) =>
        WriteScore(ref x, SortedSetValue.ScoreOfElement(position));

    /// <summary>Writes the score as a bulk string, in RESP3 as well as RESP2.</summary>
    private static void WriteScore(ref Execution x, double score)
    {
        Span<byte> text = stackalloc byte[RespDouble.CharsMax];
        x.Reply.Bulk(DoubleText.Format(score, x.Features, text));
    }
}

/// <summary>Writes members and scores to replies.</summary>
internal static class SortedSetReplies
{
    /// <summary>Writes the score of a member, or nil if the member is missing.</summary>
    public static void WriteScoreOf(this ref Execution x, SortedSetValue set, scoped ReadOnlySpan<byte> member)
    {
        if (set.TryGetScore(member, out var score)) x.Score(score);
        else x.Reply.Null();
    }

    /// <summary>Writes the score of the member at a cursor into the set's elements.</summary>
    public static void WriteScoreAt(ref Execution x, in TreeCursor cursor) => x.Score(SortedSetValue.ScoreOfElement(cursor));

    /// <summary>Writes the members of a rank range in ascending or descending order.</summary>
    /// <param name="isNested">Whether each member and its score form their own array, even in RESP2.</param>
    public static void WriteMembers(
        this ref Execution x, SortedSetValue set, RankRange range, bool isReversed, bool hasScores, bool isNested = false)
    {
        x.Budget.ChargeElements(range.Count);
        if (hasScores && !isNested) x.Reply.Pairs((int)range.Count);
        else x.Reply.Array((int)range.Count);
        var cursor = set.ScoreIndex.Order.At(isReversed ? range.End - 1 : range.Start);
        if (!isReversed && !hasScores && !isNested)
        {
            x.Bulks(cursor, range.Count, ScoreIndex.NumberBytes);
            return;
        }

        for (var left = range.Count; left > 0 && !x.Budget.IsExceeded; left--)
        {
            if (isNested) x.Reply.Array(2);
            else if (hasScores) x.Reply.Pair();
            x.Reply.Bulk(ScoreIndex.NameAt(cursor));
            if (hasScores) x.Score(SortedSetValue.ScoreAt(cursor));
            if (isReversed) cursor.MovePrevious();
            else cursor.MoveNext();
        }
    }
}
