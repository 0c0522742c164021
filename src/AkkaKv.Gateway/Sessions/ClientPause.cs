using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>The state of CLIENT PAUSE, which affects only the clients of this server.</summary>
/// <param name="Until">The end of the pause, in milliseconds of the loops' clock.</param>
/// <param name="IncludesReads">True if reads are paused too.</param>
internal sealed record ClientPause(long Until, bool IncludesReads)
{
    /// <summary>
    /// Returns true if CLIENT PAUSE WRITE delays a command: one that may write, or one of the few others that Redis replicates.
    /// </summary>
    public static bool IsWrite(CommandSpec command, RequestArguments arguments) =>
        command.Name is "publish" or "spublish" or "pfcount"
        || (command is Operation operation && !operation.Is(CommandFlags.ReadOnly) && !operation.IsReadOnly(arguments));

    /// <summary>
    /// Returns true if the pause delays a command. CLIENT and authentication commands are exempt, so that a pause can always be ended.
    /// </summary>
    public bool Delays(CommandSpec command, RequestArguments arguments, TransactionQueue? transaction, long now)
    {
        if (now >= Until || !command.Accepts(arguments.Count))
            return false;
        var writes = command == CommandTable.Exec
            ? transaction is { Writes: true }
            : transaction is not { IsOpen: true } && IsWrite(command, arguments);
        return writes || (IncludesReads && !ClientCommands.Contains(command) && !command.Is(CommandFlags.NoAuth));
    }
}
