using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Lists;

internal sealed class LPop() : Pop(274, "LPOP", "Removes the first elements of a list and returns them.", isLeft: true);

internal sealed class RPop() : Pop(275, "RPOP", "Removes the last elements of a list and returns them, the last one first.", isLeft: false);

internal abstract class Pop(int code, string name, string summary, bool isLeft) : Operation(
    code, "list", name + " key [count]", summary, CommandFlags.Write | CommandFlags.Fast, KeyPlaces.One)
{
    public sealed override string? Check(RequestArguments arguments) =>
        arguments.Count > 3 ? Errors.WrongNumberOfArguments(Name)
        : arguments.Count == 2 || (RespNumber.TryParse(arguments[2], out var count) && count >= 0) ? null
        : "ERR value is out of range, must be positive";

    internal sealed override ulong? OrderIn(RequestArguments arguments) => isLeft ? 0 : ulong.MaxValue;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryAim<ListValue>(x[1], out var target, out var list)) return;
        if (list.IsEmpty)
        {
            if (x.Count == 2) x.Reply.Null();
            else x.Reply.NullArray();
            return;
        }

        var count = x.Count == 2 ? 1 : Math.Min(x.Integer(2), list.Count);
        if (!x.TryTake(list, count, isLeft, out var rest)) return;
        if (x.Count == 3) x.Reply.Array((int)count);
        x.Elements(list, count, isLeft);
        x.Write(target, rest, count);
    }
}

internal sealed class LMPop() : PopFromFirst(
    276, "LMPOP numkeys key [key ...] LEFT|RIGHT [COUNT count]", "Removes elements from the first of several lists that has any.",
    CommandFlags.None, countAt: 1);

/// <summary>Answers the name of the list as well.</summary>
/// <param name="countAt">Where the client says how many lists there are.</param>
internal abstract class PopFromFirst(int code, string line, string summary, CommandFlags flags, int countAt) : Operation(
    code, "list", line, summary, CommandFlags.Write | CommandFlags.MovableKeys | flags, new KeyPlaces(countAt + 1, 0, 1, countAt))
{
    public override string? Check(RequestArguments arguments)
    {
        if (!RespNumber.TryParse(arguments[countAt], out var keys) || keys <= 0) return "ERR numkeys should be greater than 0";
        if (keys > arguments.Count - countAt - 2) return Errors.Syntax;
        var end = countAt + 1 + (int)keys;
        if (ListEnds.Check(arguments, end) is { } error) return error;
        if (end + 1 == arguments.Count) return null;
        if (end + 3 != arguments.Count || !arguments.Is(end + 1, "COUNT"u8)) return Errors.Syntax;
        return RespNumber.TryParse(arguments[end + 2], out var count) && count > 0 ? null : "ERR count should be greater than 0";
    }

    internal sealed override void Run(ref Execution x)
    {
        var end = countAt + 1 + (int)x.Integer(countAt);
        var isLeft = x.IsLeft(end);
        for (var i = countAt + 1; i < end; i++)
        {
            if (!x.TryAim<ListValue>(x[i], out var target, out var list)) return;
            if (list.IsEmpty) continue;
            var count = end + 1 == x.Count ? 1 : Math.Min(x.Integer(end + 2), list.Count);
            if (!x.TryTake(list, count, isLeft, out var rest)) return;
            x.Reply.Array(2);
            x.Reply.Bulk(x[i]);
            x.Reply.Array((int)count);
            x.Elements(list, count, isLeft);
            x.Event = isLeft ? "lpop" : "rpop";
            x.Write(target, rest, count);
            return;
        }

        x.Reply.NullArray();
    }
}

internal sealed class LMove() : ListMove(
    277, "LMOVE source destination LEFT|RIGHT LEFT|RIGHT", "Moves an element from an end of one list to an end of another.")
{
    public override string? Check(RequestArguments arguments) => ListEnds.Check(arguments, 3) ?? ListEnds.Check(arguments, 4);

    internal override void Run(ref Execution x) => Run(ref x, x.IsLeft(3), x.IsLeft(4));
}

internal sealed class RPopLPush() : ListMove(
    278, "RPOPLPUSH source destination", "Moves the last element of one list in front of another.")
{
    internal override void Run(ref Execution x) => Run(ref x, fromLeft: false, toLeft: true);
}

/// <summary>Both may be the same list, which is turned then.</summary>
internal abstract class ListMove(int code, string line, string summary, CommandFlags flags = CommandFlags.None) : Operation(
    code, "list", line, summary, CommandFlags.Write | CommandFlags.DenyOutOfMemory | flags, KeyPlaces.FromAndTo)
{
    protected static void Run(ref Execution x, bool fromLeft, bool toLeft)
    {
        if (!x.TryAim<ListValue>(x[1], out var source, out var from)) return;
        if (from.IsEmpty)
        {
            x.Reply.Null();
            return;
        }

        if (!x.TryAim<ListValue>(x[2], out var target, out var to)) return;
        var element = from.Elements.At(fromLeft ? 0 : from.Count - 1);
        var rest = new ListValue(element.Remove());
        var isTurned = x[1].SequenceEqual(x[2]);
        x.Event = toLeft ? "lpush" : "rpush";
        x.Write(target, (isTurned ? rest : to).Push(element.Value, toLeft), 1);
        x.Event = fromLeft ? "lpop" : "rpop";
        if (isTurned) x.AlsoTell(x[1], ItemType.List);
        else x.Write(source, rest, 1);
        x.Reply.Bulk(element.Value);
    }
}

/// <summary>The ends of lists in requests and replies.</summary>
internal static class ListEnds
{
    public static string? Check(RequestArguments arguments, int at) =>
        arguments.Is(at, "LEFT"u8) || arguments.Is(at, "RIGHT"u8) ? null : Errors.Syntax;

    public static bool IsLeft(this in Execution x, int at) => x.Arguments.Is(at, "LEFT"u8);

    /// <summary>What is left of a list without so many elements at one end. False if they are more than one reply may have.</summary>
    public static bool TryTake(this ref Execution x, ListValue list, long count, bool isLeft, out ListValue rest)
    {
        rest = list.Without(count, isLeft);
        var bytes = list.Elements.Bytes - rest.Elements.Bytes;
        return count <= 1 || x.TryVisit(count + (bytes / Limits.ElementWorkBytes));
    }

    /// <summary>Answers so many elements from one end on.</summary>
    public static void Elements(this ref Execution x, ListValue list, long count, bool isLeft)
    {
        var place = list.Elements.At(isLeft ? 0 : list.Count - 1);
        for (; count > 0; count--)
        {
            x.Reply.Bulk(place.Value);
            if (isLeft) place.MoveNext();
            else place.MovePrevious();
        }
    }
}
