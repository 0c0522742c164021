using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Lists;

internal sealed class BLPop() : PopOrWait(
    290, "BLPOP", "Removes the first element of the first list that has any, or waits for one.", isLeft: true);

internal sealed class BRPop() : PopOrWait(
    291, "BRPOP", "Removes the last element of the first list that has any, or waits for one.", isLeft: false);

/// <summary>Answers the name of the list and the element.</summary>
internal abstract class PopOrWait(int code, string name, string summary, bool isLeft) : Operation(
    code, "list", name + " key [key ...] timeout", summary, CommandFlags.Write | CommandFlags.Blocking,
    new KeySpec(1, -2, 1)), IBlockingCommand
{
    public ItemType ReadyType => ItemType.List;

    public KeySpec BlockingKeys => Keys;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, arguments.Count - 1);

    public sealed override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, arguments.Count - 1);

    internal sealed override void Run(ref Execution x)
    {
        for (var i = 1; i < x.Count - 1; i++)
        {
            if (!x.TryLookupForWrite<ListValue>(x[i], out var target, out var list)) return;
            if (list.IsEmpty) continue;
            x.Reply.Array(2);
            x.Reply.Bulk(x[i]);
            x.WriteElements(list, 1, isLeft);
            x.Event = isLeft ? "lpop" : "rpop";
            x.Write(target, list.Without(1, isLeft), 1);
            return;
        }

        x.Reply.NullArray();
    }
}

internal sealed class BLMove() : ListMoveOperation(
    292, "BLMOVE source destination LEFT|RIGHT LEFT|RIGHT timeout",
    "Moves an element from an end of one list to an end of another, or waits for one.", CommandFlags.Blocking), IBlockingCommand
{
    public ItemType ReadyType => ItemType.List;

    public KeySpec BlockingKeys => KeySpec.One;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, 5);

    public override string? Check(RequestArguments arguments) =>
        ListEnds.Check(arguments, 3) ?? ListEnds.Check(arguments, 4) ?? BlockingTimeout.Check(arguments, 5);

    internal override void Run(ref Execution x) => Run(ref x, x.IsLeft(3), x.IsLeft(4));
}

internal sealed class BRPopLPush() : ListMoveOperation(
    293, "BRPOPLPUSH source destination timeout", "Moves the last element of one list in front of another, or waits for one.",
    CommandFlags.Blocking), IBlockingCommand
{
    public ItemType ReadyType => ItemType.List;

    public KeySpec BlockingKeys => KeySpec.One;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, 3);

    public override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, 3);

    internal override void Run(ref Execution x) => Run(ref x, fromLeft: false, toLeft: true);
}

internal sealed class BLMPop() : ListMultiPopOperation(
    294, "BLMPOP timeout numkeys key [key ...] LEFT|RIGHT [COUNT count]",
    "Removes elements from the first of several lists that has any, or waits for some.", CommandFlags.Blocking,
    countAt: 2), IBlockingCommand
{
    public ItemType ReadyType => ItemType.List;

    public KeySpec BlockingKeys => Keys;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, 1);

    public override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, 1) ?? base.Check(arguments);
}
