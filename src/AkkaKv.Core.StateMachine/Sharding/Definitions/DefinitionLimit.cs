using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Keeps the definitions so small that a full shard can receive them all (rule S6). It holds them twice during DEFINE, which fits into
/// <see cref="HeapShare.Command"/>. These formulas are part of the replicated state machine.
/// </summary>
internal static class DefinitionLimit
{
    public const string Error = "OOM the functions and indexes would be too large to be copied to all shards; nothing was changed. "
        + "Delete some, or give the servers more memory";

    /// <summary>Returns true if the gate must check a command against this limit. SCRIPT LOAD checks for itself.</summary>
    public static bool Applies(ApplyContext log, in OperationFrame command) =>
        log is { Shard.Id: 0, Features.LimitsDefinitions: true }
        && (DefinitionChanges.IsChange(command.Operation, command.Arguments)
            || DefinitionChanges.FindIndexChange(command.Operation, command.Arguments) is not null);

    /// <summary>Returns the size of the libraries and indexes. The users have a fixed limit of their own.</summary>
    public static long BytesOf(ApplyContext log) =>
        BytesOf(log, SystemTables.Libraries) + BytesOf(log, SystemTables.Functions) + BytesOf(log, ModuleTable.Definitions.Table);

    /// <summary>Returns true if a command has grown the definitions, and they are now too large.</summary>
    /// <param name="before">The result of <see cref="BytesOf(ApplyContext)"/> before the command.</param>
    public static bool IsExceeded(ApplyContext log, long before) => BytesOf(log) > Math.Max(before, HalfOf(log));

    /// <summary>Returns true if this store may keep another script until SCRIPT FLUSH.</summary>
    public static bool HasRoomForScript(ApplyContext log, int bytes) =>
        log is not { Shard: not null, Features.LimitsDefinitions: true, Gate: not null }
        || BytesOf(log, SystemTables.LoadedScripts) + BytesOf(log, SystemTables.UnsharedScripts) + bytes <= HalfOf(log);

    /// <summary>Scripts have a half of their own, so that a client that loads ever new ones cannot block other changes.</summary>
    private static long HalfOf(ApplyContext log) => log.Gate!.Use.Heap.CommandBytes / 2;

    private static long BytesOf(ApplyContext log, SystemTable table) => log.FindTable(table)?.Memory.At(log.Features) ?? 0;
}
