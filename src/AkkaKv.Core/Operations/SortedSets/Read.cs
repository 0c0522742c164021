using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.SortedSets;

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
        if (x.TryFind<SortedSetValue>(x[1], out var set)) x.ScoreOf(set, x[2]);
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
        for (var i = 2; i < x.Count; i++) x.ScoreOf(set, x[i]);
    }
}

internal sealed class ZRank() : RankOperation(206, "ZRANK", "Returns how many members have less than a member.", isReversed: false);

internal sealed class ZRevRank() : RankOperation(207, "ZREVRANK", "Returns how many members have more than a member.", isReversed: true);

internal abstract class RankOperation(int code, string name, string summary, bool isReversed) : Operation(
    code, "sorted-set", name + " key member [WITHSCORE]", summary, CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost,
    KeySpec.One)
{
    public sealed override string? Check(RequestArguments arguments) =>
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
        if (x.Count == 4) x.ScoreOf(set, x[2]);
    }
}

/// <summary>With a negative count a member may come several times.</summary>
internal sealed class ZRandMember() : Operation(
    208, "sorted-set", "ZRANDMEMBER key [count [WITHSCORES]]", "Returns some members of a sorted set.",
    CommandFlags.ReadOnly | CommandFlags.Nondeterministic | CommandFlags.Slow, KeySpec.One)
{
    public override string? Check(RequestArguments arguments) => DeterministicRandom.CheckCountWith(arguments, "WITHSCORES"u8);

    internal override void Run(ref Execution x)
    {
        if (x.TryFind<SortedSetValue>(x[1], out var set)) x.RandomElements(set.Elements, liveIndexes: null, SortedSetReplies.ScoreAt);
    }
}

internal sealed class ZScan() : ElementScan<SortedSetValue>(
    209, "sorted-set", "ZSCAN key cursor [MATCH pattern] [COUNT count] [NOSCORES]", "Walks over the members of a sorted set in pieces.",
    "NOSCORES")
{
    /// <summary>A text in both versions of the protocol.</summary>
    protected override void WriteValue(ref Execution x, in Place position)
    {
        Span<byte> text = stackalloc byte[RespDouble.CharsMax];
        x.Reply.Bulk(DoubleText.Format(SortedSetValue.ScoreOfElement(position), x.RulesLevel, text));
    }
}

/// <summary>Sorted sets in replies.</summary>
internal static class SortedSetReplies
{
    /// <summary>The score of a member, or nil when it is not there.</summary>
    public static void ScoreOf(this ref Execution x, SortedSetValue set, scoped ReadOnlySpan<byte> member)
    {
        if (set.TryGetScore(member, out var score)) x.Score(score);
        else x.Reply.Null();
    }

    /// <summary>The score of the member that stands at a place among the elements.</summary>
    public static void ScoreAt(ref Execution x, in Place place) => x.Score(SortedSetValue.ScoreOfElement(place));

    /// <summary>Answers the members of a stretch in their order, or in the opposite one.</summary>
    /// <param name="isNested">Each stands with its score in an array of its own also in RESP2.</param>
    public static void Members(
        this ref Execution x, SortedSetValue set, Stretch stretch, bool isReversed, bool hasScores, bool isNested = false)
    {
        x.ChargeElements(stretch.Count);
        if (hasScores && !isNested) x.Reply.Pairs((int)stretch.Count);
        else x.Reply.Array((int)stretch.Count);
        var place = set.Ranking.Order.At(isReversed ? stretch.End - 1 : stretch.Start);
        if (!isReversed && !hasScores && !isNested)
        {
            x.Bulks(place, stretch.Count, Ranking.NumberBytes);
            return;
        }

        for (var left = stretch.Count; left > 0 && !x.IsOverBudget; left--)
        {
            if (isNested) x.Reply.Array(2);
            else if (hasScores) x.Reply.Pair();
            x.Reply.Bulk(Ranking.NameAt(place));
            if (hasScores) x.Score(SortedSetValue.ScoreAt(place));
            if (isReversed) place.MovePrevious();
            else place.MoveNext();
        }
    }
}
