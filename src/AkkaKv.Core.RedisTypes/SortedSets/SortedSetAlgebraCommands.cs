using System.Numerics;
using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Sets;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

internal sealed class ZUnion() : SortedSetAlgebraOperation(
    225, "ZUNION", " [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX|COUNT]", "Returns the union of sorted sets.",
    SortedSetOperator.Union);

internal sealed class ZInter() : SortedSetAlgebraOperation(
    226, "ZINTER", " [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX|COUNT]", "Returns the intersection of sorted sets.",
    SortedSetOperator.Intersection);

internal sealed class ZDiff() : SortedSetAlgebraOperation(
    227, "ZDIFF", "", "Returns the first sorted set minus the others.", SortedSetOperator.Difference);

internal sealed class ZUnionStore() : SortedSetAlgebraStoreOperation(
    228, "ZUNIONSTORE", " [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX|COUNT]", "Stores the union of sorted sets.",
    SortedSetOperator.Union);

internal sealed class ZInterStore() : SortedSetAlgebraStoreOperation(
    229, "ZINTERSTORE", " [WEIGHTS weight [weight ...]] [AGGREGATE SUM|MIN|MAX|COUNT]", "Stores the intersection of sorted sets.",
    SortedSetOperator.Intersection);

internal sealed class ZDiffStore() : SortedSetAlgebraStoreOperation(
    230, "ZDIFFSTORE", "", "Stores the first sorted set minus the others.", SortedSetOperator.Difference);

/// <summary>Base class of ZUNION, ZINTER and ZDIFF. An input may be a plain set, whose members have the score 1.</summary>
internal abstract class SortedSetAlgebraOperation(int code, string name, string options, string summary, SortedSetOperator combination)
    : Operation(
    code, "sorted-set", $"{name} numkeys key [key ...]{options} [WITHSCORES]", summary, CommandFlags.ReadOnly | CommandFlags.MovableKeys,
    new KeySpec(2, 0, 1, CountAt: 1))
{
    protected sealed override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal sealed override void Run(ref Execution x)
    {
        var options = Read(x.Arguments);
        if (!x.TryCombine(options, combination, out var members)) return;
        var result = new SortedSetValue(ScoreIndex.Of(members));
        x.WriteMembers(result, new RankRange(0, result.Count), isReversed: false, options.HasScores);
    }

    private SortedSetAlgebraOptions Read(RequestArguments arguments) =>
        SortedSetAlgebraOptions.Read(arguments, 1, Name, combination, isStored: false);
}

/// <summary>Replaces the destination with the result, and replies with its cardinality.</summary>
internal abstract class SortedSetAlgebraStoreOperation(int code, string name, string options, string summary, SortedSetOperator combination)
    : Operation(
    code, "sorted-set", $"{name} destination numkeys key [key ...]{options}", summary,
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.MovableKeys, new KeySpec(3, 0, 1, CountAt: 2) { Destination = 1 })
{
    protected sealed override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryCombine(Read(x.Arguments), combination, out var members, isStored: true)) return;
        x.Replace(x.LookupForWrite(x[1]), new SortedSetValue(ScoreIndex.Of(members)));
        x.Reply.Integer(members.Count);
    }

    private SortedSetAlgebraOptions Read(RequestArguments arguments) =>
        SortedSetAlgebraOptions.Read(arguments, 2, Name, combination, isStored: true);
}

internal sealed class ZInterCard() : Operation(
    231, "sorted-set", "ZINTERCARD numkeys key [key ...] [LIMIT limit]", "Counts the members in the intersection of sorted sets.",
    CommandFlags.ReadOnly | CommandFlags.MovableKeys, new KeySpec(2, 0, 1, CountAt: 1))
{
    protected override string? Check(RequestArguments arguments) => Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        if (x.TryCombine(Read(x.Arguments), SortedSetOperator.Count, out var members)) x.Reply.Integer(members.Count);
    }

    private SortedSetAlgebraOptions Read(RequestArguments arguments) =>
        SortedSetAlgebraOptions.Read(arguments, 1, Name, SortedSetOperator.Count, isStored: false);
}

