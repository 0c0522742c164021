using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// The writer's interface to one database, which tells the observers and the undo log of every change. A command first calls
/// <see cref="LookupForWrite"/>, which removes an item that has expired by the entry's timestamp. A command that acts on the absence of a
/// key thus makes it absent for all readers.
/// </summary>
internal sealed class Keyspace(int number, Databases owner)
{
    /// <summary>The most spare capacity after a long string that grows.</summary>
    private const int SpareBytesMax = ushort.MaxValue;

    private readonly UndoLog _undoLog = owner.UndoLog;
    private volatile KeyTable _table = owner.CreateTable();

    /// <summary>The database number.</summary>
    public int Number => number;

    /// <summary>The current contents. A flush or a swap replaces the table.</summary>
    public KeyTable Table => _table;

    public ExpiryIndex Expiries => _table.Expiries;

    /// <summary>The current usage clock, see <see cref="Usage.ClockAfter"/>.</summary>
    public uint Clock { get; set; }

    /// <summary>The number of evicted keys.</summary>
    public long Evicted { get; set; }

    /// <summary>The number of keys removed by expiry.</summary>
    public long Expired { get; private set; }

    /// <summary>The number of hash fields removed by expiry.</summary>
    public long ExpiredFields { get; set; }

    /// <summary>
    /// Looks up a key, records the access, and removes the item if it has expired. The result is valid until the key next changes.
    /// </summary>
    public WriteTarget LookupForWrite(ReadOnlySpan<byte> key, long timestamp, ItemAccess access = ItemAccess.Open) =>
        LookupStored(key, timestamp, access).Loaded(access);

    /// <summary>Like <see cref="LookupForWrite"/>, but the item may be a <see cref="ColdItem"/>.</summary>
    public WriteTarget LookupStored(ReadOnlySpan<byte> key, long timestamp, ItemAccess access)
    {
        var hash = Table.Hash(key);
        var item = Table.FindStored(key, hash, access, owner.RecordViews.Take());
        if (item is null) return new WriteTarget(key, hash, null);
        if (item.IsExpired(timestamp))
        {
            Expire(item, timestamp);
            return new WriteTarget(key, hash, null);
        }

        item.Usage = item.Usage.AfterAccess(Clock, ((ulong)timestamp * 0x9E3779B97F4A7C15) >> 32);
        Table.Heap.SetUsage(item.Location.Address, item.Usage);
        return new WriteTarget(key, hash, item);
    }

    /// <summary>Sets a key to a string value.</summary>
    /// <param name="target">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="array">An unshared array that holds exactly the value, which a long item adopts; or null.</param>
    /// <param name="version">The index of the writing entry.</param>
    /// <param name="expireAt">The expiry in Unix milliseconds, or <see cref="Item.NoExpiry"/>.</param>
    public void Write(in WriteTarget target, ReadOnlySpan<byte> value, byte[]? array, LogIndex version, long expireAt)
    {
        var header = RecordHeader.OfString(target.Key.Length, value, version, expireAt);
        if (header.Fits)
        {
            LinkString(target, header, value);
        }
        else if (array is null && target.Item?.ExpireAt == expireAt && target.Item.IsLock == header.IsLock
            && TryOverwrite(target.Item, value.Length, version, out var bytes))
        {
            value.CopyTo(bytes);
        }
        else
        {
            Put(target.Item, new StringItem(target.KeyArray, target.Hash, array ?? value.ToArray(), value.Length, version, expireAt));
        }
    }

