using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Lists;

internal sealed class LPop() : ListPopOperation(274, "LPOP", "Pops elements from the head of a list.", isLeft: true);

internal sealed class RPop() : ListPopOperation(275, "RPOP", "Pops elements from the tail of a list.", isLeft: false);

internal abstract class ListPopOperation(int code, string name, string summary, bool isLeft) : Operation(
    code, "list", name + " key [count]", summary, CommandFlags.Write | CommandFlags.Fast, KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments) =>
        arguments.Count > 3 ? Errors.WrongNumberOfArguments(Name)
        : arguments.Count == 2 || (RespNumber.TryParse(arguments[2], out var count) && count >= 0) ? null
        : "ERR value is out of range, must be positive";

    internal sealed override bool WritesAtEnds => true;

    internal sealed override ulong? OrderIn(RequestArguments arguments) => isLeft ? 0 : ulong.MaxValue;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<ListValue>(x[1], out var target, out var list)) return;
        if (list.IsEmpty)
        {
            if (x.Count == 2) x.Reply.Null();
            else x.Reply.NullArray();
            return;
        }

        var count = x.Count == 2 ? 1 : Math.Min(x.Integer(2), list.Count);
        if (!x.TryTake(list, count, isLeft, out var remaining)) return;
        if (x.Count == 3) x.Reply.Array((int)count);
        x.WriteElements(list, count, isLeft);
        x.WriteRemaining(target, remaining, count);
    }
}

internal sealed class LMPop() : ListMultiPopOperation(
    276, "LMPOP numkeys key [key ...] LEFT|RIGHT [COUNT count]", "Pops elements from the first non-empty list.",
    CommandFlags.None, countAt: 1);

/// <summary>Base class of LMPOP and BLMPOP. The reply includes the key.</summary>
/// <param name="countAt">The argument index of numkeys.</param>
internal abstract class ListMultiPopOperation(int code, string syntax, string summary, CommandFlags flags, int countAt) : Operation(
    code, "list", syntax, summary, CommandFlags.Write | CommandFlags.MovableKeys | flags, new KeySpec(countAt + 1, 0, 1, countAt))
{
    internal sealed override ValueUse ValueUse => ValueUse.First;

    protected override string? Check(RequestArguments arguments)
    {
        if (!RespNumber.TryParse(arguments[countAt], out var keys) || keys <= 0) return "ERR numkeys should be greater than 0";
        if (keys > arguments.Count - countAt - 2) return Errors.Syntax;
        var end = countAt + 1 + (int)keys;
        if (ListEnds.Check(arguments, end) is { } error) return error;
        if (end + 1 == arguments.Count) return null;
        if (end + 3 != arguments.Count || !arguments.Is(end + 1, "COUNT"u8)) return Errors.Syntax;
        return RespNumber.TryParse(arguments[end + 2], out var count) && count > 0 ? null : "ERR count should be greater than 0";
    }

    internal sealed override bool WritesAtEnds => true;

    internal sealed override void Run(ref Execution x)
    {
        var end = countAt + 1 + (int)x.Integer(countAt);
        var isLeft = x.IsLeft(end);
        for (var i = countAt + 1; i < end; i++)
        {
            if (!x.TryLookupForWrite<ListValue>(x[i], out var target, out var list)) return;
            if (list.IsEmpty) continue;
            var count = end + 1 == x.Count ? 1 : Math.Min(x.Integer(end + 2), list.Count);
            if (!x.TryTake(list, count, isLeft, out var remaining)) return;
            x.Reply.Array(2);
            x.Reply.Bulk(x[i]);
            x.Reply.Array((int)count);
            x.WriteElements(list, count, isLeft);
            x.Event = isLeft ? "lpop" : "rpop";
            x.WriteRemaining(target, remaining, count);
            return;
        }

        x.Reply.NullArray();
    }
}

