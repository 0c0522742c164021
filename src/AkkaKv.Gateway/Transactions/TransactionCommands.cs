using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Transactions;

/// <summary>The transaction commands. The session implements MULTI, EXEC and WATCH; see <c>ClientSession.Transactions.cs</c>.</summary>
internal static class TransactionCommands
{
    private const CommandFlags Flags = CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale;

    public static readonly LocalCommand[] Commands =
    [
        new("transactions", "MULTI", "Starts a transaction: queues commands until EXEC.", Flags | CommandFlags.Fast | CommandFlags.NoMulti,
            static (_, _) => { }),
        new("transactions", "EXEC", "Executes the queued commands atomically.", Flags | CommandFlags.Immediate,
            static (session, _) => session.Replies.Error("ERR EXEC without MULTI")),
        new("transactions", "DISCARD", "Discards the queued commands and unwatches all keys.",
            Flags | CommandFlags.Fast | CommandFlags.Immediate, Discard),
        new("transactions", "WATCH key [key ...]", "Makes the next EXEC abort if any of the keys changes.",
            Flags | CommandFlags.Fast | CommandFlags.NoMulti | CommandFlags.HidesContents, static (_, _) => { }, keys: KeySpec.All),
        new("transactions", "UNWATCH", "Unwatches all keys.", Flags | CommandFlags.Fast, Unwatch),
    ];

    private static void Discard(ClientSession session, RequestArguments arguments)
    {
        if (session.Client.Transaction is { IsOpen: true })
        {
            session.Client.Transaction = null;
            session.Replies.Ok();
        }
        else
        {
            session.Replies.Error("ERR DISCARD without MULTI");
        }
    }

    private static void Unwatch(ClientSession session, RequestArguments arguments)
    {
        if (session.Client.Transaction is { IsOpen: true } transaction)
            transaction.Watched.Truncate(0);
        else
            session.Client.Transaction = null;
        session.Replies.Ok();
    }
}
