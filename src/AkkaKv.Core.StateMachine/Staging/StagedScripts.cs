using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Stages the system database. The script caches are staged as items. A function library is staged with
/// the list of its functions, so that it does not have to run again. Below feature level 6 it is loaded from its source.
/// </summary>
internal static class StagedScripts
{
    /// <summary>Gives a new area the store's script limit, and with <paramref name="includesCode"/> its scripts and functions.</summary>
    public static void Inherit(Databases live, Databases staged, bool includesCode, LogIndex index)
    {
        Copy(SystemTables.LongLimit);
        if (!includesCode) return;
        Copy(SystemTables.LoadedScripts);
        Copy(SystemTables.RecentScripts);
        Copy(SystemTables.Libraries);
        Copy(SystemTables.Functions);

        void Copy(SystemTable table)
        {
            if (live.Find(Databases.SystemDatabase)?.LookupForWrite(table.Name, timestamp: 0).Item is not { } item) return;
            var keyspace = staged.Open(Databases.SystemDatabase);
            keyspace.Write(keyspace.LookupForWrite(table.Name, timestamp: 0), item, index, Item.NoExpiry);
        }
    }

    /// <summary>
    /// Writes the records for an item of the system database. Returns false for a script cache, which is staged as it is.
    /// </summary>
    public static bool TryWrite(Item item, RecordWriter writer)
    {
        if (SystemTables.HoldsSources(item.Key)) return false;
        if (SystemTables.LongLimit.HasName(item.Key)) WriteScriptLimit(writer, isLong: true);
        if (ModuleTable.Definitions.Table.HasName(item.Key))
        {
            for (var index = ((CollectionItem)item).Elements.First; index.IsFound; index.MoveNext())
                writer.WriteDefinition(RecordKind.Index, NameTree.At(index), index.Value);
        }

        if (!SystemTables.Libraries.HasName(item.Key)) return true;
        for (var library = ((CollectionItem)item).Elements.First; library.IsFound; library.MoveNext())
        {
            if (writer.Features.MergesCodeAtCommit)
            {
                writer.WriteDefinition(RecordKind.Library, NameTree.At(library), library.Value);
                continue;
            }

            var source = LibraryRecord.Read(library.Value).Source.ToArray();
            var load = new OwnedRequest("FUNCTION", "LOAD"u8.ToArray(), "REPLACE"u8.ToArray(), source);
            writer.Write(0, OperationTable.Named("function|load"), load.Arguments);
        }

        return true;
    }

    /// <summary>Applies a <see cref="RecordKind.Library"/> record to an area. Returns the reason why it is invalid, or null.</summary>
    public static string? AddLibrary(ref Execution staged, scoped ReadOnlySpan<byte> body)
    {
        if (!Varint.TryReadBytes(ref body, out var name) || !ItemValidator.IsLibrary(name, body)) return "a library is malformed";
        Libraries.Remove(ref staged, name);
        var functions = staged.GetTable(SystemTables.Functions);
        foreach (var key in LibraryRecord.Read(body).FunctionKeys)
        {
            if (functions.Find(key).IsFound) return $"the function '{BoundedText.Quote(key)}' is defined twice";
            functions = functions.Put(key, name);
        }

        Libraries.Add(ref staged, name, body);
        return null;
    }

    public static void WriteScriptLimit(RecordWriter writer, bool isLong)
    {
        var limit = new OwnedRequest("SCRIPT", "LIMIT"u8.ToArray(), isLong ? "LONG"u8.ToArray() : "SHORT"u8.ToArray());
        writer.Write(0, OperationTable.Get<ScriptLimit>(), limit.Arguments);
    }

    /// <summary>Returns true for the only items that may be staged in the system database.</summary>
    public static bool IsScriptCache(ItemHeader header, Features features) =>
        SystemTables.HoldsSources(header.Key) && header is { Type.Code: ItemType.Hash, ExpireAt: Item.NoExpiry, Auxiliary: 0 }
        && (header.Elements <= Limits.ScriptsMax
            || (features.HasConfigurableLimits && SystemTables.LoadedScripts.HasName(header.Key)));
}
