using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// The writer's interface to one database, which keeps its key table and expiry index consistent. A command first calls
/// <see cref="LookupForWrite"/>, which removes an item that has expired by the entry's timestamp. A command that acts on the absence of a
/// key thus makes it absent for all readers.
/// </summary>
internal sealed class Keyspace(
    int number, KeyTable table, UndoLog undoLog, WriteObservers observers, ChangeNotifier notifier, TreeWriter writer)
{
    /// <summary>The database number.</summary>
    public int Number => number;

    public KeyTable Table { get; } = table;

    public ExpiryIndex Expiries { get; private set; } = new();

    public KeyspaceContents Contents => new(Table.Contents, Expiries);

    /// <summary>The current usage clock, see <see cref="Usage.ClockAfter"/>.</summary>
    public uint Clock { get; set; }

    /// <summary>The number of evicted keys.</summary>
    public long Evicted { get; set; }

    /// <summary>The memory that the evicted keys occupied.</summary>
    public long EvictedBytes { get; set; }

    /// <summary>The number of keys removed by expiry.</summary>
    public long Expired { get; private set; }

    /// <summary>The number of hash fields removed by expiry.</summary>
    public long ExpiredFields { get; set; }

    /// <summary>
    /// Looks up a key, records the access, and removes the item if it has expired. The result is valid until the key next changes.
    /// </summary>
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

    /// <summary>Sets a key to a string value.</summary>
    /// <param name="target">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="array">An unshared array that holds exactly the value, which the item adopts; or null.</param>
    /// <param name="version">The index of the writing entry.</param>
    /// <param name="expireAt">The expiry in Unix milliseconds, or <see cref="Item.NoExpiry"/>.</param>
    public void Write(in WriteTarget target, ReadOnlySpan<byte> value, byte[]? array, LogIndex version, long expireAt)
    {
        if (array is null && target.Item?.ExpireAt == expireAt && TryOverwrite(target.Item, value.Length, version, out var bytes))
            value.CopyTo(bytes);
        else
            Put(target.Item, Item.Create(target.Key, target.Item?.KeyArray, target.Hash, value, array, version, expireAt));
    }

    /// <summary>
    /// Sets a key to the value of another item, or to its own value with a new expiry. Large values are shared instead of copied.
    /// </summary>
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
    /// Opens a string value for modification in place, keeping its expiry. The value is copied first if a view or a rollback needs it, if
    /// it is pinned, or if it outgrows its array. A growing value gets one sixteenth of spare capacity, because it is likely to grow again.
    /// </summary>
    /// <param name="target">The key.</param>
    /// <param name="length">The new length, at least the old one. Added bytes are zero.</param>
    /// <param name="version">The index of the writing entry.</param>
    public Span<byte> Edit(scoped in WriteTarget target, int length, LogIndex version)
    {
        var old = target.Item;
        var before = old is null ? 0 : old.Value.Length;
        if (old is not null && TryOverwrite(old, length, version, out var value))
        {
            value[before..].Clear();
            return value;
        }

        // The spare capacity is still zero: a value never shrinks within its array, and writes that may be rolled back go to a copy.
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

    /// <summary>Returns the tree writer, set to the collection of a key.</summary>
    public TreeWriter WriterFor(scoped in WriteTarget target)
    {
        if (!Table.HasViews && !undoLog.IsRecording) writer.EndBorrows();
        writer.SetItem(target.Item as CollectionItem, target.Item is { } item && MustPreserve(item));
        return writer;
    }

    /// <summary>Sets a key to a collection.</summary>
    /// <param name="isChange">True if the trees derive from the key's previous trees and share nothing with another key.</param>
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
        Drop(item);
        observers.OnWrite(number, item, null);
        undoLog.Record(this, item, null);
    }

    /// <summary>Removes an item that no command can see, which therefore does not count as a change.</summary>
    public void Drop(Item item)
    {
        Table.Remove(item);
        if (item is IExpiring { HeapIndex: >= 0 } expiring) Expiries.Remove(expiring);
    }

    /// <summary>Removes an item that has expired by the timestamp, and records the keyspace events.</summary>
    public void Expire(Item item, long timestamp)
    {
        Remove(item);
        var isKeyExpired = item.ExpireAt <= timestamp;
        if (isKeyExpired) Expired++;
        else ExpiredFields += item.ElementCount;
        notifier.Add(number, item.Key, isKeyExpired ? KeyEvent.Expired : KeyEvent.FieldsExpired, null);
        if (!isKeyExpired) notifier.Add(number, item.Key, KeyEvent.Deleted, null);
    }

    /// <summary>Stores an item in place of <paramref name="old"/>, which is null if the key is absent.</summary>
    public void Put(Item? old, Item item)
    {
        item.Usage = old?.Usage ?? Usage.New(Clock);
        Table.Put(old, item);
        if (old is IExpiring { HeapIndex: >= 0 } removed) Expiries.Remove(removed);
        if (item is IExpiring { DueAt: < Item.NoExpiry } added) Expiries.Add(added);
        observers.OnWrite(number, old, item);
        undoLog.Record(this, old, item);
    }

    /// <summary>Relocates the items of one partition, see <see cref="KeyValueState.Relocate"/>.</summary>
    /// <returns>The number of items visited.</returns>
    public int Relocate(int partition, LogIndex upTo) => Table.ReplaceAll(partition, item =>
    {
        var moved = item.Version <= upTo ? item.Relocate() : item;
        if (ReferenceEquals(moved, item)) return item;
        moved.Usage = item.Usage;
        if (item is IExpiring { HeapIndex: >= 0 } expiring) Expiries.Replace(expiring, (IExpiring)moved);
        return moved;
    });

    /// <summary>Removes all keys.</summary>
    /// <returns>The bytes allocated for the new, empty table.</returns>
    public long Clear()
    {
        if (Table.Count == 0) return 0;
        Exchange(new KeyspaceContents(TableContents.Empty(), new ExpiryIndex()));
        return TableContents.EmptyBytes;
    }

    /// <summary>Replaces the contents of the keyspace in constant time.</summary>
    public void Exchange(KeyspaceContents contents)
    {
        var previous = new KeyspaceContents(Table.Exchange(contents.Table), Expiries);
        Expiries = contents.Expiries;
        observers.OnReplace(number);
        undoLog.Record(this, previous);
    }

    /// <summary>Adds a string from a snapshot. Returns false if the key already exists.</summary>
    public bool TryRestore(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt)
    {
        var hash = Table.Hash(key);
        if (Table.Find(key, hash) is not null) return false;
        Put(null, Item.Create(key, null, hash, value, null, version, expireAt));
        return true;
    }

    /// <summary>Adds a collection from a snapshot. Returns false if the key already exists.</summary>
    public bool TryRestore(in CollectionHeader header, Tree elements, ICollectionIndex? index)
    {
        var hash = Table.Hash(header.Key);
        if (Table.Find(header.Key, hash) is not null) return false;
        Put(null, new CollectionItem(header.Key, hash, header.Type.Code, elements, index, header.Version, header.ExpireAt, ownedSince: 0));
        return true;
    }

    /// <summary>Returns true if an item must not be modified in place, because a view may read it or a rollback may restore it.</summary>
    private bool MustPreserve(Item item) => Table.MayBeInView(item) || undoLog.MustPreserve(item);

    private bool TryOverwrite(Item item, int length, LogIndex version, out Span<byte> value)
    {
        value = default;
        observers.OnWrite(number, item, item);
        return !MustPreserve(item) && item.TryOverwrite(length, version, out value);
    }
}

/// <summary>The keys and the expiry index of a keyspace.</summary>
internal sealed record KeyspaceContents(TableContents Table, ExpiryIndex Expiries);

/// <summary>The result of <see cref="Keyspace.LookupForWrite"/>: a key, its hash and its current item.</summary>
internal readonly ref struct WriteTarget(ReadOnlySpan<byte> key, ulong hash, Item? item)
{
    public ReadOnlySpan<byte> Key { get; } = key;

    public ulong Hash { get; } = hash;

    /// <summary>The current item; null if the key is absent.</summary>
    public Item? Item { get; } = item;
}
