using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State;

/// <summary>
/// One partition of the key table: an open-addressing hash table with linear probing. A cell holds the low bits of a key's hash and the
/// address of its item. At least one cell is always empty, so every probe terminates. A removal leaves a tombstone if a probe may have to
/// continue past the cell. Only the writer modifies it; <see cref="KeyTable"/> explains why concurrent reads are safe.
/// </summary>
/// <param name="highHashBits">The bits that the hashes of all keys in the partition have in common.</param>
internal sealed class KeyPartition(SlabHeap heap, uint highHashBits)
{
    private const int CapacityMin = 4;

    /// <summary>The array shrinks when it exceeds its <see cref="NewCapacity"/> by that divided by this number.</summary>
    private const int SurplusDivisor = 8;

    private const long AddressMask = (1L << BlockAddress.BitCount) - 1;
    private const long Empty = 0;

    /// <summary>Marks the cell of a removed item. No address is this small.</summary>
    private const long Tombstone = 1;

    /// <summary>
    /// A resize replaces the whole array. It may have any length, so that it stays close to <see cref="HeapSize.TableCell"/> for each item
    /// whatever has been deleted.
    /// </summary>
    private long[] _cells = new long[CapacityMin];

    /// <summary>The number of cells that hold an item or a tombstone.</summary>
    private int _used;

    private int _changes;

    /// <summary>The number of items.</summary>
    public int Count { get; private set; }

    /// <summary>Advances before the block of an item that has left can be reused. It is odd while a record is overwritten.</summary>
    public int Changes => Volatile.Read(ref _changes);

    /// <summary>The length of a new array, which is half full after one more insertion.</summary>
    private int NewCapacity => Math.Max(CapacityMin, 2 * (Count + 1));

    /// <summary>Returns the item of a key, or null. May be called from any thread.</summary>
    /// <param name="view">The instance to use for the view of a record; null to allocate one.</param>
    public Item? Find(ReadOnlySpan<byte> key, ulong hash, ItemAccess access, RecordItem? view)
    {
        while (true)
        {
            var stamp = new PartitionStamp(this);
            var cells = Volatile.Read(ref _cells);
            for (var i = HomeOf(hash, cells); ; i = After(i, cells))
            {
                var cell = Volatile.Read(ref cells[i]);
                if (cell == Empty) return null;
                if (!HasHash(cell, hash)) continue;
                var item = heap.Read(AddressIn(cell), hash, view);
                item = item is not null && key.SequenceEqual(item.Key) ? Convert(item, access, stamp) : null;
                if (!stamp.IsCurrent) break;
                if (item is not null) return item;
            }
        }
    }

    /// <summary>Returns the address of the first item with this hash, without comparing keys. May be called from any thread.</summary>
    public BlockAddress FindByHash(ulong hash)
    {
        var cells = Volatile.Read(ref _cells);
        for (var i = HomeOf(hash, cells); ; i = After(i, cells))
        {
            var cell = Volatile.Read(ref cells[i]);
            if (cell == Empty || HasHash(cell, hash)) return AddressIn(cell);
        }
    }

    /// <summary>Loads the first cell of a probe into the CPU cache. May be called from any thread.</summary>
    public void Prefetch(ulong hash)
    {
        var cells = Volatile.Read(ref _cells);
        _ = Volatile.Read(ref cells[HomeOf(hash, cells)]);
    }

    /// <summary>
    /// Appends the items to a list. May be called from any thread; each cell is then read at some instant during the call.
    /// </summary>
    /// <param name="addresses">If not null, an empty list that receives the address of each item.</param>
    public void CopyTo(List<Item> target, ItemAccess access, List<BlockAddress>? addresses = null)
    {
        var (begin, cells) = (target.Count, Volatile.Read(ref _cells));
        var view = access is ItemAccess.Copy or ItemAccess.KeyOnly ? new RecordItem() : null;

        // The records are scattered, so their cache misses should overlap.
        foreach (var cell in cells) heap.Prefetch(AddressIn(cell));
        for (var i = 0; i < cells.Length;)
        {
            var stamp = new PartitionStamp(this);
            if (Volatile.Read(ref _cells) is var current && current != cells)
            {
                // The blocks that the old cells name may have been reused since.
                target.RemoveRange(begin, target.Count - begin);
                addresses?.Clear();
                (cells, i) = (current, 0);
            }

            var cell = Volatile.Read(ref cells[i]);
            if (cell is not (Empty or Tombstone))
            {
                var item = heap.Read(AddressIn(cell), highHashBits | HashIn(cell), view);
                if (item is not null) item = Convert(item, access, stamp);
                if (!stamp.IsCurrent) continue;
                target.Add(item!);
                addresses?.Add(AddressIn(cell));
            }

            i++;
        }
    }

    /// <summary>Appends the addresses of the items to a list, and prefetches the items.</summary>
    public void CopyAddressesTo(List<BlockAddress> target)
    {
        foreach (var cell in _cells)
        {
            if (cell is Empty or Tombstone) continue;
            heap.Prefetch(AddressIn(cell));
            target.Add(AddressIn(cell));
        }
    }

