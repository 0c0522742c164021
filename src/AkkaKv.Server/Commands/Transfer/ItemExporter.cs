using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>Writes the commands that recreate the items of a backup in an empty server.</summary>
internal sealed class ItemExporter(CommandWriter writer)
{
    private int? _selectedDatabase;

    /// <summary>The number of keys written so far.</summary>
    public long Keys { get; private set; }

    /// <param name="database">The item's database, or <see cref="Databases.ScriptDatabase"/>.</param>
    /// <param name="item">The item.</param>
    /// <param name="now">The time of the backup in Unix milliseconds. Keys and fields that had expired by then are omitted.</param>
    public void Write(int database, Item item, long now)
    {
        if (database == Databases.ScriptDatabase)
        {
            WriteScripts(item);
            return;
        }

        if (item.IsExpired(now))
            return;
        if (_selectedDatabase != database)
            writer.Add("SELECT"u8).Add(database).End();
        _selectedDatabase = database;

        if (item is CollectionItem collection)
            WriteCollection(collection, now);
        else
            writer.Add("SET"u8).Add(item.Key).Add(item.Value).End();

        // The expiry comes last. If it passed halfway through a replay, the remaining commands would create a key that never expires.
        if (item.ExpireAt != Item.NoExpiry)
            writer.Add("PEXPIREAT"u8).Add(item.Key).Add(item.ExpireAt).End();
        Keys++;
    }

    private void WriteCollection(CollectionItem item, long now)
    {
        switch (item.Type)
        {
            case ItemType.List:
                for (var element = item.Elements.First; element.IsFound; element.MoveNext())
                    writer.Batch("RPUSH"u8, item.Key, element.Value.Length).Add(element.Value);
                break;
            case ItemType.Set:
                for (var member = item.Elements.First; member.IsFound; member.MoveNext())
                    writer.Batch("SADD"u8, item.Key, member.Key.Length).Add(NameTree.At(member));
                break;
            case ItemType.SortedSet:
                for (var member = item.Elements.First; member.IsFound; member.MoveNext())
                    writer.Batch("ZADD"u8, item.Key, member.Key.Length).Add(SortedSetValue.ScoreOfElement(member)).Add(NameTree.At(member));
                break;
            case ItemType.Hash:
                WriteHash(item.Key, HashValue.Of(item.Elements, item.Index, now));
                break;
            case ItemType.Stream:
                new StreamExporter(writer, item.KeyArray, StreamValue.Of(item.Elements, item.Index, now)).Write();
                break;
            default:
                throw new InvalidOperationException($"Items of type {item.Type} cannot be exported.");
        }

        writer.End();
    }

    private void WriteHash(ReadOnlySpan<byte> key, HashValue hash)
    {
        for (var fields = hash.EnumerateFields(); fields.IsFound; fields.MoveNext())
        {
            var field = fields.Field;
            writer.Batch("HSET"u8, key, field.Key.Length + field.Value.Length).Add(NameTree.At(field)).Add(field.Value);
        }

        writer.End();
        for (var expiry = hash.Times.Order.First; expiry.IsFound; expiry.MoveNext())
        {
            var expireAt = (long)ScoreIndex.NumberAt(expiry);
            if (expireAt > hash.Timestamp)
                writer.Add("HPEXPIREAT"u8).Add(key).Add(expireAt).Add("FIELDS"u8).Add(1).Add(ScoreIndex.NameAt(expiry)).End();
        }
    }

    /// <summary>The other items of the script database are an index of the libraries, the EVAL cache and a setting.</summary>
    private void WriteScripts(Item item)
    {
        if (item is not CollectionItem { Elements: var sources })
            return;
        if (item.Key.SequenceEqual(Libraries.All))
        {
            for (var library = sources.First; library.IsFound; library.MoveNext())
                writer.Add("FUNCTION"u8).Add("LOAD"u8).Add("REPLACE"u8).Add(LibraryRecord.Read(library.Value).Source).End();
        }
        else if (item.Key.SequenceEqual(ScriptStore.Loaded))
        {
            for (var script = sources.First; script.IsFound; script.MoveNext())
                writer.Add("SCRIPT"u8).Add("LOAD"u8).Add(script.Value).End();
        }
    }
}