    /// <summary>
    /// Sets a key to the value of another item, or to its own value with a new expiry. Large values are shared instead of copied.
    /// </summary>
    public void Write(in WriteTarget target, Item source, LogIndex version, long expireAt)
    {
        if (source is RecordItem { Type: not ItemType.String } record)
        {
            var header = record.Record.Header with { Version = version, ExpireAt = expireAt, KeyLength = target.Key.Length };
            if (header.Fits)
            {
                // A reader could not traverse a page that changes while it is copied, so only the key's own elements stay in their block.
                var copy = NextRecord(target, header, mayReuseBlock: record.IsSameAs(target.Item));
                if (!copy.IsSameAs(record)) record.CopyValueTo(copy.Record);
                Link(target.Item, copy);
                return;
            }

            source = record.Pin();
        }

        if (source is CollectionItem collection)
        {
            var isChange = source.IsSameAs(target.Item);
            if (!isChange) source.Pin();
            Write(target, collection.Type, collection.Elements, collection.Index, version, expireAt, isChange, new Lineage(source, 0));
            return;
        }

        if (source is not StringItem text || RecordHeader.OfString(target.Key.Length, source.Value, version, expireAt).Fits)
        {
            Write(target, source.Value, null, version, expireAt);
            return;
        }

        var item = new StringItem(target.KeyArray, target.Hash, text.ValueArray, text.Value.Length, version, expireAt);
        if (!source.IsSameAs(target.Item) || !text.OwnsValue || MustPreserve(source))
        {
            source.Pin();
            item.Pin();
        }

        Put(target.Item, item, new Lineage(source, 0));
    }

    /// <summary>Gives a key another expiry, if <see cref="ExpiryChange.KeepsValue"/>. Its value stays where it is, also on disk.</summary>
    public void SetExpiry(in WriteTarget target, LogIndex version, long expireAt)
    {
        var (table, old, change) = (Table, target.Item!, new ExpiryOverride(version, expireAt));
        var place = table.Files.FindPlaceOfValue(old.Location.Address);
        if (table.Heap.StubOf(old) is { } stub)
            Put(stub, new ColdItem(stub.KeyArray, stub.Hash, change.ApplyTo(stub.Outline), stub.Address), new Lineage(stub, 0));
        else
            Write(target, old, version, expireAt);
        if (place != default) table.Files.Return(table.FindStored(target.Key, target.Hash)!, place, hasNewExpiry: true);
    }

    /// <summary>
    /// Opens a string value for modification in place, keeping its expiry. The value is copied first if a reader or a rollback needs it, or
    /// if it outgrows its memory. The span is valid until the next write. A caller that may edit a lock ends with <see cref="EndEdit"/>.
    /// </summary>
    /// <param name="target">The key.</param>
    /// <param name="length">The new length, at least the old one. Added bytes are zero.</param>
    /// <param name="version">The index of the writing entry.</param>
    public Span<byte> Edit(scoped in WriteTarget target, int length, LogIndex version)
    {
        var expireAt = target.Item?.ExpireAt ?? Item.NoExpiry;
        var header = new RecordHeader(ItemType.String, version, expireAt, target.Key.Length, length);
        return header.Fits ? LinkString(target, header, target.Item is { } old ? old.Value : []) : EditLongString(target, header);
    }

    /// <summary>Stores an edited value again if it was or has become a lock, so that <see cref="Item.IsLock"/> follows its bytes.</summary>
    /// <param name="target">The argument of <see cref="Edit"/>.</param>
    /// <param name="value">Its result, which is no longer valid afterwards.</param>
    public void EndEdit(scoped in WriteTarget target, scoped ReadOnlySpan<byte> value)
    {
        if (target.Item is not { ExpireAt: not Item.NoExpiry } old || !(old.IsLock || LockValue.Matches(value))) return;
        var edited = Table.Find(target.Key, target.Hash, ItemAccess.View)!;
        Write(new WriteTarget(target.Key, target.Hash, edited), value, array: null, edited.Version, edited.ExpireAt);
    }

    /// <summary>Returns the tree writer, set to the collection of a key.</summary>
    /// <param name="isJournaled">See <see cref="RollbackMethod.Journaled"/>.</param>
    public TreeWriter WriterFor(scoped in WriteTarget target, bool isJournaled = false)
    {
        var writer = owner.Writer;
        if (!owner.Views.Any && !_undoLog.IsRecording) writer.EndBorrows();
        var item = target.Item;
        if (Table.Observer is { } observer && item is CollectionItem { Location.Address.IsObject: true } edited) observer.OnEditing(edited);
        var rollback = isJournaled ? RollbackMethod.Journaled
            : item is not null && _undoLog.MustPreserve(item) ? RollbackMethod.Borrowed
            : RollbackMethod.None;
        writer.SetItem(item as CollectionItem, item is not null && MayBeViewed(item), rollback);
        return writer;
    }

