using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Sets;

/// <summary>Replies with the number of members added.</summary>
internal sealed class SAdd() : Operation(
    180, "set", "SADD key member [member ...]", "Adds members to a set.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SetValue>(x[1], out var target, out var set, out var writer)) return;
        if (!x.TryAdmitEdit(target, x.Count - 2)) return;
        var before = set.Count;
        set = set.Add(x.Arguments.From(2), x.Features.OrdersSmallCollections, writer);
        x.Write(target, set, set.Count - before);
        x.Reply.Integer(set.Count - before);
    }
}

/// <summary>Replies with the number of members removed.</summary>
internal sealed class SRem() : Operation(
    181, "set", "SREM key member [member ...]", "Removes members from a set.", CommandFlags.WriteOnly | CommandFlags.Fast, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SetValue>(x[1], out var target, out var set, out var writer)) return;
        if (!x.TryAdmitEdit(target, x.Count - 2)) return;
        var before = set.Count;
        set = set.Remove(x.Arguments.From(2), writer);
        x.Write(target, set, before - set.Count);
        x.Reply.Integer(before - set.Count);
    }
}

internal sealed class SMove() : Operation(
    182, "set", "SMOVE source destination member", "Moves a member from one set to another.",
    CommandFlags.Write | CommandFlags.DenyDiskFull | CommandFlags.Fast, KeySpec.SourceAndDestination)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SetValue>(x[1], out var source, out var from)) return;
        if (from.IsEmpty)
        {
            x.Reply.Integer(0); // The destination's type is not checked in this case.
            return;
        }

        if (!x.TryLookupForWrite<SetValue>(x[2], out var target, out var to)) return;
        var member = from.Members.Find(x[3]);
        if (member.IsFound && !x[1].SequenceEqual(x[2]))
        {
            x.Event = "srem";
            x.Write(source, new SetValue(member.Remove()), 1);
            x.Event = "sadd";
            if (!to.Has(x[3])) x.Write(target, to.Add(x[3], x.Features.OrdersSmallCollections), 1);
        }

        x.Reply.Integer(member.IsFound ? 1 : 0);
    }
}

internal sealed class SIsMember() : Operation(
    183, "set", "SISMEMBER key member", "Checks whether a set has a member.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<SetValue>(x[1], out var set)) x.Reply.Integer(set.Has(x[2]) ? 1 : 0);
    }
}

internal sealed class SMIsMember() : Operation(
    184, "set", "SMISMEMBER key member [member ...]", "Checks which of the given members a set has.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<SetValue>(x[1], out var set)) return;
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count && !x.Reply.IsTooLong; i++) x.Reply.Integer(set.Has(x[i]) ? 1 : 0);
    }
}

internal sealed class SCard() : Operation(
    185, "set", "SCARD key", "Counts the members of a set.", CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<SetValue>(x[1], out var set)) x.Reply.Integer(set.Count);
    }
}

internal sealed class SMembers() : Operation(
    186, "set", "SMEMBERS key", "Returns all members of a set.", CommandFlags.ReadOnly, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<SetValue>(x[1], out var set)) x.WriteMembers(set);
    }
}

internal sealed class SScan() : ElementScan<SetValue>(
    187, "set", "SSCAN key cursor [MATCH pattern] [COUNT count]", "Iterates over the members of a set with a cursor.")
{
    protected override bool HasValues => false;

    protected override Tree? FindOrdered(ref Execution x, SetValue collection, long cursor)
    {
        var set = cursor == 0 ? x.InListingOrder(collection) : collection;
        return set.Members.IsSequenced ? set.Elements : null;
    }
}

/// <summary>Writes sets to replies.</summary>
internal static class SetReplies
{
    /// <summary>The cost of sorting one integer, in elements.</summary>
    private const int WorkOfSorting = 4;

    /// <summary>Returns a set whose elements are in the order in which Redis lists them, if it has such an order.</summary>
    public static SetValue InListingOrder(this ref Execution x, SetValue set)
    {
        if (!x.Features.OrdersSmallCollections || set.SortIntegers() is not { } sorted) return set;
        x.Budget.ChargeElements(WorkOfSorting * sorted.Count);
        return sorted;
    }

    public static void WriteMembers(this ref Execution x, SetValue set)
    {
        x.Budget.ChargeElements(set.Count);
        x.Reply.Set((int)set.Count);
        x.Bulks(x.InListingOrder(set).Elements.First, set.Count, NameTree.HashBytes);
    }
}
