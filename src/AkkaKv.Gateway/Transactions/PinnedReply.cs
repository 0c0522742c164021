using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Transactions;

/// <summary>Builds the EXEC reply of a pinned transaction. Its local commands run at their position in the reply.</summary>
internal sealed class PinnedReply(CommandContext context, IReadOnlyList<QueuedCommand> locals) : IInterleavedCommands
{
    private int _next;

    public int Count => locals.Count;

    /// <summary>
    /// Returns true for the local commands that a pinned transaction may have: those whose effect can be undone if it exceeds a limit.
    /// Client libraries add them on their own, as StackExchange.Redis adds SELECT after each command that it does not know.
    /// </summary>
    public static bool Allows(CommandSpec command) => command == CommandTable.Select || command == CommandTable.Ping;

    /// <inheritdoc cref="PinnedTransaction.Read"/>
    public static ExceededLimit Write(CommandContext context, PinnedTransaction transaction, in ReadEnvironment environment)
    {
        var client = context.Client;
        var database = context.Client.Database;
        var others = client.Transaction!.LocalCommands is { } locals ? new PinnedReply(context, locals) : null;
        var exceeded = transaction.Read(context.Replies, environment, others);
        if (exceeded != ExceededLimit.None)
            client.Database = database;
        return exceeded;
    }

    public void RunAfter(int reads)
    {
        while (_next < locals.Count && locals[_next].Index == reads + _next)
        {
            locals[_next].Command.Run(context, locals[_next].Arguments);
            _next++;
        }
    }
}