    /// <summary>Sets a key to a collection.</summary>
    /// <param name="isChange">True if the trees derive from the key's previous trees and share nothing with another key.</param>
    public void Write(
        in WriteTarget target, ItemType type, Tree elements, ICollectionIndex? index, LogIndex version, long expireAt, bool isChange,
        in Lineage lineage = default)
    {
        var ownSince = isChange ? WriterFor(target).Acquire() : (long?)null;
        owner.Writer.SetItem(null);
        Put(target.Item, new CollectionItem(target.KeyArray, target.Hash, type, elements, index, version, expireAt, ownSince), lineage);
    }

    public void Remove(Item item)
    {
        var place = Table.Unlink(item);
        owner.Observers.OnWrite(number, item, null);
        _undoLog.Record(this, item, place, null);
    }

    /// <summary>Removes an item that no command can see, which therefore does not count as a change.</summary>
    public void Drop(Item item)
    {
        Table.Unlink(item);
        owner.Reclaimer.Retire(Table.Heap, item);
    }

    /// <summary>Removes an item that has expired by the timestamp, and records the keyspace events.</summary>
    public void Expire(Item item, long timestamp)
    {
        Remove(item);
        var isKeyExpired = item.ExpireAt <= timestamp;
        if (isKeyExpired) Expired++;
        else ExpiredFields += item.ElementCount;
        owner.Notifier.Add(number, item.Key, isKeyExpired ? KeyEvent.Expired : KeyEvent.FieldsExpired, null);
        if (!isKeyExpired) owner.Notifier.Add(number, item.Key, KeyEvent.Deleted, null);
    }

    /// <summary>Stores an item in place of <paramref name="old"/>, which is null if the key is absent.</summary>
    public void Put(Item? old, Item item, in Lineage lineage = default)
    {
        // The tables of scripts are read by every call of a script, and a record would be copied each time.
        Table.Heap.Store(item, staysObject: number == Databases.SystemDatabase);
        Link(old, item, lineage);
    }

    /// <summary>Enters an item that is already stored in the table's heap, in place of <paramref name="old"/>.</summary>
    /// <inheritdoc cref="KeyTable.Link" path="/param"/>
    public void Link(Item? old, Item item, in Lineage lineage = default, Place loadedFrom = default, ReadOnlySpan<byte> start = default)
    {
        var table = Table;
        item.Usage = old?.Usage ?? Usage.New(Clock);
        table.Heap.SetUsage(item.Location.Address, item.Usage);
        var place = table.Link(old, item, loadedFrom, start);
        owner.Observers.OnWrite(number, old, item);
        _undoLog.Record(this, old, place, item, lineage);
    }

    /// <summary>Removes all keys.</summary>
    /// <returns>The bytes allocated for the new, empty table.</returns>
    public long Clear()
    {
        if (Table.Count == 0) return 0;
        Exchange(owner.CreateTable());
        return KeyTable.EmptyBytes;
    }

    /// <summary>Replaces the contents of the keyspace in constant time.</summary>
    public void Exchange(KeyTable table)
    {
        var previous = Table;
        _table = table;
        owner.Observers.OnReplace(number);
        _undoLog.Record(this, previous);
    }

    /// <summary>Adds a string from a snapshot. Returns false if the key already exists.</summary>
    /// <param name="array">An unshared array that holds exactly the value, which a long item adopts; or null.</param>
    public bool TryRestore(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt, byte[]? array = null)
    {
        var hash = Table.Hash(key);
        if (Table.Find(key, hash, ItemAccess.View) is not null) return false;
        Write(new WriteTarget(key, hash, null), value, array, version, expireAt);
        return true;
    }

    /// <summary>Adds a collection from a snapshot. Returns false if the key already exists.</summary>
    public bool TryRestore(in CollectionHeader header, Tree elements, ICollectionIndex? index)
    {
        var hash = Table.Hash(header.Key);
        if (Table.Find(header.Key, hash, ItemAccess.View) is not null) return false;
        Put(null, new CollectionItem(header.Key, hash, header.Type.Code, elements, index, header.Version, header.ExpireAt, ownedSince: 0));
        return true;
    }

