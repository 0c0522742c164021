namespace AkkaKv.Core.State;

/// <summary>
/// The old versions that the writer has handed over to one reader of a table. The owner locks around every member but
/// <see cref="Measure"/>.
/// </summary>
/// <param name="access"><see cref="ItemAccess.Copy"/> or <see cref="ItemAccess.KeyOnly"/>.</param>
internal sealed class PreservedItems(ItemAccess access)
{
    /// <summary>The most preserved items in one batch.</summary>
    private const int BatchMax = 256;

    /// <summary>The bytes of copies that end a batch. They are not counted once the reader has taken them.</summary>
    private const int BatchBytesMax = 256 * 1024;

    /// <summary>By how much a preserved object and its place in the queue exceed its estimate.</summary>
    private const int CopyOverheadBytes = 128;

    private readonly RecordQueue _preservedRecords = new();

    /// <summary>The other preserved items: objects, long records, and the keys of a view without values.</summary>
    private readonly Queue<(Item Item, long Bytes, HeldItems.Held? Held)> _preserved = new();

    /// <summary>The objects among the preserved items, and among those that the reader has taken last and is still reading.</summary>
    private readonly HeldItems _held = new();
    private readonly List<HeldItems.Held> _heldByReader = [];

    private readonly RecordItem _view = new();
    private long _preservedBytes;
    private long _flushedBytes;

    /// <inheritdoc cref="OldVersionReader.RetainedBytes"/>
    public long Bytes => _preservedRecords.Bytes + _preservedBytes + _held.Bytes + _flushedBytes;

    /// <inheritdoc cref="OldVersionReader.Measure"/>
    public void Measure(KeyValueState state, KeyTable table)
    {
        if (state.Contains(table)) _held.Measure(state, table);
        else Volatile.Write(ref _flushedBytes, table.ResidentBytes);
    }

    /// <param name="replacement">The key's next address; the default if it has none.</param>
    public void Add(Item item, BlockAddress replacement)
    {
        if (access == ItemAccess.Copy && item is RecordItem whole && _preservedRecords.TryEnqueue(whole)) return;
        var kept = item is RecordItem record ? record.As(access) : item;
        var sharesPages = item is CollectionItem && replacement.IsObject;
        var hasValue = access == ItemAccess.Copy && item is not ColdItem;
        var held = item is RecordItem or ColdItem ? null : _held.Add(database: 0, item, sharesPages ? 0 : item.Memory.Bytes);
        var bytes = CopyOverheadBytes + (held is not null ? 0 : hasValue ? item.Memory.Bytes : item.Key.Length);
        _preserved.Enqueue((kept, bytes, held));
        _preservedBytes += bytes;
    }

    /// <summary>Counts an object that the reader has found in the table, until the next <see cref="Take"/>.</summary>
    public void HoldForReader(Item item)
    {
        if (item is not ColdItem) _heldByReader.Add(_held.Add(database: 0, item));
    }

    /// <summary>Releases what the reader has taken before, and moves the next batch, if there is one, to an empty list.</summary>
    public void Take(List<Item> items)
    {
        foreach (var read in _heldByReader) _held.Remove(read);
        _heldByReader.Clear();
        var end = _preservedRecords.Bytes + _preservedBytes - BatchBytesMax;
        bool HasRoom() => items.Count < BatchMax && _preservedRecords.Bytes + _preservedBytes > end;
        while (HasRoom() && _preservedRecords.TryDequeue(_view)) items.Add(_view.Pin());
        while (HasRoom() && _preserved.TryDequeue(out var next))
        {
            items.Add(next.Item);
            _preservedBytes -= next.Bytes;
            if (next.Held is not { } held) continue;

            // An object ends the batch, so that it is released as soon as it has been read.
            _heldByReader.Add(held);
            return;
        }
    }

    public void Clear()
    {
        _preservedRecords.Clear();
        _preserved.Clear();
        _preservedBytes = 0;
        _preserved.TrimExcess();
        _held.Clear();
        _heldByReader.Clear();
        _view.Clear();
    }
}
