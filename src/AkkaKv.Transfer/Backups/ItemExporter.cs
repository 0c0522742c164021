using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Transfer;

/// <summary>Writes the commands that recreate the items of a backup in an empty server.</summary>
internal sealed class ItemExporter(CommandWriter writer)
{
    private int? _selectedDatabase;

    /// <summary>The number of keys written so far.</summary>
    public long Keys { get; private set; }

    /// <param name="database">The item's database, or <see cref="Databases.SystemDatabase"/>.</param>
    /// <param name="item">The item.</param>
    /// <param name="now">The time of the backup in Unix milliseconds. Keys and fields that had expired by then are omitted.</param>
    public void Write(int database, Item item, long now)
    {
        if (database == Databases.SystemDatabase)
        {
            WriteScripts(item);
            return;
        }

        if (item.IsExpired(now))
            return;
        Select(database);
        DataTypeTable.Of(item).Export(item, now, writer);
        writer.End();

        // The expiry comes last. If it passed halfway through a replay, the remaining commands would create a key that never expires.
        if (item.ExpireAt != Item.NoExpiry)
            writer.Add("PEXPIREAT"u8).Add(item.Key).Add(item.ExpireAt).End();
        Keys++;
    }

    private void Select(int database)
    {
        if (_selectedDatabase != database)
            writer.Add("SELECT"u8).Add(database).End();
        _selectedDatabase = database;
    }

    private void WriteIndexes(Tree entries)
    {
        Select(0);
        for (var cursor = entries.First; cursor.IsFound; cursor.MoveNext())
        {
            if (new IndexEntry(cursor.Value) is not { IsAlias: false } index)
                continue;
            foreach (var command in IndexCommands.Create(NameTree.At(cursor).ToArray(), DefinitionCodec.Decode(index.Content)!))
            {
                Array.ForEach(command, argument => writer.Add(argument.Span));
                writer.End();
            }
        }

        for (var cursor = entries.First; cursor.IsFound; cursor.MoveNext())
        {
            if (new IndexEntry(cursor.Value) is { IsAlias: true } alias)
                writer.Add("FT.ALIASADD"u8).Add(NameTree.At(cursor)).Add(alias.Content).End();
        }
    }

    /// <summary>The other items of the system database are an index of the libraries, the EVAL cache and a setting.</summary>
    private void WriteScripts(Item item)
    {
        if (item is not CollectionItem { Elements: var sources })
            return;
        if (SystemTables.Libraries.HasName(item.Key))
        {
            for (var library = sources.First; library.IsFound; library.MoveNext())
                writer.Add("FUNCTION"u8).Add("LOAD"u8).Add("REPLACE"u8).Add(LibraryRecord.Read(library.Value).Source).End();
        }
        else if (IndexTable.Table.HasName(item.Key))
        {
            WriteIndexes(sources);
        }
        else if (SystemTables.LoadedScripts.HasName(item.Key))
        {
            for (var script = sources.First; script.IsFound; script.MoveNext())
                writer.Add("SCRIPT"u8).Add("LOAD"u8).Add(script.Value).End();
        }
    }
}
