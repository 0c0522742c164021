using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// Builds the items of a snapshot. It refuses only what it cannot build, and leaves the other rules to <see cref="SnapshotItemVerifier"/>:
/// a store must open even if an earlier release has written an item that breaks one of them.
/// </summary>
/// <param name="state">Receives the items, unless it is <see cref="KeyValueState.IsMetadataOnly"/>.</param>
/// <param name="onItem">Receives each item, except staged ones and those of slots that have moved to another shard.</param>
/// <param name="gate">Guards the state, into which other loaders may put items at the same time.</param>
internal sealed class SnapshotItemLoader(KeyValueState state, ItemSink? onItem, Lock gate) : ISnapshotItems
{
    private const string KeyOccursTwice = "a key occurs twice";

    /// <summary>A larger collection that is discarded is checked in pieces, because the current state may fill the heap.</summary>
    private const int DiscardedBytesMax = 256 * 1024;

    private readonly CollectionBuilder _collection = new();
    private readonly RecordBatch _batch = new(gate);

    /// <summary>The file of the last stub, and its number in the <see cref="StubTable"/>.</summary>
    private (ValueFile? File, int Number) _stubs;

    private bool _hasDuplicate;
    private int _database;
    private bool _isIncomplete;

    /// <summary>Where the next item is in a data file; the default if it is in the snapshot itself.</summary>
    public Place Place { get; set; }

    private bool Discards => state.IsMetadataOnly && onItem is null;

    public string? AddString(int database, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt)
    {
        if (TryAddRecord(database, RecordHeader.OfString(key.Length, value, version, expireAt), key, value)) return null;
        if (!TryRestore(database, key, value, version, expireAt, array: null)) return KeyOccursTwice;
        SinkFor(database, key)?.Invoke(database, new StringItem(key, value, version, expireAt));
        return null;
    }

    public string? AddLongString(int database, ReadOnlySpan<byte> key, BlockTail value, LogIndex version, long expireAt)
    {
        if (value.Array is not { } array) return null;
        if (!TryRestore(database, key, array, version, expireAt, array)) return KeyOccursTwice;
        SinkFor(database, key)?.Invoke(database, new StringItem(key.ToArray(), hash: 0, array, array.Length, version, expireAt));
        return null;
    }

    public int TryAddCollection(int database, ReadOnlySpan<byte> key, in CollectionHeader header, ReadOnlySpan<byte> rest)
    {
        if (!header.Type.HasOnlyElements || header.AuxiliaryCount > 0) return 0;
        var length = MeasurePage(rest[..Math.Min(rest.Length, Page.OnlyPageBytesMax)], header.Elements, !header.Type.IsPositional);
        var record = new RecordHeader(header.Type.Code, header.Version, header.ExpireAt, key.Length, length);
        return length > 0 && TryAddRecord(database, record, key, rest[..length]) ? length : 0;
    }

    public void BeginCollection(int database, in CollectionHeader header) =>
        (_database, _collection.Header, _isIncomplete) = (database, header, false);

