using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Transactions;

/// <summary>The transaction commands. MULTI, EXEC and WATCH have their own routes; see <see cref="CommandRouter"/>.</summary>
internal static class TransactionCommands
{
    private const CommandFlags Flags = CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale;

    public static readonly LocalCommand[] Commands =
    [
        new("transactions", "MULTI", "Starts a transaction: queues commands until EXEC.", Flags | CommandFlags.Fast | CommandFlags.NoMulti,
            static (_, _) => { }),
        new("transactions", "EXEC", "Executes the queued commands atomically.", Flags | CommandFlags.Immediate,
            static (context, _) => context.Replies.Error("ERR EXEC without MULTI")),
        new("transactions", "DISCARD", "Discards the queued commands and unwatches all keys.",
            Flags | CommandFlags.Fast | CommandFlags.Immediate, Discard),
        new("transactions", "WATCH key [key ...]", "Makes the next EXEC abort if any of the keys changes.",
            Flags | CommandFlags.Fast | CommandFlags.NoMulti | CommandFlags.HidesContents, static (_, _) => { }, keys: KeySpec.All),
        new("transactions", "UNWATCH", "Unwatches all keys.", Flags | CommandFlags.Fast, Unwatch),
    ];

    /// <summary>Executes WATCH: watches each key as of some instant during this call.</summary>
    /// <param name="state">The state, when called on the replica's thread; null to read under the lease.</param>
    /// <returns>False if the read must go to the replica.</returns>
    public static bool TryWatch(CommandContext context, RequestArguments arguments, KeyValueState? state)
    {
        var transaction = context.GetOrCreateTransaction();
        var before = transaction.Watched.Count;
        for (var i = 1; i < arguments.Count; i++)
        {
            var isAllowed = transaction.MayWatch(arguments[i].Length);
            if (isAllowed && transaction.Watched.TryAdd(arguments[i], context.Client.Database, state))
                continue;

            transaction.Watched.Truncate(before);
            if (!isAllowed)
                context.Replies.Error("ERR too many keys are watched; release them with UNWATCH");
            return !isAllowed;
        }

        context.Replies.Ok();
        return true;
    }

    private static void Discard(CommandContext context, RequestArguments arguments)
    {
        var isOpen = context.Client.IsInTransaction;
        if (isOpen)
            context.Client.Transaction = null;
        context.ReplyOkOrError(isOpen ? null : "ERR DISCARD without MULTI");
    }

    private static void Unwatch(CommandContext context, RequestArguments arguments)
    {
        if (context.Client.Transaction is { IsOpen: true } transaction)
            transaction.Watched.Truncate(0);
        else
            context.Client.Transaction = null;
        context.Replies.Ok();
    }
}
