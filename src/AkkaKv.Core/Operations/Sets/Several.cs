using System.Numerics;
using AkkaKv.Core.Access;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Sets;

internal enum SetOperation
{
    Union,
    Intersection,
    Difference,
}

internal sealed class SUnion() : SetRead(190, "SUNION", "Returns what is in any of several sets.", SetOperation.Union);

internal sealed class SInter() : SetRead(191, "SINTER", "Returns what is in all of several sets.", SetOperation.Intersection);

internal sealed class SDiff() : SetRead(192, "SDIFF", "Returns what is in the first of several sets alone.", SetOperation.Difference);

internal sealed class SUnionStore() : SetStore(193, "SUNIONSTORE", "Stores what is in any of several sets.", SetOperation.Union);

internal sealed class SInterStore() : SetStore(194, "SINTERSTORE", "Stores what is in all of several sets.", SetOperation.Intersection);

internal sealed class SDiffStore() : SetStore(
    195, "SDIFFSTORE", "Stores what is in the first of several sets alone.", SetOperation.Difference);

internal abstract class SetRead(int code, string name, string summary, SetOperation operation) : Operation(
    code, "set", name + " key [key ...]", summary, CommandFlags.ReadOnly, KeySpec.All)
{
    internal sealed override void Run(ref Execution x)
    {
        if (x.TryCombine(1, x.Count, operation, out var result)) x.Members(result);
    }
}

/// <summary>Answers how many members the result has. What the destination held before is gone.</summary>
internal abstract class SetStore(int code, string name, string summary, SetOperation operation) : Operation(
    code, "set", name + " destination key [key ...]", summary, CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory,
    KeySpec.All with { Roles = KeyRoles.IntoFirst })
{
    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryCombine(2, x.Count, operation, out var result)) return;
        x.Replace(x.LookupForWrite(x[1]), result);
        x.Reply.Integer(result.Count);
    }
}

internal sealed class SInterCard() : Operation(
    196, "set", "SINTERCARD numkeys key [key ...] [LIMIT limit]", "Counts what is in all of several sets.",
    CommandFlags.ReadOnly | CommandFlags.MovableKeys, new KeySpec(2, 0, 1, CountAt: 1))
{
    public override string? Check(RequestArguments arguments)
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
        if (x.TryCombine(2, end, SetOperation.Intersection, out var result, limit)) x.Reply.Integer(result.Count);
    }
}

file static class Combining
{
    /// <summary>Combines the sets of the keys from one place up to another. On false that is answered.</summary>
    public static bool TryCombine(
        this ref Execution x, int start, int end, SetOperation operation, out SetValue result, long limit = long.MaxValue)
    {
        result = default;
        var sets = new SetValue[end - start];
        for (var i = start; i < end; i++)
        {
            if (!x.TryFind(x[i], out sets[i - start])) return false;
        }

        // What all have is in the smallest.
        if (operation == SetOperation.Intersection) Array.Sort(sets, static (left, right) => left.Count.CompareTo(right.Count));
        var work = operation == SetOperation.Union ? 0 : SetAlgebra.WorkOf(sets[0], sets.AsSpan(1));
        for (var i = 0; i < sets.Length && operation == SetOperation.Union; i++) work += SetAlgebra.WorkOfMerge * sets[i].Count;
        if (operation == SetOperation.Union) work *= BitOperations.Log2((uint)Math.Max(1, sets.Length - 1)) + 1; // Two by two.
        if (!x.TryChargeElements(work)) return false;
        result = operation == SetOperation.Union
            ? SetAlgebra.Union(sets)
            : SetAlgebra.Choose(sets[0], sets.AsSpan(1), areInOthers: operation == SetOperation.Intersection, limit);
        return true;
    }
}