internal sealed class LMove() : ListMoveOperation(
    277, "LMOVE source destination LEFT|RIGHT LEFT|RIGHT", "Pops an element from one list and pushes it onto another.")
{
    protected override string? Check(RequestArguments arguments) => ListEnds.Check(arguments, 3) ?? ListEnds.Check(arguments, 4);

    internal override void Run(ref Execution x) => Run(ref x, x.IsLeft(3), x.IsLeft(4));
}

internal sealed class RPopLPush() : ListMoveOperation(
    278, "RPOPLPUSH source destination", "Moves the tail of one list to the head of another.")
{
    internal override void Run(ref Execution x) => Run(ref x, fromLeft: false, toLeft: true);
}

/// <summary>If the source and destination are the same list, it is rotated.</summary>
internal abstract class ListMoveOperation(int code, string syntax, string summary, CommandFlags flags = CommandFlags.None) : Operation(
    code, "list", syntax, summary, CommandFlags.Write | CommandFlags.DenyOutOfMemory | flags, KeySpec.SourceAndDestination)
{
    protected static void Run(ref Execution x, bool fromLeft, bool toLeft)
    {
        if (!x.TryLookupForWrite<ListValue>(x[1], out var source, out var from)) return;
        if (from.IsEmpty)
        {
            x.Reply.Null();
            return;
        }

        if (!x.TryLookupForWrite<ListValue>(x[2], out var target, out var to)) return;
        var element = from.Elements.At(fromLeft ? 0 : from.Count - 1);
        if (!x.Budget.TryAdmitReply(element.Value.Length) || !x.Budget.TryFit(element.Value.Length)) return;
        var remaining = new ListValue(element.Remove());
        var isRotation = x[1].SequenceEqual(x[2]);
        x.Event = toLeft ? "lpush" : "rpush";
        x.Write(target, (isRotation ? remaining : to).Push(element.Value, toLeft), 1, copiedBytes: isRotation ? element.Value.Length : 0);
        x.Event = fromLeft ? "lpop" : "rpop";
        if (isRotation) x.Events?.Raise(x[1], ItemType.List);
        else x.Write(source, remaining, 1, copiedBytes: 0);
        x.Reply.Bulk(element.Value);
    }
}

/// <summary>Helpers for LEFT and RIGHT arguments and for popping from either end of a list.</summary>
internal static class ListEnds
{
    public static string? Check(RequestArguments arguments, int at) =>
        arguments.Is(at, "LEFT"u8) || arguments.Is(at, "RIGHT"u8) ? null : Errors.Syntax;

    public static bool IsLeft(this in Execution x, int at) => x.Arguments.Is(at, "LEFT"u8);

    /// <summary>
    /// Gets the list without <paramref name="count"/> elements at one end. Returns false if removing them exceeds the command's budget.
    /// </summary>
    public static bool TryTake(this ref Execution x, ListValue list, long count, bool isLeft, out ListValue remaining)
    {
        remaining = list.Without(count, isLeft);
        var bytes = list.Elements.Bytes - remaining.Elements.Bytes;
        return x.TryAdmitReply(count, bytes) && (count <= 1 || x.Budget.TryChargeElements(count + (bytes / Limits.ElementWorkBytes)));
    }

    /// <summary>Stores a list after a pop, which is one cut however many elements it removes. Below level 3 each is charged.</summary>
    public static void WriteRemaining(this ref Execution x, scoped in WriteTarget target, ListValue remaining, long count) =>
        x.Write(target, remaining, x.Features.HasCorrectedCommands ? Math.Min(count, 1) : count);

    /// <summary>Replies with <paramref name="count"/> elements, starting from one end.</summary>
    public static void WriteElements(this ref Execution x, ListValue list, long count, bool isLeft)
    {
        var cursor = list.Elements.At(isLeft ? 0 : list.Count - 1);
        for (; count > 0; count--)
        {
            x.Reply.Bulk(cursor.Value);
            if (isLeft) cursor.MoveNext();
            else cursor.MovePrevious();
        }
    }
}
