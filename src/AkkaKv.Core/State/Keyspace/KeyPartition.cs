namespace AkkaKv.Core.State;

/// <summary>
/// One partition of the key table: an open-addressing hash table with linear probing. At least one cell is always empty, so every probe
/// terminates. A removal leaves a tombstone if a probe may have to continue past the cell. Only the writer modifies it;
/// <see cref="KeyTable"/> explains why concurrent reads are safe.
/// </summary>
internal sealed class KeyPartition
{
    private const int CapacityMin = 4;

    /// <summary>Marks the cell of a removed item. It is never returned as the item of a key.</summary>
    private static readonly Item Tombstone = Item.Create([], null, 0, [], null, LogIndex.Zero, Item.NoExpiry);

    /// <summary>The cells, whose number is a power of two. A resize replaces the whole array.</summary>
    private ItemCell[] _cells = new ItemCell[CapacityMin];

    /// <summary>The number of cells that hold an item or a tombstone.</summary>
    private int _used;

    /// <summary>The number of items.</summary>
    public int Count { get; private set; }

    /// <summary>Returns the item of a key, or null. May be called from any thread.</summary>
    public Item? Find(ReadOnlySpan<byte> key, ulong hash)
    {
        var cells = Volatile.Read(ref _cells);
        var mask = cells.Length - 1;
        for (var i = (int)hash & mask; ; i = (i + 1) & mask)
        {
            var item = Volatile.Read(ref cells[i].Item);
            if (item is null) return null;
            if (item.Hash == hash && key.SequenceEqual(item.Key) && !ReferenceEquals(item, Tombstone)) return item;
        }
    }

    /// <summary>Returns the content of the first cell of a probe, for prefetching. May be called from any thread.</summary>
    public Item? At(ulong hash)
    {
        var cells = Volatile.Read(ref _cells);
        return Volatile.Read(ref cells[(int)hash & (cells.Length - 1)].Item);
    }

    /// <summary>Returns the first item with this hash without comparing keys, for hints. May be called from any thread.</summary>
    public Item? FindByHash(ulong hash)
    {
        var cells = Volatile.Read(ref _cells);
        for (var i = (int)hash; ; i++)
        {
            var item = Volatile.Read(ref cells[i & (cells.Length - 1)].Item);
            if (item is null || item.Hash == hash) return item;
        }
    }

    /// <summary>
    /// Appends the items to a list. May be called from any thread; each cell is then read at some instant during the call.
    /// </summary>
    public void CopyTo(List<Item> target)
    {
        var cells = Volatile.Read(ref _cells);
        for (var i = 0; i < cells.Length; i++)
        {
            var item = Volatile.Read(ref cells[i].Item);
            if (item is not null && !ReferenceEquals(item, Tombstone)) target.Add(item);
        }
    }

    /// <summary>Returns the items in a new array. The partition must not be modified concurrently.</summary>
    public Item[] ToArray()
    {
        if (Count == 0) return [];
        var items = new Item[Count];
        var next = 0;
        foreach (var cell in _cells)
        {
            if (cell.Item is { } item && !ReferenceEquals(item, Tombstone)) items[next++] = item;
        }

        return items;
    }

    /// <summary>Replaces an item with another of the same key.</summary>
    public void Replace(Item old, Item item) => Volatile.Write(ref _cells[CellOf(old)].Item, item);

    /// <summary>Adds an item whose key is absent.</summary>
    public void Add(Item item)
    {
        if ((_used + 1) * 4 > _cells.Length * 3) Rebuild();
        var cells = _cells;
        var mask = cells.Length - 1;
        var i = (int)item.Hash & mask;
        while (cells[i].Item is { } other && !ReferenceEquals(other, Tombstone)) i = (i + 1) & mask;
        if (cells[i].Item is null) _used++;
        Count++;
        Volatile.Write(ref cells[i].Item, item);
    }

    /// <summary>Removes an item, which must be in the partition.</summary>
    public void Remove(Item item)
    {
        var cells = _cells;
        var mask = cells.Length - 1;
        var i = CellOf(item);
        Count--;
        if (cells[(i + 1) & mask].Item is not null)
        {
            Volatile.Write(ref cells[i].Item, Tombstone);
        }
        else
        {
            // No probe continues past this cell, so it and the tombstones directly before it can be emptied.
            do
            {
                Volatile.Write(ref cells[i].Item, null);
                _used--;
                i = (i - 1) & mask;
            }
            while (ReferenceEquals(cells[i].Item, Tombstone));
        }

        if (cells.Length > 4 * CapacityMin && Count * 8 < cells.Length) Rebuild();
    }

    /// <summary>Replaces each item with another of the same key.</summary>
    public void ReplaceAll(Func<Item, Item> replacement)
    {
        foreach (ref var cell in _cells.AsSpan())
        {
            if (cell.Item is { } item && !ReferenceEquals(item, Tombstone)) Volatile.Write(ref cell.Item, replacement(item));
        }
    }

    private int CellOf(Item item)
    {
        var cells = _cells;
        var mask = cells.Length - 1;
        var i = (int)item.Hash & mask;
        while (!ReferenceEquals(cells[i].Item, item))
        {
            Invariant.Holds(cells[i].Item is not null);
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
        var cells = new ItemCell[capacity];
        var mask = capacity - 1;
        foreach (var cell in _cells)
        {
            if (cell.Item is not { } item || ReferenceEquals(item, Tombstone)) continue;
            var i = (int)item.Hash & mask;
            while (cells[i].Item is not null) i = (i + 1) & mask;
            cells[i].Item = item;
        }

        _used = Count;
        Volatile.Write(ref _cells, cells);
    }

    /// <summary>
    /// Wraps the reference in a struct, because taking the address of an element of a reference array costs a covariance check.
    /// </summary>
    private struct ItemCell
    {
        public Item? Item;
    }
}
