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
            WriteDefinitions(item.Key, old: default, (item as CollectionItem)?.Elements ?? default);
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

    /// <summary>Writes the commands that turn one version of a table of the system database into another.</summary>
    /// <remarks>The other tables are an index of the libraries, the EVAL cache, settings and users.</remarks>
    public void WriteDefinitions(ReadOnlySpan<byte> table, Tree old, Tree current)
    {
        if (SystemTables.Libraries.HasName(table))
        {
            WriteLibraries(old, current);
        }
        else if (IndexTable.Table.HasName(table))
        {
            WriteIndexes(old, current);
        }
        else if (SystemTables.LoadedScripts.HasName(table))
        {
            foreach (var script in TreeDiff.FindChanges(old, current).Where(static change => !change.IsRemoved))
                writer.Add("SCRIPT"u8).Add("LOAD"u8).Add(script.Value.Span).End();
        }
    }

    public void Select(int database)
    {
        if (_selectedDatabase != database)
            writer.Add("SELECT"u8).Add(database).End();
        _selectedDatabase = database;
    }

    /// <summary>A function may have moved to another library, so all old versions go first.</summary>
    private void WriteLibraries(Tree old, Tree current)
    {
        var changes = TreeDiff.FindChanges(old, current).ToList();
        foreach (var library in changes.Where(change => old.Find(change.Key.Span).IsFound))
            writer.Add("FUNCTION"u8).Add("DELETE"u8).Add(NameTree.In(library.Key.Span)).End();
        foreach (var library in changes.Where(static change => !change.IsRemoved))
            writer.Add("FUNCTION"u8).Add("LOAD"u8).Add("REPLACE"u8).Add(LibraryRecord.Read(library.Value.Span).Source).End();
    }

    private void WriteIndexes(Tree old, Tree current)
    {
        var changes = TreeDiff.FindChanges(old, current).Where(change => change.IsRemoved
            || old.Find(change.Key.Span) is not { IsFound: true } before
            || !new IndexEntry(before.Value).DefinesSame(new IndexEntry(change.Value.Span))).ToList();
        if (changes.Count == 0)
            return;
        Select(0);
        for (var cursor = old.First; cursor.IsFound; cursor.MoveNext())
        {
            if (new IndexEntry(cursor.Value).IsAlias)
                writer.Add("FT.ALIASDEL"u8).Add(NameTree.At(cursor)).End();
        }

        foreach (var change in changes)
        {
            if (old.Find(change.Key.Span) is { IsFound: true } before && !new IndexEntry(before.Value).IsAlias)
                writer.Add("FT.DROPINDEX"u8).Add(NameTree.At(before)).End();
        }

        foreach (var change in changes.Where(static change => !change.IsRemoved && !new IndexEntry(change.Value.Span).IsAlias))
        {
            var definition = DefinitionCodec.Decode(new IndexEntry(change.Value.Span).Content)!;
            foreach (var command in IndexCommands.Create(NameTree.In(change.Key.Span).ToArray(), definition))
            {
                Array.ForEach(command, argument => writer.Add(argument.Span));
                writer.End();
            }
        }

        for (var cursor = current.First; cursor.IsFound; cursor.MoveNext())
        {
            if (new IndexEntry(cursor.Value) is { IsAlias: true } alias)
                writer.Add("FT.ALIASADD"u8).Add(NameTree.At(cursor)).Add(alias.Content).End();
        }
    }
}
