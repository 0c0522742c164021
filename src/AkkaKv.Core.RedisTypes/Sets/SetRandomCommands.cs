using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Sets;

/// <summary>With a negative count, a member may be returned more than once.</summary>
internal sealed class SRandMember() : Operation(
    188, "set", "SRANDMEMBER key [count]", "Returns random members of a set.",
    CommandFlags.ReadOnly | CommandFlags.Nondeterministic | CommandFlags.Slow, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Count > 3 ? Errors.Syntax : DeterministicRandom.CheckCount(arguments, 2);

    public override bool IsExpensiveRead(RequestArguments arguments) => DeterministicRandom.IsLargeCount(arguments, 2);

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<SetValue>(x[1], out var set)) return;
        if (x.Count == 3 && x.Integer(2) >= set.Count) set = x.InListingOrder(set);
        x.RandomElements(set.Elements, liveIndexes: null);
    }
}

/// <summary>All replicas remove the same members, because the random seed is derived from the command's position in the log.</summary>
internal sealed class SPop() : Operation(
    189, "set", "SPOP key [count]", "Removes and returns random members of a set.", CommandFlags.Write | CommandFlags.Fast,
    KeySpec.One)
{
    /// <summary>The cost of removing one member, in elements.</summary>
    private const int WorkOfRemoval = 32;

    protected override string? Check(RequestArguments arguments) =>
        arguments.Count > 3 ? Errors.Syntax
        : arguments.Count == 2 || (RespNumber.TryParse(arguments[2], out var count) && count >= 0) ? null
        : "ERR value is out of range, must be positive";

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SetValue>(x[1], out var target, out var set)) return;
        var size = set.Count;
        var count = x.Count == 2 ? Math.Min(1, size) : Math.Min(x.Integer(2), size);
        if (!x.TryAdmitReply(count, set.Elements)) return;
        if (x.Count == 3 && count == size)
        {
            if (!x.Budget.TryAdmitReply(set.Elements.Bytes)) return;
            x.WriteMembers(set);
            x.Write(target, default(SetValue), Math.Min(1, size));
            return;
        }

        if (!x.Budget.TryChargeElements(Math.Min(WorkOfRemoval * count, 2 * (size + count)))) return;
        if (x.Count == 2 && count == 0) x.Reply.Null();
        else if (x.Count == 3) x.Reply.Set((int)count);
        if (count == 0) return;

        var copiedBytes = CollectionAccess.PagesOf(target.Item, count);
        if (!x.Budget.TryHold(DeterministicRandom.BytesOfDistinct(count, size)) || !x.Budget.TryFit(copiedBytes)) return;
        var chosen = new DeterministicRandom(x.RandomSeed).NextDistinct(count, size);
        var (member, position) = (set.Elements.At(chosen[0]), chosen[0]);
        foreach (var number in chosen)
        {
            if (number - position > ElementReplies.WorkOfLookup) (member, position) = (set.Elements.At(number), number);
            for (; position < number; position++) member.MoveNext();
            if (!x.Budget.TryAdmitReply(member.Key.Length)) return;
            x.Reply.Bulk(NameTree.At(member));
        }

        x.Write(target, new SetValue(set.Elements.Without(chosen)), 1, copiedBytes);
    }
}