file static class SortedSetCombiner
{
    /// <summary>The cost of inserting one member into the score index, in elements.</summary>
    private const int WorkOfOrder = 16;

    /// <summary>The temporary memory for sorting one member by its score.</summary>
    private const int SortBytesPerMember = 24;

    /// <summary>The fixed cost of each input set, in elements.</summary>
    private const int WorkOfSet = 64;

    /// <summary>The memory for each input set, most of which is its cursor.</summary>
    private const int BytesOfSet = 384;

    /// <summary>Combines the sets of a validated request. Returns false after an error reply or a refusal.</summary>
    public static bool TryCombine(
        this ref Execution x, in SortedSetAlgebraOptions options, SortedSetOperator combination, out Tree result, bool isStored = false)
    {
        result = default;
        if (!x.Budget.TryChargeElements(WorkOfSet * (long)options.Count)) return false;
        if (!x.Budget.TryHold(BytesOfSet * (long)options.Count)) return false;
        var sets = new WeightedSet[options.Count];
        var inputs = default(CopiedItems);
        var conversions = default(HashedSets);
        for (var i = 0; i < sets.Length; i++)
        {
            if (!inputs.TryFind(ref x, x[options.First + i], out var item)) return false;
            if (item is not null && item is not CollectionItem { Type: ItemType.Set or ItemType.SortedSet })
            {
                x.Reply.Error(Errors.WrongType);
                return false;
            }

            var members = new SetValue((item as CollectionItem)?.Elements ?? default);
            if (item?.Type == ItemType.Set && !conversions.TryConvert(ref x, members, out members)) return false;
            sets[i] = new WeightedSet(members.Elements, options.WeightOf(x.Arguments, i))
            {
                IgnoresScores = options.Aggregate == Aggregate.Count,
            };
        }

        // An intersection only needs to iterate over the smallest set, and Redis also sums scores in this order.
        if (combination != SortedSetOperator.Difference) sets = [.. sets.OrderBy(static set => set.Elements.Count)];
        var (first, others) = (new SetValue(sets[0].Elements), sets.Skip(1).Select(static set => new SetValue(set.Elements)).ToArray());
        if (!x.Budget.TryChargeElements(WorkOf(sets, first, others, combination))) return false;
        if (!x.TryChargeMembers([first, .. others], combination == SortedSetOperator.Union)) return false;
        var bytesMax = Math.Min(x.Budget.MemoryLeft, x.Budget.HeapLeft / (combination == SortedSetOperator.Count ? 1 : ScoreIndex.Trees));
        result = combination switch
        {
            SortedSetOperator.Union => ScoreAlgebra.Union(sets, options.Aggregate, bytesMax),
            SortedSetOperator.Intersection => ScoreAlgebra.Intersection(sets, options.Aggregate, bytesMax),
            SortedSetOperator.Count => SetAlgebra.Choose(first, others, areInOthers: true, bytesMax, options.Limit).Elements,
            _ => Difference(first, others, bytesMax),
        };

        // The score index is as large as the members again.
        var indexBytes = combination == SortedSetOperator.Count ? 0 : result.Bytes + (SortBytesPerMember * result.Count);
        return x.Budget.TryAdmit(elements: 0, result.Bytes + indexBytes) && (isStored || x.Budget.TryHold(result.Bytes + indexBytes));
    }

    private static Tree Difference(SetValue first, SetValue[] others, long bytesMax)
    {
        var members = SetAlgebra.Choose(first, others, areInOthers: false, bytesMax).Elements;
        return ScoreAlgebra.Union([new WeightedSet(members, 1)], Aggregate.Sum, bytesMax);
    }

    private static long WorkOf(WeightedSet[] sets, SetValue first, SetValue[] others, SortedSetOperator combination)
    {
        if (combination == SortedSetOperator.Count) return SetAlgebra.WorkOf(first, others);
        if (combination != SortedSetOperator.Union) return SetAlgebra.WorkOf(first, others) + (WorkOfOrder * first.Count);
        var rounds = BitOperations.Log2((uint)sets.Length) + 1;
        return sets.Sum(static set => set.Elements.Count) * ((SetAlgebra.MergeCost * rounds) + WorkOfOrder);
    }
}
