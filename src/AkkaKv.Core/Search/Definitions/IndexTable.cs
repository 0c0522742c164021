using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Search;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// The hash that maps the names of indexes and aliases to <see cref="IndexEntry"/>s. It is one of the <see cref="ScriptTables"/>, so it is
/// part of snapshots and backups, and its changes can be rolled back.
/// </summary>
internal static class IndexTable
{
    /// <summary>The most indexes and aliases together. Each change of one looks at all.</summary>
    public const int EntriesMax = 10_000;

    public const int NameBytesMax = 1024;

    /// <summary>The index of a database of at most this size counts as built at once. That takes about a millisecond.</summary>
    private const int InstantBuildBytesMax = 64 * 1024;

    public static ReadOnlySpan<byte> Name => "indexes"u8;

    public static HashValue GetIndexes(this scoped in Execution x) => x.GetScriptTable(Name);

    /// <summary>Replaces the table, and charges for the look that the entry's end takes at each index.</summary>
    public static void SetIndexes(this scoped ref Execution x, HashValue table)
    {
        x.Budget.ChargeBytes(table.Elements.Bytes + (table.Count * Limits.ElementWriteBytes));
        x.SetScriptTable(Name, table);
        if (table.IsEmpty && x.Log.Databases.Indexes.Debt.Owed > 0) x.SetScriptTable(IndexDebt.Name, default);
    }

    /// <summary>Finds an index by its name or by an alias. The cursor has no element if there is none.</summary>
    public static TreeCursor Resolve(this in HashValue table, ReadOnlySpan<byte> name) =>
        table.Find(name) is { IsFound: true } cursor && new IndexEntry(cursor.Value) is var entry
            ? entry.IsAlias ? table.Find(entry.Content) is { IsFound: true, Value: [IndexEntry.Index, ..] } index ? index : default : cursor
            : default;

    /// <summary>Returns true if a name and an entry from a backup or from another shard may be stored.</summary>
    public static bool IsValidEntry(ReadOnlySpan<byte> name, ReadOnlySpan<byte> entry) =>
        name.Length <= NameBytesMax && entry.Length <= 2 * SchemaParser.BytesMax
        && new IndexEntry(entry) is { IsValid: true, Content.Length: <= SchemaParser.BytesMax };

    /// <summary>Follows a flush of database 0, which drops all indexes and aliases. A shard keeps them, as the other shards do.</summary>
    public static void FlushIndexes(this scoped ref Execution x)
    {
        if (x.Log.Shard is not null) x.RebuildIndexes();
        else if (!x.GetIndexes().IsEmpty) x.SetIndexes(default);
    }

    /// <summary>Records that all indexes must be built again, because database 0 has other contents.</summary>
    public static void RebuildIndexes(this scoped ref Execution x)
    {
        var table = x.GetIndexes();
        if (table.IsEmpty) return;
        for (var cursor = table.Elements.First; cursor.IsFound; cursor.MoveNext())
        {
            if (new IndexEntry(cursor.Value) is { IsAlias: false } entry)
                table = table.Put(NameTree.At(cursor), x.NewIndexEntry(entry.Content));
        }

        x.SetIndexes(table);
    }

    /// <summary>Returns the entry for an index whose build begins now.</summary>
    /// <param name="definition">The result of <see cref="DefinitionCodec.Encode"/>.</param>
    public static byte[] NewIndexEntry(this scoped in Execution x, ReadOnlySpan<byte> definition) =>
        IndexEntry.OfIndex(
            definition, x.State!.TableOf(0)!.ItemMemory.Bytes <= InstantBuildBytesMax ? LogIndex.Zero : x.Index, IndexEntry.NoCeiling);
}
