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

    /// <summary>
    /// For definitions that arrive together, from a backup or with the store that becomes shard 0. The prefix is ERR, because for OOM
    /// <c>restore</c> advises a higher limit or FLUSHALL, which would not help.
    /// </summary>
    public const string TransferError = "ERR the scripts, functions and indexes would be too large to be copied to all shards; nothing "
        + "was changed. Give the servers more memory, or run SCRIPT FLUSH in the store that has them";

    /// <summary>A definition that is both staged and stored counts twice.</summary>
    public const string MergeError = "ERR together with the store's own, the scripts, functions and indexes may be too large to be copied "
        + "to all shards; nothing was changed. Use --force, which replaces the store's own";

    /// <summary>What is limited separately. Users are left out, because they have a fixed limit.</summary>
    private static readonly Size[] Kinds =
        [static (log, find, _) => BytesOf(log, find, SystemTables.LoadedScripts), LibraryAndIndexBytesOf];

    /// <param name="stopAbove">A greater result may be below the true size. It bounds the work for a table of any size.</param>
    private delegate long Size(ApplyContext log, Func<SystemTable, Item?> find, long stopAbove = long.MaxValue);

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
    public static string? CheckFirstShard(ApplyContext log)
    {
        if (log is not { Features.LimitsDefinitions: true, Gate: not null }) return null;
        var max = TransferBytesMax(log);
        return Kinds.Any(size => size(log, log.FindTable, stopAbove: max) > max) ? TransferError : null;
    }

    /// <summary>Returns the error if the commit of an area may grow the definitions too far; otherwise null.</summary>
    public static string? CheckCommit(ApplyContext log, StagingArea area)
    {
        if (log is not { Shard.Id: 0, Features.LimitsDefinitions: true, Gate: not null }) return null;
        string? error = null;
        foreach (var size in Kinds)
        {
            var own = size(log, log.FindTable);
            var max = Math.Max(own, TransferBytesMax(log));
            var staged = size(log, area.FindTable, stopAbove: max);
            if (staged > max) return TransferError;
            if (area.Mode != StagingMode.Replace && own + staged > max) error = MergeError;
        }

        return error;
    }

    private static bool MayGrow(in OperationFrame command) => command.Operation is FunctionLoad or FunctionRestore
        || (DefinitionChanges.FindIndexChange(command.Operation, command.Arguments) is Operation change
            && change.Is(CommandFlags.DenyOutOfMemory));

    private static long LibraryAndIndexBytesOf(ApplyContext log, Func<SystemTable, Item?> find, long stopAbove = long.MaxValue)
    {
        var stored = BytesOf(log, find, SystemTables.Libraries, SystemTables.Functions, ModuleTable.Definitions.Table);
        var indexes = (find(ModuleTable.Definitions.Table) as CollectionItem)?.Elements ?? default;
        return stored + ModuleTable.Definitions.DecodedBytesOf(log, indexes, stopAbove - stored);
    }

    /// <summary>Scripts have a half of their own, so that a client that loads ever new ones cannot block other changes.</summary>
    private static long HalfOf(ApplyContext log) => log.Gate!.Use.Heap.CommandBytes / 2;

    /// <summary>Commands can pass a half by the overhead of their last script, and a backup of that must be accepted.</summary>
    private static long TransferBytesMax(ApplyContext log) => HalfOf(log) + (HalfOf(log) / 8);

    private static long BytesOf(ApplyContext log, Func<SystemTable, Item?> find, params SystemTable[] tables) =>
        tables.Sum(table => find(table)?.Memory.At(log.Features) ?? 0);
}
