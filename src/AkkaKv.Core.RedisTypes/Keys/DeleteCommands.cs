using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Strings;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

internal sealed class Del() : DeleteOperation(32, "DEL key [key ...]", CommandFlags.WriteOnly);

internal sealed class Unlink() : DeleteOperation(33, "UNLINK key [key ...]", CommandFlags.WriteOnly | CommandFlags.Fast);

/// <summary>Replies with the number of keys deleted.</summary>
internal abstract class DeleteOperation(int code, string syntax, CommandFlags flags) : Operation(
    code, "generic", syntax, "Deletes one or more keys atomically.", flags, KeySpec.All)
{
    /// <summary>The list of removed blocks stays short, so that a deletion needs no memory.</summary>
    private const int KeysPerReclaim = 1024;

    internal sealed override bool IgnoresValues(RequestArguments arguments) => true;

    internal sealed override void Run(ref Execution x)
    {
        var removed = 0;
        for (var i = 1; i < x.Count; i++)
        {
            if (x.Peek(x[i]) is not { } item) continue;
            x.Remove(item);
            if (++removed % KeysPerReclaim != 0) continue;
            x.Log.Databases.Reclaimer.Reclaim();
            if (x.Log.Databases.UndoLog.IsRecording && !x.Budget.TryFit(0)) return;
        }

        x.Reply.Integer(removed);
    }
}

internal sealed class DelEx() : Operation(
    34, "generic", "DELEX key [IFEQ value|IFNE value|IFDEQ digest|IFDNE digest]", "Deletes a key if its value meets a condition.",
    CommandFlags.Write | CommandFlags.Fast, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => arguments.Count switch
    {
        2 => null,
        4 when ValueCondition.Find(arguments, 2) is not SetCondition.Always and var condition =>
            ValueCondition.Check(arguments, 2, condition),
        4 => "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE",
        _ => Errors.WrongNumberOfArguments(Name),
    };

    internal override void Run(ref Execution x)
    {
        var item = x.Find(x[1]);
        if (x.Count > 2 && item is { Type: not ItemType.String })
        {
            x.Reply.Error("ERR Key should be of string type if conditions are specified");
            return;
        }

        var removes = item is not null && (x.Count == 2 || ValueCondition.Holds(ref x, ValueCondition.Find(x.Arguments, 2), 3, item));
        if (removes) x.Remove(item!);
        x.Reply.Integer(removes ? 1 : 0);
    }
}

/// <summary>Valkey's equivalent of DELEX with IFEQ. Clients use it to release a lock only if they still hold it.</summary>
internal sealed class DelIfEq() : Operation(
    82, "string", "DELIFEQ key value", "Deletes a key if it has the given value.",
    CommandFlags.Write | CommandFlags.Fast, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFindString(x[1], out var item)) return;
        var removes = item is not null && x[2].SequenceEqual(item.Value);
        if (removes) x.Remove(item!);
        x.Reply.Integer(removes ? 1 : 0);
    }
}
