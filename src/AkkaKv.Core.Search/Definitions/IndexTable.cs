using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>The system table that maps the names of indexes and aliases to <see cref="IndexEntry"/>s.</summary>
internal static class IndexTable
{
    /// <summary>The most indexes and aliases together. Each change of one looks at all.</summary>
    public const int EntriesMax = 10_000;

    public const int NameBytesMax = 1024;

    /// <summary>The index of a database of at most this size counts as built at once. That takes about a millisecond.</summary>
    private const int InstantBuildBytesMax = 64 * 1024;

    /// <summary>What a restore keeps of it is decided field by field, by <see cref="IndexDefinitions"/>.</summary>
    public static SystemTable Table { get; } = new("indexes", KeptByRestore.Never);

    public static HashValue GetIndexes(this scoped in Execution x) => x.GetTable(Table);

    /// <summary>Replaces the table, and charges for the look that the entry's end takes at each index.</summary>
    public static void SetIndexes(this scoped ref Execution x, HashValue table)
    {
        x.Budget.ChargeBytes(table.Elements.Bytes + (table.Count * Limits.ElementWriteBytes));
        x.SetTable(Table, table);
        if (table.IsEmpty && x.Log.Databases.Indexes.Debt.Owed > 0) x.SetTable(IndexDebt.Table, default);
    }

    /// <summary>Finds an index by its name or by an alias. The cursor has no element if there is none.</summary>
    public static TreeCursor Resolve(this in HashValue table, ReadOnlySpan<byte> name) =>
        table.Find(name) is { IsFound: true } cursor && new IndexEntry(cursor.Value) is var entry
            ? entry.IsAlias ? table.Find(entry.Content) is { IsFound: true, Value: [IndexEntry.Index, ..] } index ? index : default : cursor
            : default;

    /// <summary>Returns the entry for an index whose build begins now.</summary>
    /// <param name="definition">The result of <see cref="DefinitionCodec.Encode"/>.</param>
    public static byte[] NewIndexEntry(this scoped in Execution x, ReadOnlySpan<byte> definition) =>
        IndexEntry.OfIndex(
            definition, x.State!.TableOf(0)!.ItemMemory.Bytes <= InstantBuildBytesMax ? LogIndex.Zero : x.Index, IndexEntry.NoCeiling);
}
