using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Stages the hidden database that holds scripts and functions. The script caches are staged as items. Function libraries are loaded from
/// their source, because only running a library shows which functions it registers.
/// </summary>
internal static class StagedScripts
{
    /// <summary>Gives a new area the store's script limit and, unless the area replaces them, its scripts and functions.</summary>
    public static void Inherit(Databases live, Databases staged, bool includesCode, LogIndex index)
    {
        Copy(ScriptStore.LongLimit);
        if (!includesCode) return;
        Copy(ScriptStore.Loaded);
        Copy(ScriptStore.Recent);
        Copy(Libraries.All);
        Copy(Libraries.Functions);

        void Copy(ReadOnlySpan<byte> name)
        {
            if (live.Find(Databases.ScriptDatabase)?.LookupForWrite(name, timestamp: 0).Item is not { } item) return;
            var store = staged.Open(Databases.ScriptDatabase);
            store.Write(store.LookupForWrite(name, timestamp: 0), item, index, Item.NoExpiry);
        }
    }

    /// <summary>Writes an item of the script database as commands. Returns false for a script cache, which is staged as it is.</summary>
    public static bool TryWriteAsCommands(Item item, RecordWriter writer)
    {
        if (IsScriptCache(item.Key)) return false;
        if (item.Key.SequenceEqual(ScriptStore.LongLimit)) WriteScriptLimit(writer, isLong: true);
        if (!item.Key.SequenceEqual(Libraries.All)) return true;
        for (var library = ((CollectionItem)item).Elements.First; library.IsFound; library.MoveNext())
        {
            var source = LibraryRecord.Read(library.Value).Source.ToArray();
            var load = new OwnedRequest("FUNCTION", "LOAD"u8.ToArray(), "REPLACE"u8.ToArray(), source);
            writer.Write(0, OperationTable.Named("function|load"), load.Arguments);
        }

        return true;
    }

    public static void WriteScriptLimit(RecordWriter writer, bool isLong)
    {
        var limit = new OwnedRequest("SCRIPT", "LIMIT"u8.ToArray(), isLong ? "LONG"u8.ToArray() : "SHORT"u8.ToArray());
        writer.Write(0, OperationTable.Get<ScriptLimit>(), limit.Arguments);
    }

    /// <summary>Returns true for the only items that may be staged in the script database.</summary>
    public static bool IsScriptCache(ItemHeader header, int level) =>
        IsScriptCache(header.Key) && header is { Type: ItemType.Hash, ExpireAt: Item.NoExpiry, Auxiliary: 0 }
        && (header.Elements <= Limits.ScriptsMax || (level >= FeatureLevel.V4 && header.Key.AsSpan().SequenceEqual(ScriptStore.Loaded)));

    /// <summary>
    /// Returns true for a source under its own SHA-1. Otherwise EVALSHA would run another script than the client means.
    /// </summary>
    public static bool IsScript(ReadOnlySpan<byte> name, ReadOnlySpan<byte> source, int level) =>
        name.Length == ScriptId.Length && source.Length <= Limits.ScriptBytesMaxAt(level)
        && ScriptId.Of(source) == ScriptId.FromBytes(name);

    private static bool IsScriptCache(ReadOnlySpan<byte> key) =>
        key.SequenceEqual(ScriptStore.Loaded) || key.SequenceEqual(ScriptStore.Recent);
}
