using System.Numerics;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Sets;

internal enum SetOperator
{
    Union,
    Intersection,
    Difference,
}

internal sealed class SUnion() : SetAlgebraOperation(190, "SUNION", "Returns the union of sets.", SetOperator.Union);

internal sealed class SInter() : SetAlgebraOperation(191, "SINTER", "Returns the intersection of sets.", SetOperator.Intersection);

internal sealed class SDiff() : SetAlgebraOperation(192, "SDIFF", "Returns the first set minus the others.", SetOperator.Difference);

internal sealed class SUnionStore() : SetAlgebraStoreOperation(193, "SUNIONSTORE", "Stores the union of sets.", SetOperator.Union);

internal sealed class SInterStore()
    : SetAlgebraStoreOperation(194, "SINTERSTORE", "Stores the intersection of sets.", SetOperator.Intersection);

internal sealed class SDiffStore() : SetAlgebraStoreOperation(
    195, "SDIFFSTORE", "Stores the first set minus the others.", SetOperator.Difference);

internal abstract class SetAlgebraOperation(int code, string name, string summary, SetOperator operation) : Operation(
    code, "set", name + " key [key ...]", summary, CommandFlags.ReadOnly, KeySpec.All)
{
    internal sealed override void Run(ref Execution x)
    {
        if (x.TryCombine(1, x.Count, operation, out var result)) x.WriteMembers(result);
    }
}

/// <summary>Replaces the destination with the result, and replies with its cardinality.</summary>
internal abstract class SetAlgebraStoreOperation(int code, string name, string summary, SetOperator operation) : Operation(
    code, "set", name + " destination key [key ...]", summary, CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory,
    KeySpec.All with { Roles = KeyRoles.IntoFirst })
{
    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryCombine(2, x.Count, operation, out var result, isStored: true)) return;
        x.Replace(x.LookupForWrite(x[1]), result);
        x.Reply.Integer(result.Count);
    }
}

internal sealed class SInterCard() : Operation(
    196, "set", "SINTERCARD numkeys key [key ...] [LIMIT limit]", "Counts the members in the intersection of sets.",
    CommandFlags.ReadOnly | CommandFlags.MovableKeys, new KeySpec(2, 0, 1, CountAt: 1))
{
    protected override string? Check(RequestArguments arguments)
    {
        if (!RespNumber.TryParse(arguments[1], out var keys) || keys <= 0) return "ERR numkeys should be greater than 0";
        if (keys > arguments.Count - 2) return "ERR Number of keys can't be greater than number of args";
        for (var i = 2 + (int)keys; i < arguments.Count; i += 2)
        {
            if (i + 1 == arguments.Count || !arguments.Is(i, "LIMIT"u8)) return Errors.Syntax;
            if (!RespNumber.TryParse(arguments[i + 1], out var limit) || limit < 0) return "ERR LIMIT can't be negative";
        }

        return null;
    }

    internal override void Run(ref Execution x)
    {
        var end = 2 + (int)x.Integer(1);
        var limit = end == x.Count || x.Integer(x.Count - 1) == 0 ? long.MaxValue : x.Integer(x.Count - 1);
        if (x.TryCombine(2, end, SetOperator.Intersection, out var result, limit)) x.Reply.Integer(result.Count);
    }
}

file static class SetCombiner
{
    /// <summary>The memory for each input set, most of which is its cursor.</summary>
    private const int BytesOfSet = 256;

    /// <summary>
    /// Combines the sets named by the arguments from <paramref name="start"/> up to <paramref name="end"/>. Returns false after an error
    /// reply or a refusal.
    /// </summary>
    public static bool TryCombine(
        this ref Execution x, int start, int end, SetOperator operation, out SetValue result, long limit = long.MaxValue,
        bool isStored = false)
    {
        result = default;
        if (!x.Budget.TryHold(BytesOfSet * (long)(end - start))) return false;
        var (sets, inputs) = (new SetValue[end - start], default(CopiedItems));
        for (var i = start; i < end; i++)
        {
            if (!inputs.TryFind(ref x, x[i], out var item) || !x.TryRead(item, out sets[i - start])) return false;
        }

        // An intersection only needs to iterate over the smallest set.
        if (operation == SetOperator.Intersection) Array.Sort(sets, static (left, right) => left.Count.CompareTo(right.Count));
        if (!x.TryChargeMembers(sets, operation == SetOperator.Union)) return false;
        var areInOthers = operation == SetOperator.Intersection;
        if (operation != SetOperator.Union && x.Features.OrdersSmallCollections && sets[0].Members.IsSequenced)
        {
            if (!x.Budget.TryChargeElements(ElementReplies.WorkOfLookup * sets[0].Count * sets.Length)) return false;
            result = SetAlgebra.ChooseInOrder(x.InListingOrder(sets[0]), sets.AsSpan(1), areInOthers, limit);
            return true;
        }

        var work = operation == SetOperator.Union ? 0 : SetAlgebra.WorkOf(sets[0], sets.AsSpan(1));
        for (var i = 0; i < sets.Length && operation == SetOperator.Union; i++) work += SetAlgebra.MergeCost * sets[i].Count;
        if (operation == SetOperator.Union) work *= BitOperations.Log2((uint)Math.Max(1, sets.Length - 1)) + 1; // Sets merge in pairs.
        if (!x.Budget.TryChargeElements(work)) return false;
        var (hashed, conversions) = (new SetValue[sets.Length], default(HashedSets));
        for (var i = 0; i < sets.Length; i++)
        {
            if (!conversions.TryConvert(ref x, sets[i], out hashed[i])) return false;
        }

        // The last merge of a union of several sets holds the two halves beside its result.
        var copies = operation == SetOperator.Union && sets.Length > 2 ? 2 : 1;
        var bytesMax = Math.Min(x.Budget.MemoryLeft, x.Budget.HeapLeft / copies);
        result = operation == SetOperator.Union
            ? SetAlgebra.Union(hashed, bytesMax)
            : SetAlgebra.Choose(hashed[0], hashed.AsSpan(1), areInOthers, bytesMax, limit);
        if (result.Elements.Bytes > bytesMax) x.Budget.RefuseForMemory();
        if (x.Budget.IsRefused) return false;
        if (!isStored && !x.Budget.TryHold(result.Elements.Bytes)) return false;
        return !isStored || x.TryOrder(ref result, operation == SetOperator.Union ? sets : sets.AsSpan(0, 1));
    }

    /// <summary>Gives a small result the order that its members have in their source sets. Returns false after a refusal.</summary>
    private static bool TryOrder(this ref Execution x, ref SetValue result, ReadOnlySpan<SetValue> sources)
    {
        if (!x.Features.OrdersSmallCollections || result.IsEmpty || result.Count > NameMap.SequencedMembersMax) return true;
        if (result.SortIntegers() is not null) return true;
        var (ordered, count) = (default(SetValue), result.Count);
        for (var i = 0; i < sources.Length && ordered.Count < count; i++)
        {
            var source = sources[i].Count > SetValue.SortedIntegersMax ? result : x.InListingOrder(sources[i]);
            if (!x.Budget.TryChargeElements(ElementReplies.WorkOfLookup * source.Count)) return false;
            for (var member = source.Elements.First; member.IsFound; member.MoveNext())
            {
                if (result.Has(NameTree.At(member))) ordered = ordered.Add(NameTree.At(member), keepsOrder: true);
            }
        }

        result = ordered;
        return true;
    }
}
