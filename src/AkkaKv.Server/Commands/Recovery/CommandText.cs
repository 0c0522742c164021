using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Gateway.Statistics;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands.Recovery;

/// <summary>Shows a command of the log to an operator: as its client has sent it, shortened, and without passwords.</summary>
internal static class CommandText
{
    private const int ArgumentBytesMax = 400;
    private const int ArgumentsMax = 12;
    private const int QueuedMax = 8;

    /// <summary>The arguments of these commands may encode users.</summary>
    private const CommandFlags Opaque = CommandFlags.Composed | CommandFlags.Staging | CommandFlags.ChangesUsers;

    public static string NameOf(Operation operation) => operation.Name.ToUpperInvariant().Replace('|', ' ');

    public static string Of(in OperationFrame command)
    {
        var operation = command.Operation;
        if (operation is Transaction or ScriptEnvelope) return OfWrapped(command);
        if (operation.Is(Opaque)) return $"{NameOf(operation)} (its arguments are not shown)";
        var arguments = RedactedArguments.Of(operation, command.Arguments, ArgumentBytesMax, ArgumentsMax)
            .Skip(operation.Parent is null ? 1 : 2).Select(static argument => Arg.Quote(argument, bytesMax: argument.Length));
        return string.Join(' ', [NameOf(operation), .. arguments]) + (command.Database == 0 ? "" : $" (in database {command.Database})");
    }

    private static string OfWrapped(in OperationFrame command)
    {
        var (shown, count) = (new List<string>(), 0);
        foreach (var inner in command.Operation.InnerCommandsOf(command.Arguments))
            if (++count <= QueuedMax) shown.Add(Of(inner));
        if (count > QueuedMax) shown.Add($"... ({count - QueuedMax} more commands)");
        return command.Operation is Transaction ? string.Join("\n  ", ["MULTI", .. shown, "EXEC"]) : string.Concat(shown);
    }
}
