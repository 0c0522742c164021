using System.Collections.Immutable;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Classifies commands by what they can do to the size of the data (rule R23). The answers decide how entries are applied, so they are part
/// of the replicated state machine. A transaction has the demand of the commands in it.
/// </summary>
internal static class MemoryDemand
{
    /// <summary>
    /// The writes that cannot grow the data. At the hard limit they need no undo log, which would take memory that a full server lacks. Any
    /// other write works there too, if it turns out not to grow the data.
    /// </summary>
    private static readonly ImmutableSortedSet<string> Removals = ImmutableSortedSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "DEL", "UNLINK", "DELEX", "DELIFEQ", "GETDEL", "FLUSHALL", "FLUSHDB", "HDEL", "HGETDEL", "LPOP", "RPOP", "LMPOP",
        "BLPOP", "BRPOP", "BLMPOP", "LREM", "LTRIM", "SPOP", "SREM", "ZPOPMIN", "ZPOPMAX", "ZMPOP", "BZPOPMIN", "BZPOPMAX", "BZMPOP",
        "ZREM", "ZREMRANGEBYLEX", "ZREMRANGEBYRANK", "ZREMRANGEBYSCORE", "XACK", "XTRIM", "XGROUP|DESTROY", "XGROUP|DELCONSUMER");

    /// <summary>Returns true if a full store refuses a command, like those that Redis flags <c>denyoom</c>.</summary>
    public static bool CreatesData(in OperationFrame command) =>
        Any(command, static (operation, _) => operation.Is(CommandFlags.DenyOutOfMemory));

    public static bool HasWritingScript(in OperationFrame command) =>
        Any(command, static (operation, _) => operation is ScriptOperation && operation.Is(CommandFlags.Write));

    /// <summary>Returns true if a command waits while eviction is behind. A lock does not, because a late renewal loses it.</summary>
    public static bool WaitsForEviction(in OperationFrame command) => Any(command, static (operation, arguments) =>
        operation is ScriptOperation ? IsWriteButNoLock(operation, arguments) : operation.Is(CommandFlags.DenyOutOfMemory));

    /// <summary>
    /// Returns true if a command may grow the data at all, as EXPIRE does. Locks are left out, because their size is bounded.
    /// </summary>
    public static bool MayGrow(in OperationFrame command) =>
        Any(command, static (operation, arguments) => IsWriteButNoLock(operation, arguments) && !operation.OnlyRemoves);

    /// <summary>Returns true if a command queries or changes derived state. Scripts are not looked into.</summary>
    public static bool UsesDerivedState(in OperationFrame command) =>
        Any(command, static (operation, _) => operation.MayUseDerivedState && !operation.Is(CommandFlags.Script));

    public static bool IsRemoval(string name) => Removals.Contains(name);

    private static bool IsWriteButNoLock(Operation operation, RequestArguments arguments) =>
        operation.Is(CommandFlags.Write) && !LockReserve.IsLockCommand(operation, arguments);

    /// <summary>Returns true if a command matches, or, if it wraps others, one of those.</summary>
    private static bool Any(in OperationFrame command, Func<Operation, RequestArguments, bool> match)
    {
        var wrapsOthers = false;
        foreach (var inner in command.Operation.InnerCommandsOf(command.Arguments))
        {
            if (Any(inner, match)) return true;
            wrapsOthers = true;
        }

        return !wrapsOthers && match(command.Operation, command.Arguments);
    }
}
