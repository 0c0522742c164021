using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Lists;

internal sealed class LPush() : Push(270, "LPUSH", "Puts elements in front of a list, one after another.", isLeft: true);

internal sealed class RPush() : Push(271, "RPUSH", "Puts elements at the end of a list.", isLeft: false);

internal sealed class LPushX() : Push(272, "LPUSHX", "Puts elements in front of a list if it exists.", isLeft: true, makesList: false);

internal sealed class RPushX() : Push(273, "RPUSHX", "Puts elements at the end of a list if it exists.", isLeft: false, makesList: false);

/// <summary>Answers how long the list is then.</summary>
internal abstract class Push(int code, string name, string summary, bool isLeft, bool makesList = true) : Operation(
    code, "list", name + " key element [element ...]", summary,
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeyPlaces.One)
{
    private protected override string EventName => isLeft ? "lpush" : "rpush";

    internal sealed override ulong? OrderIn(RequestArguments arguments) => isLeft ? 0 : ulong.MaxValue;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryAim<ListValue>(x[1], out var target, out var list, out var writer)) return;
        if (makesList || !list.IsEmpty)
        {
            for (var i = 2; i < x.Count; i++) list = list.Push(x[i], isLeft, writer);
            x.Write(target, list, x.Count - 2);
        }

        x.Reply.Integer(list.Count);
    }
}