    /// <summary>Makes a key a string record, and returns its value.</summary>
    /// <param name="start">The whole value, or the old one. Zeros follow it.</param>
    private Span<byte> LinkString(scoped in WriteTarget target, scoped in RecordHeader header, scoped ReadOnlySpan<byte> start)
    {
        var item = NextRecord(target, header, mayReuseBlock: target.Item?.Type == ItemType.String);
        var value = item.Record.Value;
        value[start.Length..].Clear();
        if (!item.IsSameAs(target.Item)) start.CopyTo(value);
        Link(target.Item, item, start: start);
        return value;
    }

    /// <summary>Returns the view of a key's next record. It stays in its block if it fits and nothing needs the old one.</summary>
    private RecordItem NextRecord(scoped in WriteTarget target, scoped in RecordHeader header, bool mayReuseBlock)
    {
        var (table, view) = (Table, owner.RecordViews.Take());
        if (mayReuseBlock && target.Item is RecordItem old && HasSameLayout(old, header) && !IsBlockNeeded(table, old))
            table.Heap.Reuse(old, header, view);
        else
            table.Heap.Allocate(header, target.Key, target.Hash, view);
        return view;
    }

    /// <summary>Readers compare the key while the record changes, so the key must not move.</summary>
    private static bool HasSameLayout(RecordItem old, in RecordHeader header) =>
        old.Location.Address.Class == header.Class && old.Record.Header.KeyOffset == header.KeyOffset;

    /// <summary>Returns true if a rollback, a slow read or an index needs a record as it is, or if the block has only its stub.</summary>
    private bool IsBlockNeeded(KeyTable table, RecordItem old) =>
        _undoLog.MustPreserve(old) || owner.Reclaimer.IsHeld(old) || table.Observer?.ReadsValueOf(old) == true
        || table.Heap.StubOf(old) is not null;

    /// <summary>A growing value gets one sixteenth of spare capacity, because it is likely to grow again.</summary>
    private Span<byte> EditLongString(scoped in WriteTarget target, scoped in RecordHeader header)
    {
        var (old, length) = (target.Item, header.ValueLength);
        if (old is not null && TryOverwrite(old, length, header.Version, out var value)) return value;

        // The spare capacity is still zero: a value never shrinks within its array, and writes that may be rolled back go to a copy.
        var array = old is StringItem text && !MustPreserve(old) && text.OwnsValue ? text.ValueArray : [];
        if (array.Length < length)
        {
            var isGrowing = old is { Value.Length: > 0 } && old.Value.Length < length;
            array = new byte[length + (isGrowing ? Math.Min(length / 16, SpareBytesMax) : 0)];
            old?.Value.CopyTo(array);
        }

        Put(old, new StringItem(target.KeyArray, target.Hash, array, length, header.Version, header.ExpireAt));
        return array.AsSpan(0, length);
    }

    /// <summary>Returns true if an item must not be modified in place, because a view may read it or a rollback may restore it.</summary>
    private bool MustPreserve(Item item) => MayBeViewed(item) || _undoLog.MustPreserve(item);

    private bool MayBeViewed(Item item) => item.Location.Address.IsObject && owner.Views.MayContain(item);

    private bool TryOverwrite(Item item, int length, LogIndex version, out Span<byte> value)
    {
        value = default;
        if (item is not StringItem text) return false;
        owner.Observers.OnWrite(number, item, item);
        if (MustPreserve(item)) return false;
        Table.Files.OnChanging(new TableChange(item, item));
        return text.TryOverwrite(length, version, out value);
    }
}

/// <summary>The result of <see cref="Keyspace.LookupForWrite"/>: a key, its hash and its current item.</summary>
internal readonly ref struct WriteTarget(ReadOnlySpan<byte> key, ulong hash, Item? item)
{
    public ReadOnlySpan<byte> Key { get; } = key;

    public ulong Hash { get; } = hash;

    /// <summary>The current item; null if the key is absent.</summary>
    public Item? Item { get; } = item;

    /// <summary>The key as an immutable array, which is the current item's if that has one.</summary>
    public byte[] KeyArray => Item?.KeyArray ?? Key.ToArray();

    /// <inheritdoc cref="ColdItem.Load"/>
    public WriteTarget Loaded(ItemAccess access) => Item is ColdItem cold ? new WriteTarget(Key, Hash, cold.Load(access)) : this;
}