    public string? AddElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isAuxiliary)
    {
        var isFull = Discards && _collection.BytesOf(isAuxiliary) > DiscardedBytesMax;
        var problem = _collection.Add(key, value, isAuxiliary);
        if (isFull) _collection.Clear();
        _isIncomplete |= isFull;
        return problem;
    }

    public string? AddLongElement(BlockTail element, bool isAuxiliary)
    {
        _isIncomplete |= element.Array is null;
        return element.Array is { } page ? _collection.AddPage(page, isAuxiliary) : null;
    }

    public string? EndCollection()
    {
        if (_isIncomplete)
        {
            _collection.Clear();
            return null;
        }

        var header = _collection.Header;
        var sink = SinkFor(_database, header.Key);

        // Building an index takes temporary memory, which a nearly full heap does not have for several loaders at once.
        lock (gate)
        {
            if (!_collection.TryComplete(!state.IsMetadataOnly || sink is not null, out var elements, out var index))
                return "a collection is invalid";
            if (!state.IsMetadataOnly && !state.OpenForRestore(_database).TryRestore(header, elements, index)) return KeyOccursTwice;
            SetPlace(_database, header.Key);
            sink?.Invoke(_database, new CollectionItem(header.Key, 0, header.Type.Code, elements, index, header.Version, header.ExpireAt));
            return null;
        }
    }

    /// <summary>Adds a key whose value stays in its data file.</summary>
    public void AddCold(int database, in ItemOutline outline, ReadOnlySpan<byte> key, ValueAddress address)
    {
        if (outline is { Tree: null, Header.Fits: true })
        {
            if (!ReferenceEquals(_stubs.File, address.File))
                lock (gate) _stubs = (address.File, state.OpenForRestore(database).Table.Heap.Stubs.NumberOf(address.File));
            var stub = StubTable.HeaderFor(outline.Header);
            Span<byte> body = stackalloc byte[stub.ValueLength];
            StubTable.Encode(outline.Header, _stubs.Number, address.Offset, body);
            if (TryAddRecord(database, stub, key, body)) return;
        }

        AddColdItem(database, outline, key, address);
    }

    /// <summary>Like <see cref="AddCold"/>, but adds the key at once, and returns its stub.</summary>
    public ColdItem AddColdItem(int database, in ItemOutline outline, ReadOnlySpan<byte> key, ValueAddress address)
    {
        var keyspace = state.OpenForRestore(database);
        var item = new ColdItem(key.ToArray(), keyspace.Table.Hash(key), outline, address);
        lock (gate)
        {
            _hasDuplicate |= keyspace.Table.FindStored(key, item.Hash) is not null;
            if (_hasDuplicate) return item;
            keyspace.Put(null, item);
            keyspace.Table.Files.Move(item.Location.Address, item, Place);
            return item;
        }
    }

    public string? Complete()
    {
        _hasDuplicate |= !_batch.TryStore();
        return _hasDuplicate ? KeyOccursTwice : null;
    }

    /// <summary>Returns the length of the first elements; 0 if they are incomplete or out of order.</summary>
    private static int MeasurePage(ReadOnlySpan<byte> bytes, int count, bool isOrdered)
    {
        var available = bytes.Length;
        scoped ReadOnlySpan<byte> previous = [];
        for (var i = 0; i < count; i++)
        {
            if (!Page.TryTake(ref bytes, out var key, out var value) || (isOrdered && !TreeBuilder.IsInOrder(previous, key))) return 0;
            previous = key;
        }

        return available - bytes.Length;
    }

    private bool TryRestore(int database, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt, byte[]? array)
    {
        lock (gate)
        {
            if (!state.IsMetadataOnly && !state.OpenForRestore(database).TryRestore(key, value, version, expireAt, array)) return false;
            SetPlace(database, key);
            return true;
        }
    }

    private void SetPlace(int database, ReadOnlySpan<byte> key)
    {
        if (Place == default) return;
        var table = state.OpenForRestore(database).Table;
        var item = table.Find(key, table.Hash(key), ItemAccess.View)!;
        table.Files.Move(item.Location.Address, item, Place);
    }

    private bool TryAddRecord(int database, in RecordHeader header, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (state.IsMetadataOnly || onItem is not null || !header.Fits) return false;
        var keyspace = state.OpenForRestore(database);
        if (keyspace.Number == Databases.SystemDatabase) return false;
        _batch.Add(keyspace, header, key, value, Place);
        if (_batch.IsFull) _hasDuplicate |= !_batch.TryStore();
        return true;
    }

    private ItemSink? SinkFor(int database, ReadOnlySpan<byte> key) =>
        database >= Databases.FirstStaged || (database < Limits.DatabasesMax && state.Shard?.IsLeftover(key) == true) ? null : onItem;
}
