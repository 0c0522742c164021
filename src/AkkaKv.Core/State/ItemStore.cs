using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// The table and the expiry index as one thing, for the writer. A command first takes aim at a key, which removes an item that
/// the stamp of the entry has expired: whoever acts on the absence of a key makes it absent for everybody.
/// </summary>
internal sealed class ItemStore(int number, KeyTable table, UndoLog undoLog, ChangeNotifier notifier, TreeWriter writer)
{
    /// <summary>That of its database.</summary>
    public int Number => number;

    public KeyTable Table { get; } = table;

    public ExpiryIndex Expiries { get; private set; } = new();

    /// <summary>Those of the transaction that is under way, in all databases.</summary>
    public UndoLog UndoLog { get; } = undoLog;

    public StoreContents Contents => new(Table.Contents, Expiries);

    /// <summary>The present, see <see cref="Usage.ClockAfter"/>.</summary>
    public uint Clock { get; set; }

    /// <summary>Keys that made room for others.</summary>
    public long Evicted { get; set; }

    /// <summary>Keys whose time was over.</summary>
    public long Expired { get; private set; }

    /// <summary>Fields of hashes whose time was over.</summary>
    public long ExpiredFields { get; set; }

    /// <summary>Looks a key up to use it. What it finds is good until the next change of the same key.</summary>
    public WriteTarget LookupForWrite(ReadOnlySpan<byte> key, long timestamp)
    {
        var hash = Table.Hash(key);
        var item = Table.Find(key, hash);
        if (item is null) return new WriteTarget(key, hash, null);
        if (item.IsExpired(timestamp))
        {
            Expire(item, timestamp);
            return new WriteTarget(key, hash, null);
        }

        item.Usage = item.Usage.AfterAccess(Clock, ((ulong)timestamp * 0x9E3779B97F4A7C15) >> 32);
        return new WriteTarget(key, hash, item);
    }

    /// <summary>Gives a key a value.</summary>
    /// <param name="target">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="array">An array that holds just this value and that nobody else has, if there is one: the item keeps it.</param>
    /// <param name="version">Index of the entry that writes it.</param>
    /// <param name="expireAt">Unix milliseconds, or <see cref="Item.NoExpiry"/>.</param>
    public void Write(in WriteTarget target, ReadOnlySpan<byte> value, byte[]? array, LogIndex version, long expireAt)
    {
        if (array is null && target.Item?.ExpireAt == expireAt && TryOverwrite(target.Item, value.Length, version, out var bytes))
            value.CopyTo(bytes);
        else
            Put(target.Item, Item.Create(target.Key, target.Item?.KeyArray, target.Hash, value, array, version, expireAt));
    }

    /// <summary>Gives a key the value of another one, or the one that it has with another expiry: nothing long is copied.</summary>
    public void Write(in WriteTarget target, Item source, LogIndex version, long expireAt)
    {
        if (source is CollectionItem collection)
        {
            var isChange = ReferenceEquals(source, target.Item);
            if (!isChange) source.Pin();
            Write(target, collection.Type, collection.Elements, collection.Index, version, expireAt, isChange);
            return;
        }

        if (source.ValueArray is not { } array)
        {
            Write(target, source.Value, null, version, expireAt);
            return;
        }

        var isShared = !ReferenceEquals(source, target.Item) || !source.OwnsValue || MustPreserve(source);
        var item = Item.Create(target.Key, target.Item?.KeyArray, target.Hash, source.Value, array, version, expireAt);
        if (isShared && ReferenceEquals(item.ValueArray, array))
        {
            source.Pin();
            item.Pin();
        }

        Put(target.Item, item);
    }

    /// <summary>
    /// Opens the value of a key for changes in place. It is copied first if a capture has it, if somebody looks at it who takes his time,
    /// or if it outgrows its array; then it gets room for a sixteenth more, as what has grown goes on growing. The expiry stays.
    /// </summary>
    /// <param name="target">The key.</param>
    /// <param name="length">Of the new value, at least that of the old one. What is new is zero.</param>
    /// <param name="version">Index of the entry that writes it.</param>
    public Span<byte> Edit(scoped in WriteTarget target, int length, LogIndex version)
    {
        var old = target.Item;
        var before = old is null ? 0 : old.Value.Length;
        if (old is not null && TryOverwrite(old, length, version, out var value))
        {
            value[before..].Clear();
            return value;
        }

        // The room behind a value is still zero: no value becomes shorter in its array, and what may be taken back is written to a copy.
        var array = old?.ValueArray;
        if (array is null || array.Length < length || MustPreserve(old!) || !old!.OwnsValue)
        {
            var spare = 0 < before && before < length ? Math.Min(length / 16, LargeItem.SpareBytesMax) : 0;
            array = new byte[length + spare];
            old?.Value.CopyTo(array);
        }

        var expireAt = old?.ExpireAt ?? Item.NoExpiry;
        var item = Item.Create(target.Key, old?.KeyArray, target.Hash, array.AsSpan(0, length), array, version, expireAt);
        Put(old, item);
        Invariant.Holds(item.TryOverwrite(length, version, out value));
        return value;
    }

