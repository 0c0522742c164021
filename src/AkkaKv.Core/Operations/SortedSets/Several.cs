using System.Numerics;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.SortedSets;

internal sealed class ZUnion() : SeveralRead(
    225, "ZUNION", " [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX|COUNT]", "Returns what is in any of several sorted sets.",
    Combination.Union);

internal sealed class ZInter() : SeveralRead(
    226, "ZINTER", " [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX|COUNT]", "Returns what is in all of several sorted sets.",
    Combination.Intersection);

internal sealed class ZDiff() : SeveralRead(
    227, "ZDIFF", "", "Returns what is in the first of several sorted sets alone.", Combination.Difference);

internal sealed class ZUnionStore() : SeveralStore(
    228, "ZUNIONSTORE", " [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX|COUNT]", "Stores what is in any of several sorted sets.",
    Combination.Union);

internal sealed class ZInterStore() : SeveralStore(
    229, "ZINTERSTORE", " [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX|COUNT]", "Stores what is in all of several sorted sets.",
    Combination.Intersection);

internal sealed class ZDiffStore() : SeveralStore(
    230, "ZDIFFSTORE", "", "Stores what is in the first of several sorted sets alone.", Combination.Difference);

/// <summary>Any of them may be plain sets, whose members all have the score 1.</summary>
internal abstract class SeveralRead(int code, string name, string options, string summary, Combination combination) : Operation(
    code, "sorted-set", $"{name} numkeys key [key ...]{options} [WITHSCORES]", summary, CommandFlags.ReadOnly | CommandFlags.MovableKeys,
    new KeySpec(2, 0, 1, CountAt: 1))
{
    public sealed override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal sealed override void Run(ref Execution x)
    {
        var options = Read(x.Arguments);
        if (!x.TryCombine(options, combination, out var members)) return;
        var result = new SortedSetValue(Ranking.Of(members));
        x.Members(result, new Stretch(0, result.Count), isReversed: false, options.HasScores);
    }

    private SeveralOptions Read(RequestArguments arguments) => SeveralOptions.Read(arguments, 1, Name, combination, isStored: false);
}

/// <summary>Answers how many members the result has. What the destination held before is gone.</summary>
internal abstract class SeveralStore(int code, string name, string options, string summary, Combination combination) : Operation(
    code, "sorted-set", $"{name} destination numkeys key [key ...]{options}", summary,
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.MovableKeys, new KeySpec(3, 0, 1, CountAt: 2) { Destination = 1 })
{
    public sealed override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryCombine(Read(x.Arguments), combination, out var members)) return;
        x.Replace(x.LookupForWrite(x[1]), new SortedSetValue(Ranking.Of(members)));
        x.Reply.Integer(members.Count);
    }

    private SeveralOptions Read(RequestArguments arguments) => SeveralOptions.Read(arguments, 2, Name, combination, isStored: true);
}

internal sealed class ZInterCard() : Operation(
    231, "sorted-set", "ZINTERCARD numkeys key [key ...] [LIMIT limit]", "Counts what is in all of several sorted sets.",
    CommandFlags.ReadOnly | CommandFlags.MovableKeys, new KeySpec(2, 0, 1, CountAt: 1))
{
    public override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        if (x.TryCombine(Read(x.Arguments), Combination.Count, out var members)) x.Reply.Integer(members.Count);
    }

    private SeveralOptions Read(RequestArguments arguments) =>
        SeveralOptions.Read(arguments, 1, Name, Combination.Count, isStored: false);
}

file static class Combining
{
    /// <summary>Looks at an element that it takes to bring one into the order of scores.</summary>
    private const int WorkOfOrder = 16;

    /// <summary>Looks at an element that it takes to open one more set.</summary>
    private const int WorkOfSet = 64;

    /// <summary>Combines the sets that a good request names. On false that is answered.</summary>
    public static bool TryCombine(this ref Execution x, in SeveralOptions options, Combination combination, out Tree result)
    {
        result = default;
        if (!x.TryChargeElements(WorkOfSet * (long)options.Count)) return false;
        var sets = new WeightedSet[options.Count];
        for (var i = 0; i < sets.Length; i++)
        {
            var item = x.Find(x[options.First + i]);
            if (item is not null && item is not CollectionItem { Type: ItemType.Set or ItemType.SortedSet })
            {
                x.Reply.Error(Errors.WrongType);
                return false;
            }

            sets[i] = new WeightedSet((item as CollectionItem)?.Elements ?? default, options.WeightOf(x.Arguments, i))
            {
                IgnoresScores = options.Aggregate == Aggregate.Count,
            };
        }

        // What all have is in the smallest, and Redis adds scores in this order.
        if (combination != Combination.Difference) sets = [.. sets.OrderBy(static set => set.Elements.Count)];
        var (first, others) = (new SetValue(sets[0].Elements), sets.Skip(1).Select(static set => new SetValue(set.Elements)).ToArray());
        if (!x.TryChargeElements(WorkOf(sets, first, others, combination))) return false;
        result = combination switch
        {
            Combination.Union => ScoreAlgebra.Union(sets, options.Aggregate),
            Combination.Intersection => ScoreAlgebra.Intersection(sets, options.Aggregate),
            Combination.Count => SetAlgebra.Choose(first, others, areInOthers: true, options.Limit).Elements,
            _ => ScoreAlgebra.Union([new WeightedSet(SetAlgebra.Choose(first, others, areInOthers: false).Elements, 1)], Aggregate.Sum),
        };
        return true;
    }

    private static long WorkOf(WeightedSet[] sets, SetValue first, SetValue[] others, Combination combination)
    {
        if (combination == Combination.Count) return SetAlgebra.WorkOf(first, others);
        if (combination != Combination.Union) return SetAlgebra.WorkOf(first, others) + (WorkOfOrder * first.Count);
        var rounds = BitOperations.Log2((uint)sets.Length) + 1;
        return sets.Sum(static set => set.Elements.Count) * ((SetAlgebra.WorkOfMerge * rounds) + WorkOfOrder);
    }
}
