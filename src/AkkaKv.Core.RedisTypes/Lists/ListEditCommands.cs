using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Lists;

internal sealed class LSet() : Operation(
    282, "list", "LSET key index element", "Replaces the element at an index.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => ListIndex.Check(arguments, 2);

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<ListValue>(x[1], out var target, out var list)) return;
        var cursor = list.At(x.Integer(2));
        if (!cursor.IsFound)
        {
            x.Reply.Error(list.IsEmpty ? Errors.NoSuchKey : "ERR index out of range");
            return;
        }

        x.Write(target, new ListValue(cursor.Put([], x[3])), 1);
        x.Reply.Ok();
    }
}

/// <summary>Replies with the new length, 0 if the key is missing, or -1 if the pivot is not found.</summary>
internal sealed class LInsert() : Operation(
    283, "list", "LINSERT key BEFORE|AFTER pivot element", "Inserts an element before or after another.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Is(2, "BEFORE"u8) || arguments.Is(2, "AFTER"u8) ? null : Errors.Syntax;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<ListValue>(x[1], out var target, out var list)) return;
        var search = new ListSearch(list, x[3], isBackward: false, x.Budget.Scaled(Limits.CommandElementsMax));
        if (search.MoveNext(ref x))
        {
            var cursor = list.Elements.At(search.Index + (x.Arguments.Is(2, "AFTER"u8) ? 1 : 0));
            x.Write(target, new ListValue(cursor.Insert([], x[4])), 1);
            x.Reply.Integer(list.Count + 1);
        }
        else if (search.IsOverBudget)
        {
            x.Budget.RefuseAsTooLarge();
        }
        else
        {
            x.Reply.Integer(list.IsEmpty ? 0 : -1);
        }
    }
}

/// <summary>Replies with the number of elements removed.</summary>
internal sealed class LRem() : Operation(
    284, "list", "LREM key count element", "Removes occurrences of an element; from the tail if the count is negative.",
    CommandFlags.WriteOnly, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        !RespNumber.TryParse(arguments[2], out var count) ? Errors.NotAnInteger
        : count > long.MinValue ? null
        : Errors.OutOfSymmetricRange;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<ListValue>(x[1], out var target, out var list)) return;
        var count = x.Integer(2);
        var search = new ListSearch(list, x[3], isBackward: count < 0, x.Budget.Scaled(Limits.CommandElementsMax));
        var found = new List<long>();
        while ((count == 0 || found.Count < Math.Abs(count)) && search.MoveNext(ref x))
        {
            if (!x.Budget.TryAdd(found, search.Index)) return;
        }

        if (search.IsOverBudget)
        {
            x.Budget.RefuseAsTooLarge();
            return;
        }

        var copiedBytes = CollectionAccess.PagesOf(target.Item, found.Count);
        if (!x.Budget.TryFit(copiedBytes)) return;
        if (count < 0) found.Reverse();
        x.Budget.ChargeElements(found.Count);
        if (found.Count > 0) x.Write(target, new ListValue(list.Elements.Without(CollectionsMarshal.AsSpan(found))), 1, copiedBytes);
        x.Reply.Integer(found.Count);
    }
}

internal sealed class LTrim() : Operation(
    285, "list", "LTRIM key start stop", "Trims a list to a range of indexes.", CommandFlags.WriteOnly,
    KeySpec.One)
{
    internal override bool WritesAtEnds => true;

    protected override string? Check(RequestArguments arguments) => ListIndex.Check(arguments, 2) ?? ListIndex.Check(arguments, 3);

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<ListValue>(x[1], out var target, out var list)) return;
        var (start, end) = x.Arguments.Range(list, 2);
        if (end - start < list.Count) x.Write(target, list.Between(start, end), 1);
        else if (target.Item is not null && x.Features.HasCorrectedCommands) x.Write(target, list, 1); // As in Redis, WATCH sees it.
        x.Reply.Ok();
    }
}
