using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Lists;

internal sealed class BLPop() : BlockingListPopOperation(
    290, "BLPOP", "Pops the head of the first non-empty list; blocks if all are empty.", isLeft: true);

internal sealed class BRPop() : BlockingListPopOperation(
    291, "BRPOP", "Pops the tail of the first non-empty list; blocks if all are empty.", isLeft: false);

/// <summary>Base class of BLPOP and BRPOP. Replies with the key and the element.</summary>
internal abstract class BlockingListPopOperation(int code, string name, string summary, bool isLeft) : Operation(
    code, "list", name + " key [key ...] timeout", summary, CommandFlags.Write | CommandFlags.Blocking,
    new KeySpec(1, -2, 1)), IBlockingCommand
{
    internal sealed override ValueUse ValueUse => ValueUse.First;

    public ItemType ReadyType => ItemType.List;

    public KeySpec BlockingKeys => Keys;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, arguments.Count - 1);

    protected sealed override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, arguments.Count - 1);

    internal sealed override void Run(ref Execution x)
    {
        for (var i = 1; i < x.Count - 1; i++)
        {
            if (!x.TryLookupForWrite<ListValue>(x[i], out var target, out var list)) return;
            if (list.IsEmpty) continue;
            if (!x.TryTake(list, 1, isLeft, out var remaining)) return;
            x.Reply.Array(2);
            x.Reply.Bulk(x[i]);
            x.WriteElements(list, 1, isLeft);
            x.Event = isLeft ? "lpop" : "rpop";
            x.Write(target, remaining, 1, copiedBytes: 0);
            return;
        }

        x.Reply.NullArray();
    }
}

internal sealed class BLMove() : ListMoveOperation(
    292, "BLMOVE source destination LEFT|RIGHT LEFT|RIGHT timeout",
    "Moves an element from one list to another; blocks if the source is empty.", CommandFlags.Blocking), IBlockingCommand
{
    public ItemType ReadyType => ItemType.List;

    public KeySpec BlockingKeys => KeySpec.One;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, 5);

    protected override string? Check(RequestArguments arguments) =>
        ListEnds.Check(arguments, 3) ?? ListEnds.Check(arguments, 4) ?? BlockingTimeout.Check(arguments, 5);

    internal override void Run(ref Execution x) => Run(ref x, x.IsLeft(3), x.IsLeft(4));
}

internal sealed class BRPopLPush() : ListMoveOperation(
    293, "BRPOPLPUSH source destination timeout", "Blocking form of RPOPLPUSH.",
    CommandFlags.Blocking), IBlockingCommand
{
    public ItemType ReadyType => ItemType.List;

    public KeySpec BlockingKeys => KeySpec.One;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, 3);

    protected override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, 3);

    internal override void Run(ref Execution x) => Run(ref x, fromLeft: false, toLeft: true);
}

internal sealed class BLMPop() : ListMultiPopOperation(
    294, "BLMPOP timeout numkeys key [key ...] LEFT|RIGHT [COUNT count]",
    "Pops elements from the first non-empty list; blocks if all are empty.", CommandFlags.Blocking,
    countAt: 2), IBlockingCommand
{
    public ItemType ReadyType => ItemType.List;

    public KeySpec BlockingKeys => Keys;

    public long? TimeoutIn(RequestArguments arguments) => BlockingTimeout.Read(arguments, 1);

    protected override string? Check(RequestArguments arguments) => BlockingTimeout.Check(arguments, 1) ?? base.Check(arguments);
}
