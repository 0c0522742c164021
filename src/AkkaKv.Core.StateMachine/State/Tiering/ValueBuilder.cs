namespace AkkaKv.Core.State;

/// <summary>Builds the value of one <see cref="ColdItem"/> in the form that a heap would store: as a record if it fits.</summary>
internal sealed class ValueBuilder(ColdItem cold) : ISnapshotItems
{
    private const int ReadAheadBytes = 512 * 1024;

    private readonly CollectionBuilder _collection = new();

    private Item? Result { get; set; }

    /// <summary>Decodes the value at the start of a range.</summary>
    /// <exception cref="SnapshotDamagedException">The bytes are not the item's value.</exception>
    public static Item Build(ColdItem item, FileBytes bytes, long start, long end)
    {
        using var cursor = new FileCursor(bytes, start, Math.Min(end, start + ValueDecoder.BytesMaxOf(item.Outline)), ReadAheadBytes);
        return Build(item, cursor);
    }

    /// <summary>Decodes the value at a cursor.</summary>
    /// <exception cref="SnapshotDamagedException">The bytes are not the item's value.</exception>
    public static Item Build(ColdItem item, FileCursor cursor)
    {
        var builder = new ValueBuilder(item);
        new ValueDecoder(cursor, database: 0, builder, keepsBytes: true).Read(item.Outline, item.Key);
        return builder.Result!;
    }

    public string? AddString(int database, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt)
    {
        if (cold.Header is { Fits: true }) value.CopyTo(NewRecord().Value);
        else Result = new StringItem(key, value, version, expireAt);
        return null;
    }

    public string? AddLongString(int database, ReadOnlySpan<byte> key, BlockTail value, LogIndex version, long expireAt)
    {
        Result = new StringItem(cold.KeyArray, cold.Hash, value.Array!, value.Length, version, expireAt);
        return null;
    }

    public int TryAddCollection(int database, ReadOnlySpan<byte> key, in CollectionHeader header, ReadOnlySpan<byte> rest)
    {
        if (cold.Header is not { Fits: true, OrderLength: 0 }) return 0;
        rest.CopyTo(NewRecord().Value);
        return rest.Length;
    }

    public void BeginCollection(int database, in CollectionHeader header) => _collection.Header = header;

    public string? AddElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isAuxiliary) =>
        _collection.Add(key, value, isAuxiliary);

    public string? AddLongElement(BlockTail element, bool isAuxiliary) => _collection.AddPage(element.Array!, isAuxiliary);

    public string? EndCollection()
    {
        if (!_collection.TryComplete(buildsIndex: true, out var elements, out var index)) return "a collection is invalid";
        var item = new CollectionItem(cold.KeyArray, cold.Hash, cold.Type, elements, index, cold.Version, cold.ExpireAt);
        if (ItemOutline.Of(item) != cold.Outline) return "a collection does not have the sizes that are listed with its key";
        if (cold.Header is { Fits: true }) item.CopyValueTo(NewRecord());
        else Result = item;
        return null;
    }

    private KeyRecord NewRecord()
    {
        var (record, item) = (cold.NewRecord(), new RecordItem());
        item.Bind(record, cold.Hash, location: default, usage: default);
        Result = item;
        return record;
    }
}
