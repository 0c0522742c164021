using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>The transaction commands. The session implements MULTI, EXEC and WATCH; see <c>ClientSession.Transactions.cs</c>.</summary>
internal static class TransactionCommands
{
    private const CommandFlags Flags = CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale;

    public static readonly LocalCommand[] Rows =
    [
        new("transactions", "MULTI", "Begins a transaction: what follows waits for EXEC.", Flags | CommandFlags.Fast | CommandFlags.NoMulti,
            static (_, _) => { }),
        new("transactions", "EXEC", "Carries out the transaction: all of it at one moment, or nothing.", Flags | CommandFlags.AtOnce,
            static (session, _) => session.Replies.Error("ERR EXEC without MULTI")),
        new("transactions", "DISCARD", "Forgets the transaction, and the keys that are watched.",
            Flags | CommandFlags.Fast | CommandFlags.AtOnce, Discard),
        new("transactions", "WATCH key [key ...]", "Has the next EXEC do nothing if one of these keys changes before it.",
            Flags | CommandFlags.Fast | CommandFlags.NoMulti | CommandFlags.Blind, static (_, _) => { }, keys: KeyPlaces.Every),
        new("transactions", "UNWATCH", "Forgets the keys that are watched.", Flags | CommandFlags.Fast, Unwatch),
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
