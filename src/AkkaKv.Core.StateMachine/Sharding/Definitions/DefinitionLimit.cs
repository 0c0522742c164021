using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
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

    /// <summary>Returns the size of the libraries and indexes if a command may grow them, and they are limited; otherwise null.</summary>
    public static long? MeasureBefore(ApplyContext log, in OperationFrame command) =>
        log is { Shard.Id: 0, Features.LimitsDefinitions: true } && MayGrow(command) ? BytesOf(log) : null;

    /// <summary>Returns true if a command has grown the libraries and indexes, and they are now too large.</summary>
    /// <param name="before">The result of <see cref="MeasureBefore"/>.</param>
    public static bool IsExceeded(ApplyContext log, long before) => BytesOf(log) > Math.Max(before, HalfOf(log));

    /// <summary>Returns true if this store may keep another script until SCRIPT FLUSH.</summary>
    public static bool HasRoomForScript(ApplyContext log, int bytes) =>
        log is not { Shard: not null, Features.LimitsDefinitions: true, Gate: not null }
        || BytesOf(log, SystemTables.LoadedScripts) + BytesOf(log, SystemTables.UnsharedScripts) + bytes <= HalfOf(log);

    private static bool MayGrow(in OperationFrame command) => command.Operation is FunctionLoad or FunctionRestore
        || (DefinitionChanges.FindIndexChange(command.Operation, command.Arguments) is Operation change
            && change.Is(CommandFlags.DenyOutOfMemory));

    /// <summary>The users have a fixed limit of their own.</summary>
    private static long BytesOf(ApplyContext log) => BytesOf(log, SystemTables.Libraries) + BytesOf(log, SystemTables.Functions)
        + BytesOf(log, ModuleTable.Definitions.Table) + ModuleTable.Definitions.DecodedBytesOf(log);

    /// <summary>Scripts have a half of their own, so that a client that loads ever new ones cannot block other changes.</summary>
    private static long HalfOf(ApplyContext log) => log.Gate!.Use.Heap.CommandBytes / 2;

    private static long BytesOf(ApplyContext log, SystemTable table) => log.FindTable(table)?.Memory.At(log.Features) ?? 0;
}
