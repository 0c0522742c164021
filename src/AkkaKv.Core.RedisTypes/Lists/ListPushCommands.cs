using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Lists;

internal sealed class LPush() : ListPushOperation(270, "LPUSH", "Pushes elements onto the head of a list.", isLeft: true);

internal sealed class RPush() : ListPushOperation(271, "RPUSH", "Pushes elements onto the tail of a list.", isLeft: false);

internal sealed class LPushX() : ListPushOperation(
    272, "LPUSHX", "Pushes elements onto the head of an existing list.", isLeft: true, createsList: false);

internal sealed class RPushX() : ListPushOperation(
    273, "RPUSHX", "Pushes elements onto the tail of an existing list.", isLeft: false, createsList: false);

/// <summary>Replies with the new length of the list.</summary>
internal abstract class ListPushOperation(int code, string name, string summary, bool isLeft, bool createsList = true) : Operation(
    code, "list", name + " key element [element ...]", summary,
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => isLeft ? "lpush" : "rpush";

    internal sealed override bool WritesAtEnds => true;

    internal sealed override ulong? OrderIn(RequestArguments arguments) => isLeft ? 0 : ulong.MaxValue;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<ListValue>(x[1], out var target, out var list, out var writer)) return;
        if (x.Count > 3 && !x.Budget.TryFit(x.InputBytes + (2L * x.Count))) return;
        if (createsList || !list.IsEmpty)
        {
            for (var i = 2; i < x.Count; i++) list = list.Push(x[i], isLeft, writer);
            x.Write(target, list, x.Count - 2);
        }

        x.Reply.Integer(list.Count);
    }
}
