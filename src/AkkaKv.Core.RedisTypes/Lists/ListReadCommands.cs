using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Lists;

internal sealed class LLen() : Operation(
    279, "list", "LLEN key", "Counts the elements of a list.", CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<ListValue>(x[1], out var list)) x.Reply.Integer(list.Count);
    }
}

internal sealed class LIndex() : Operation(
    280, "list", "LINDEX key index", "Returns the element at an index; -1 is the last one.",
    CommandFlags.ReadOnly | CommandFlags.ConstantCost, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => ListIndex.Check(arguments, 2);

    internal override void Run(ref Execution x)
    {
        if (x.TryFind<ListValue>(x[1], out var list)) x.Reply.ValueOf(list.At(x.Integer(2)));
    }
}

internal sealed class LRange() : Operation(
    281, "list", "LRANGE key start stop", "Returns a range of elements from a list.", CommandFlags.ReadOnly, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => ListIndex.Check(arguments, 2) ?? ListIndex.Check(arguments, 3);

    internal override ulong? OrderIn(RequestArguments arguments) => arguments[2] is [(byte)'0'] ? 0 : null;

    internal override long ElementsIn(RequestArguments arguments, CollectionItem collection)
    {
        if (collection.Type != ItemType.List) return 0;
        var (start, end) = arguments.Range(new ListValue(collection.Elements), 2);
        return end - start;
    }

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<ListValue>(x[1], out var list)) return;
        var (start, end) = x.Arguments.Range(list, 2);
        x.Reply.Array((int)(end - start));
        x.Bulks(list.Elements.At(start), end - start, skip: 0);
    }
}

/// <summary>Helpers for list indexes. 0 is the head, and negative indexes count from the tail.</summary>
internal static class ListIndex
{
    public static string? Check(RequestArguments arguments, int at) =>
        RespNumber.TryParse(arguments[at], out _) ? null : Errors.NotAnInteger;

    /// <summary>Returns a cursor at <paramref name="index"/>. The cursor has no element if the index is out of range.</summary>
    public static TreeCursor At(this ListValue list, long index)
    {
        if (index < 0) index += list.Count;
        return index < 0 ? default : list.Elements.At(index);
    }

    /// <summary>Resolves validated start and stop arguments to a half-open range. An empty range is (0, 0).</summary>
    public static (long Start, long End) Range(this RequestArguments arguments, ListValue list, int at)
    {
        var count = list.Count;
        Invariant.Holds(RespNumber.TryParse(arguments[at], out var start) & RespNumber.TryParse(arguments[at + 1], out var last));
        start = Math.Max(0, start < 0 ? start + count : start);
        last = Math.Min(count - 1, last < 0 ? last + count : last);
        return start <= last ? (start, last + 1) : (0, 0);
    }
}
