using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Staging;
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

    /// <summary>The prefix is ERR, because for OOM <c>restore</c> advises a higher limit or FLUSHALL, which would not help.</summary>
    public const string BulkError = "ERR the scripts, functions and indexes would be too large to be copied to all shards; nothing was "
        + "changed. Give the servers more memory, or run SCRIPT FLUSH in the store that has them";

    /// <summary>A definition that is both staged and stored counts twice.</summary>
    public const string MergeError = "ERR together with the store's own, the scripts, functions and indexes may be too large to be copied "
        + "to all shards; nothing was changed. Use --force, which replaces the store's own";

    /// <summary>Returns the size of the libraries and indexes if a command may grow them, and they are limited; otherwise null.</summary>
    public static long? MeasureBefore(ApplyContext log, in OperationFrame command) =>
        log is { Shard.Id: 0, Features.LimitsDefinitions: true } && MayGrow(command) ? LibraryAndIndexBytesOf(log, log.FindTable) : null;

    /// <summary>Returns true if a command has grown the libraries and indexes, and they are now too large.</summary>
    /// <param name="before">The result of <see cref="MeasureBefore"/>.</param>
    public static bool IsExceeded(ApplyContext log, long before) =>
        LibraryAndIndexBytesOf(log, log.FindTable) > Math.Max(before, HalfOf(log));

    /// <summary>Returns true if this store may keep another script until SCRIPT FLUSH.</summary>
    public static bool HasRoomForScript(ApplyContext log, int bytes) =>
        log is not { Shard: not null, Features.LimitsDefinitions: true, Gate: not null }
        || BytesOf(log, log.FindTable, SystemTables.LoadedScripts, SystemTables.UnsharedScripts) + bytes <= HalfOf(log);

    /// <summary>Returns the error if a store outside a deployment has too many definitions to become shard 0; otherwise null.</summary>
    public static string? CheckFounder(ApplyContext log) =>
        log is { Features.LimitsDefinitions: true, Gate: not null } && SizesOf(log, log.FindTable).Max() > BulkBytesMax(log)
            ? BulkError
            : null;

    /// <summary>Returns the error if the commit of an area may grow the definitions too far; otherwise null.</summary>
    public static string? CheckCommit(ApplyContext log, StagingArea area)
    {
        if (log is not { Shard.Id: 0, Features.LimitsDefinitions: true, Gate: not null }) return null;
        var kinds = SizesOf(log, log.FindTable)
            .Zip(SizesOf(log, area.FindTable), (own, staged) => (Own: own, Staged: staged, Max: Math.Max(own, BulkBytesMax(log)))).ToList();
        return kinds.Exists(static kind => kind.Staged > kind.Max) ? BulkError
            : area.Mode != StagingMode.Replace && kinds.Exists(static kind => kind.Own + kind.Staged > kind.Max) ? MergeError
            : null;
    }

    private static bool MayGrow(in OperationFrame command) => command.Operation is FunctionLoad or FunctionRestore
        || (DefinitionChanges.FindIndexChange(command.Operation, command.Arguments) is Operation change
            && change.Is(CommandFlags.DenyOutOfMemory));

    /// <summary>The users have a fixed limit of their own.</summary>
    private static long[] SizesOf(ApplyContext log, Func<SystemTable, Item?> find) =>
        [BytesOf(log, find, SystemTables.LoadedScripts), LibraryAndIndexBytesOf(log, find)];

    private static long LibraryAndIndexBytesOf(ApplyContext log, Func<SystemTable, Item?> find) =>
        BytesOf(log, find, SystemTables.Libraries, SystemTables.Functions, ModuleTable.Definitions.Table)
        + ModuleTable.Definitions.DecodedBytesOf(log, (find(ModuleTable.Definitions.Table) as CollectionItem)?.Elements ?? default);

    /// <summary>Scripts have a half of their own, so that a client that loads ever new ones cannot block other changes.</summary>
    private static long HalfOf(ApplyContext log) => log.Gate!.Use.Heap.CommandBytes / 2;

    /// <summary>Commands can pass a half by the overhead of their last script, and a backup of that must be accepted.</summary>
    private static long BulkBytesMax(ApplyContext log) => HalfOf(log) + (HalfOf(log) / 8);

    private static long BytesOf(ApplyContext log, Func<SystemTable, Item?> find, params SystemTable[] tables) =>
        tables.Sum(table => find(table)?.Memory.At(log.Features) ?? 0);
}
