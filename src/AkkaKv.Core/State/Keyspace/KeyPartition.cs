namespace AkkaKv.Core.State;

/// <summary>
/// One partition of the key table: an open-addressing hash table with linear probing. At least one slot is always empty, so every probe
/// terminates. A removal leaves a tombstone if a probe may have to continue past the slot. Only the writer modifies it;
/// <see cref="KeyTable"/> explains why concurrent reads are safe.
/// </summary>
internal sealed class KeyPartition
{
    private const int CapacityMin = 4;

    /// <summary>Marks the slot of a removed item. It is never returned as the item of a key.</summary>
    private static readonly Item Tombstone = Item.Create([], null, 0, [], null, LogIndex.Zero, Item.NoExpiry);

    /// <summary>The slots, whose number is a power of two. A resize replaces the whole array.</summary>
    private ItemSlot[] _slots = new ItemSlot[CapacityMin];

    /// <summary>The number of slots that hold an item or a tombstone.</summary>
    private int _used;

    /// <summary>The number of items.</summary>
    public int Count { get; private set; }

    /// <summary>Returns the item of a key, or null. May be called from any thread.</summary>
    public Item? Find(ReadOnlySpan<byte> key, ulong hash)
    {
        var slots = Volatile.Read(ref _slots);
        var mask = slots.Length - 1;
        for (var i = (int)hash & mask; ; i = (i + 1) & mask)
        {
            var item = Volatile.Read(ref slots[i].Item);
            if (item is null) return null;
            if (item.Hash == hash && key.SequenceEqual(item.Key) && !ReferenceEquals(item, Tombstone)) return item;
        }
    }

    /// <summary>Returns the content of the first slot of a probe, for prefetching. May be called from any thread.</summary>
    public Item? At(ulong hash)
    {
        var slots = Volatile.Read(ref _slots);
        return Volatile.Read(ref slots[(int)hash & (slots.Length - 1)].Item);
    }

    /// <summary>Returns the first item with this hash without comparing keys, for hints. May be called from any thread.</summary>
    public Item? FindByHash(ulong hash)
    {
        var slots = Volatile.Read(ref _slots);
        for (var i = (int)hash; ; i++)
        {
            var item = Volatile.Read(ref slots[i & (slots.Length - 1)].Item);
            if (item is null || item.Hash == hash) return item;
        }
    }

    /// <summary>
    /// Appends the items to a list. May be called from any thread; each slot is then read at some instant during the call.
    /// </summary>
    public void CopyTo(List<Item> target)
    {
        var slots = Volatile.Read(ref _slots);
        for (var i = 0; i < slots.Length; i++)
        {
            var item = Volatile.Read(ref slots[i].Item);
            if (item is not null && !ReferenceEquals(item, Tombstone)) target.Add(item);
        }
    }

    /// <summary>Returns the items in a new array. The partition must not be modified concurrently.</summary>
    public Item[] ToArray()
    {
        if (Count == 0) return [];
        var items = new Item[Count];
        var next = 0;
        foreach (var slot in _slots)
        {
            if (slot.Item is { } item && !ReferenceEquals(item, Tombstone)) items[next++] = item;
        }

        return items;
    }

    /// <summary>Replaces an item with another of the same key.</summary>
    public void Replace(Item old, Item item) => Volatile.Write(ref _slots[SlotOf(old)].Item, item);

    /// <summary>Adds an item whose key is absent.</summary>
    public void Add(Item item)
    {
        if ((_used + 1) * 4 > _slots.Length * 3) Rebuild();
        var slots = _slots;
        var mask = slots.Length - 1;
        var i = (int)item.Hash & mask;
        while (slots[i].Item is { } other && !ReferenceEquals(other, Tombstone)) i = (i + 1) & mask;
        if (slots[i].Item is null) _used++;
        Count++;
        Volatile.Write(ref slots[i].Item, item);
    }

    /// <summary>Removes an item, which must be in the partition.</summary>
    public void Remove(Item item)
    {
        var slots = _slots;
        var mask = slots.Length - 1;
        var i = SlotOf(item);
        Count--;
        if (slots[(i + 1) & mask].Item is not null)
        {
            Volatile.Write(ref slots[i].Item, Tombstone);
        }
        else
        {
            // No probe continues past this slot, so it and the tombstones directly before it can be emptied.
            do
            {
                Volatile.Write(ref slots[i].Item, null);
                _used--;
                i = (i - 1) & mask;
            }
            while (ReferenceEquals(slots[i].Item, Tombstone));
        }

        if (slots.Length > 4 * CapacityMin && Count * 8 < slots.Length) Rebuild();
    }

    /// <summary>Replaces each item with another of the same key.</summary>
    public void ReplaceAll(Func<Item, Item> replacement)
    {
        foreach (ref var slot in _slots.AsSpan())
        {
            if (slot.Item is { } item && !ReferenceEquals(item, Tombstone)) Volatile.Write(ref slot.Item, replacement(item));
        }
    }

    private int SlotOf(Item item)
    {
        var slots = _slots;
        var mask = slots.Length - 1;
        var i = (int)item.Hash & mask;
        while (!ReferenceEquals(slots[i].Item, item))
        {
            Invariant.Holds(slots[i].Item is not null);
            i = (i + 1) & mask;
        }

        return i;
    }

    /// <summary>
    /// Copies the items to a new array that is at most half full after one more insertion. The old array stays intact for concurrent
    /// readers.
    /// </summary>
    private void Rebuild()
    {
        var capacity = CapacityMin;
        while ((Count + 1) * 2 > capacity) capacity *= 2;
        var slots = new ItemSlot[capacity];
        var mask = capacity - 1;
        foreach (var slot in _slots)
        {
            if (slot.Item is not { } item || ReferenceEquals(item, Tombstone)) continue;
            var i = (int)item.Hash & mask;
            while (slots[i].Item is not null) i = (i + 1) & mask;
            slots[i].Item = item;
        }

        _used = Count;
        Volatile.Write(ref _slots, slots);
    }

    /// <summary>
    /// Wraps the reference in a struct, because taking the address of an element of a reference array costs a covariance check.
    /// </summary>
    private struct ItemSlot
    {
        public Item? Item;
    }
}