    /// <summary>Returns true if a key with this hash has this address.</summary>
    public bool Contains(ulong hash, BlockAddress address) => _cells.AsSpan().Contains(CellOf(hash, address));

    /// <summary>Writes the header and the start of the value of a record that stays in its block.</summary>
    public void Overwrite(RecordItem item, ReadOnlySpan<byte> start)
    {
        CountChange(1);
        heap.WriteHeader(item.Location.Address, item.Record.Header);
        start.CopyTo(item.Record.Value);
        CountChange(1);
    }

    /// <summary>Gives a key another address.</summary>
    public void Replace(ulong hash, BlockAddress old, BlockAddress address)
    {
        Volatile.Write(ref _cells[IndexOf(hash, old)], CellOf(hash, address));
        CountChange(2);
    }

    /// <summary>Adds a key that is absent.</summary>
    public void Add(ulong hash, BlockAddress address)
    {
        if ((_used + 1) * 4 > _cells.Length * 3) Rebuild();
        var cells = _cells;
        var i = HomeOf(hash, cells);
        while (cells[i] is not (Empty or Tombstone)) i = After(i, cells);
        if (cells[i] == Empty) _used++;
        Count++;
        Volatile.Write(ref cells[i], CellOf(hash, address));
    }

    /// <summary>Removes a key, which must be in the partition.</summary>
    public void Remove(ulong hash, BlockAddress address)
    {
        var cells = _cells;
        var i = IndexOf(hash, address);
        Count--;
        if (cells[After(i, cells)] != Empty)
        {
            Volatile.Write(ref cells[i], Tombstone);
        }
        else
        {
            // No probe continues past this cell, so it and the tombstones directly before it can be emptied.
            do
            {
                Volatile.Write(ref cells[i], Empty);
                _used--;
                i = (i == 0 ? cells.Length : i) - 1;
            }
            while (cells[i] == Tombstone);
        }

        CountChange(2);
        if (cells.Length > NewCapacity + (NewCapacity / SurplusDivisor) + CapacityMin) Rebuild();
    }

    /// <summary>
    /// Returns the first cell of a probe, from the bits of the hash that a cell keeps. Each length scrambles them differently. Otherwise
    /// keys would have one order in all arrays, and loading them in that order would crowd them into one run.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int HomeOf(ulong hash, long[] cells)
    {
        var length = (uint)cells.Length;
        var scrambled = unchecked(HashIn(CellOf(hash, default)) * (((length * 0x9E3779B1) + 0x85EBCA6B) | 1));
        return (int)(((ulong)scrambled * length) >> 32);
    }

    private static int After(int index, long[] cells) => index + 1 == cells.Length ? 0 : index + 1;

    private static long CellOf(ulong hash, BlockAddress address) => ((long)hash << BlockAddress.BitCount) | address.Bits;

    private static BlockAddress AddressIn(long cell) => new(cell & AddressMask);

    private static uint HashIn(long cell) => (uint)(cell >>> BlockAddress.BitCount);

    private static bool HasHash(long cell, ulong hash) => (cell & ~AddressMask) == CellOf(hash, default) && cell != Tombstone;

    /// <summary>Returns a stored item in the requested form. The result is valid if the stamp is still current afterwards.</summary>
    private static Item? Convert(Item item, ItemAccess access, PartitionStamp stamp)
    {
        if (item is not RecordItem view) return item;
        view.Stamp = stamp;
        return stamp.IsCurrent ? view.As(access) : null; // A copy needs a header that is right.
    }

    private void CountChange(int steps)
    {
        Volatile.Write(ref _changes, _changes + steps);
        Volatile.WriteBarrier(); // The reuse of the block must not be reordered before the increment.
    }

    private int IndexOf(ulong hash, BlockAddress address)
    {
        var (cells, cell) = (_cells, CellOf(hash, address));
        var i = HomeOf(hash, cells);
        while (cells[i] != cell)
        {
            Invariant.Holds(cells[i] != Empty);
            i = After(i, cells);
        }

        return i;
    }

    /// <summary>Copies the cells to a new array. The old one stays intact for concurrent readers.</summary>
    private void Rebuild()
    {
        var cells = new long[NewCapacity];
        foreach (var cell in _cells)
        {
            if (cell is Empty or Tombstone) continue;
            var i = HomeOf(HashIn(cell), cells);
            while (cells[i] != Empty) i = After(i, cells);
            cells[i] = cell;
        }

        _used = Count;
        Volatile.Write(ref _cells, cells);
    }
}

/// <summary>Tells a reader whether a record that it has found may have been reused since. The default is always current.</summary>
internal readonly struct PartitionStamp(KeyPartition partition)
{
    private readonly KeyPartition? _partition = partition;
    private readonly int _changes = partition.Changes & ~1;

    /// <summary>True if no item of the partition has left or has been overwritten since the stamp was taken.</summary>
    public bool IsCurrent
    {
        get
        {
            Volatile.ReadBarrier(); // Reads of the record must not be reordered after the validation.
            return _partition is null || _partition.Changes == _changes;
        }
    }
}