    /// <summary>The writer, turned to the collection of a key.</summary>
    public TreeWriter WriterFor(scoped in WriteTarget target)
    {
        if (!Table.HasViews && !UndoLog.IsRecording) writer.EndBorrows();
        writer.SetItem(target.Item as CollectionItem, target.Item is { } item && MustPreserve(item));
        return writer;
    }

    /// <summary>Gives a key a collection.</summary>
    /// <param name="isChange">Its trees are made of those that the key had, and have nothing of any other key's.</param>
    public void Write(
        in WriteTarget target, ItemType type, Tree elements, ICollectionIndex? index, LogIndex version, long expireAt, bool isChange)
    {
        var key = target.Item?.KeyArray ?? target.Key.ToArray();
        var ownSince = isChange ? WriterFor(target).Acquire() : (long?)null;
        writer.SetItem(null);
        Put(target.Item, new CollectionItem(key, target.Hash, type, elements, index, version, expireAt, ownSince));
    }

    public void Remove(Item item)
    {
        Table.Remove(item);
        if (item is IExpiring { HeapIndex: >= 0 } expiring) Expiries.Remove(expiring);
        UndoLog.Record(this, item, null);
    }

    /// <summary>Removes what the stamp has ended.</summary>
    public void Expire(Item item, long timestamp)
    {
        Remove(item);
        var isKeyExpired = item.ExpireAt <= timestamp;
        if (isKeyExpired) Expired++;
        else ExpiredFields += item.ElementCount;
        notifier.Add(number, item.Key, isKeyExpired ? KeyEvent.Expired : KeyEvent.FieldsExpired, null);
        if (!isKeyExpired) notifier.Add(number, item.Key, KeyEvent.Deleted, null);
    }

    /// <summary>Puts an item in the place of another one, which is null when its key is absent.</summary>
    public void Put(Item? old, Item item)
    {
        item.Usage = old?.Usage ?? Usage.New(Clock);
        Table.Put(old, item);
        if (old is IExpiring { HeapIndex: >= 0 } removed) Expiries.Remove(removed);
        if (item is IExpiring { DueAt: < Item.NoExpiry } added) Expiries.Add(added);
        UndoLog.Record(this, old, item);
    }

    /// <summary>See <see cref="KeyValueState.Move"/>.</summary>
    /// <returns>How many items were looked at.</returns>
    public int Relocate(int partition, LogIndex upTo) => Table.ReplaceAll(partition, item =>
    {
        var moved = item.Version <= upTo ? item.Relocate() : item;
        if (ReferenceEquals(moved, item)) return item;
        moved.Usage = item.Usage;
        if (item is IExpiring { HeapIndex: >= 0 } expiring) Expiries.Replace(expiring, (IExpiring)moved);
        return moved;
    });

    /// <summary>Removes everything.</summary>
    /// <returns>The bytes that this took, whatever there was.</returns>
    public long Clear()
    {
        if (Table.Count == 0) return 0;
        Exchange(new StoreContents(TableContents.Empty(), new ExpiryIndex()));
        return TableContents.EmptyBytes;
    }

    /// <summary>Takes other contents in the place of its own.</summary>
    public void Exchange(StoreContents contents)
    {
        var previous = new StoreContents(Table.Exchange(contents.Table), Expiries);
        Expiries = contents.Expiries;
        UndoLog.Record(this, previous);
    }

    /// <summary>Adds an item that a snapshot holds; false if its key is there already.</summary>
    public bool TryRestore(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt)
    {
        var hash = Table.Hash(key);
        if (Table.Find(key, hash) is not null) return false;
        Put(null, Item.Create(key, null, hash, value, null, version, expireAt));
        return true;
    }

    /// <summary>The same for a collection.</summary>
    public bool TryRestore(in CollectionHeader header, Tree elements, ICollectionIndex? index)
    {
        var hash = Table.Hash(header.Key);
        if (Table.Find(header.Key, hash) is not null) return false;
        Put(null, new CollectionItem(header.Key, hash, header.Type, elements, index, header.Version, header.ExpireAt, ownedSince: 0));
        return true;
    }

    /// <summary>True while an item must stay as it is: a capture may look at it, or a transaction may put it back.</summary>
    private bool MustPreserve(Item item) => Table.MayBeInView(item) || UndoLog.MustPreserve(item);

    private bool TryOverwrite(Item item, int length, LogIndex version, out Span<byte> value)
    {
        value = default;
        UndoLog.Outcomes.RecordChange();
        return !MustPreserve(item) && item.TryOverwrite(length, version, out value);
    }
}

/// <summary>All that a store holds.</summary>
internal sealed record StoreContents(TableContents Table, ExpiryIndex Expiries);

/// <summary>A key and what it holds for the command that aims at it.</summary>
internal readonly ref struct WriteTarget(ReadOnlySpan<byte> key, ulong hash, Item? item)
{
    public ReadOnlySpan<byte> Key { get; } = key;

    public ulong Hash { get; } = hash;

    /// <summary>Null when the key is absent.</summary>
    public Item? Item { get; } = item;
}
