using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// The memory of one <see cref="KeyTable"/>. Most items are records in large byte arrays, which cost the garbage collector nothing. Long
/// values and large collections stay objects, and get an address like records. Dropping the heap frees everything in it, so a flush takes
/// constant time.
/// </summary>
/// <remarks>
/// There is one writer. The members in the "Readers" section accept an outdated address from any thread, and then return nothing or another
/// item. <see cref="KeyPartition"/> detects that.
/// </remarks>
internal sealed class SlabHeap
{
    /// <summary>Moving a record costs as much as copying this many further bytes, because of its cache misses.</summary>
    private const int MoveOverheadBytes = 512;

    /// <summary>The cost of copying a slab, in the bytes of the budget for moves.</summary>
    private const int DetachBytes = SlabArray<byte>.SlabBytesMax;

    /// <summary>An empty cell of <see cref="_objects"/>, and its entry in <see cref="_freeObjects"/>.</summary>
    private const int FreeAddressBytes = sizeof(long) + sizeof(int);

    /// <summary>The most free addresses that a heap without objects keeps.</summary>
    private const int RetainedAddressesMax = 1024;

    private readonly object _identity = new();
    private readonly SizeClass?[] _classes = new SizeClass?[SizeClass.Count];
    private readonly SlabArray<Item?> _objects = new(blockLength: 1);
    private readonly Stack<int> _freeObjects = new();

    /// <summary>The classes that have become sparse since they were last compacted.</summary>
    private readonly List<SizeClass> _sparse = [];

    private long _unusedSlabBytes;

    /// <summary>The size of the slabs of all records, in bytes.</summary>
    public long SlabBytes => _classes.Sum(static sizeClass => sizeClass?.CapacityBytes ?? 0);

    /// <summary>Unused ends of slabs and free addresses of objects, which depend on this server's history. For any thread.</summary>
    public long UnusedBytes => _unusedSlabBytes + ((long)FreeAddressBytes * _freeObjects.Count);

    public StubTable Stubs { get; } = new();

    /* Readers. */

    /// <summary>Returns the object, a view of the record, or the <see cref="ColdItem"/> at an address; null if there is none.</summary>
    /// <param name="view">The instance to use for a record; null to allocate one.</param>
    public Item? Read(BlockAddress address, ulong hash, RecordItem? view = null)
    {
        if (address.IsObject) return ObjectAt(address);
        if (!TryLocate(address, out var slab, out var offset, out var bytes)) return null;
        if (!KeyRecord.TryRead(slab, offset, bytes, out var record)) return null;
        var (location, usage) = (new ItemLocation(_identity, address), KeyRecord.UsageIn(slab.AsSpan(offset, bytes)));
        if (record.Header.IsStub) return Stubs.Decode(record, hash, location, usage);
        view ??= new RecordItem();
        view.Bind(record, hash, location, usage);
        return view;
    }

    /// <summary>Returns the item at an address if it is an object; otherwise null.</summary>
    public Item? ObjectAt(BlockAddress address) =>
        address.IsObject && _objects.TryLocate(address.Index, out var slab, out var offset) ? Volatile.Read(ref slab[offset]) : null;

    /// <summary>Returns true if the item is stored in this heap, or was copied from it.</summary>
    public bool IsHomeOf(Item item) => item.Location.Heap == _identity;

    public Usage UsageAt(BlockAddress address) => TryLocate(address, out var slab, out var offset, out var bytes)
        ? KeyRecord.UsageIn(slab.AsSpan(offset, bytes))
        : ObjectAt(address)?.Usage ?? default;

    public void SetUsage(BlockAddress address, Usage usage)
    {
        if (TryLocate(address, out var slab, out var offset, out var bytes)) KeyRecord.UsageIn(slab.AsSpan(offset, bytes)) = usage;
        else ObjectAt(address)?.Usage = usage;
    }

    /// <summary>Prefetches the start of an item into the CPU cache.</summary>
    public void Prefetch(BlockAddress address)
    {
        if (TryLocate(address, out var slab, out var offset, out var bytes)) CpuCache.PrefetchRecord(slab, offset, bytes);
        else CpuCache.PrefetchItem(ObjectAt(address));
    }

    /* The writer. */

    /// <summary>The items that are stored as objects, including replaced ones that have not been freed yet.</summary>
    public IEnumerable<Item> Objects => Enumerable.Range(0, _objects.Count).Select(index => _objects[index][0]).OfType<Item>();

    /// <summary>Returns the stub that an item is, or has been loaded from; null if the item is resident.</summary>
    public ColdItem? StubOf(Item item) => Stubs.Count == 0 ? null : item as ColdItem ?? Read(item.Location.Address, item.Hash) as ColdItem;

    /// <summary>Returns the number of addresses in a class, including free ones.</summary>
    public int CountOf(int sizeClass) => sizeClass == BlockAddress.ObjectClass ? _objects.Count : _classes[sizeClass]?.BlockCount ?? 0;

    /// <summary>Creates a record with a key, and points a view at it. The caller fills the value.</summary>
    public void Allocate(in RecordHeader header, ReadOnlySpan<byte> key, ulong hash, RecordItem view)
    {
        var address = Reserve(header);
        view.Bind(WriteHeader(address, header), hash, new ItemLocation(_identity, address), usage: default);
        key.CopyTo(view.Record.Key);
    }

    /// <summary>Points a view at the next version of a record in the same block. <see cref="KeyTable.Link"/> writes its header.</summary>
    public void Reuse(RecordItem old, in RecordHeader header, RecordItem view)
    {
        Invariant.Holds(TryLocate(old.Location.Address, out var slab, out var offset, out _));
        view.Bind(new KeyRecord(slab, offset, header), old.Hash, old.Location, old.Usage);
    }

    /// <summary>Takes a block for a record, without touching its memory.</summary>
    public BlockAddress Reserve(in RecordHeader header)
    {
        var number = header.Class;
        if (_classes[number] is not { } sizeClass) Volatile.Write(ref _classes[number], sizeClass = new SizeClass(number));
        var (unused, address) = (sizeClass.UnusedBytes, new BlockAddress(number, sizeClass.Allocate()));
        _unusedSlabBytes += sizeClass.UnusedBytes - unused;
        return address;
    }

    /// <summary>Returns true if taking another block may replace the slab of this one with a copy.</summary>
    public bool MayCopySlabOf(BlockAddress address) => _classes[address.Class]!.HasSmallSlab;

    /// <summary>Writes the header of a block. While none is freed, any thread may do so, unless <see cref="MayCopySlabOf"/> it.</summary>
    public KeyRecord WriteHeader(BlockAddress address, in RecordHeader header)
    {
        Invariant.Holds(TryLocate(address, out var slab, out var offset, out _));
        return KeyRecord.Write(slab, offset, header);
    }

    /// <summary>Copies an item into a record if it fits, and otherwise keeps the object. Sets the item's location.</summary>
    /// <param name="staysObject">True to keep the object in any case.</param>
    public void Store(Item item, bool staysObject)
    {
        if (!staysObject && item.Header is { Fits: true } header)
        {
            var stored = item is ColdItem ? StubTable.HeaderFor(header) : header;
            var address = Reserve(stored);
            var record = WriteHeader(address, stored);
            item.Key.CopyTo(record.Key);
            if (item is ColdItem cold) StubTable.Encode(header, Stubs.NumberOf(cold.Address.File), cold.Address.Offset, record.Value);
            else item.CopyValueTo(record);
            item.Location = new ItemLocation(_identity, address);
            return;
        }

        var index = _freeObjects.TryPop(out var free) ? free : _objects.Add();
        item.Location = new ItemLocation(_identity, new BlockAddress(BlockAddress.ObjectClass, index));
        Volatile.Write(ref _objects[index][0], item);
    }

    /// <summary>Makes an address available again. See <see cref="BlockReclaimer"/> for when that is safe.</summary>
    public void Free(BlockAddress address)
    {
        if (address.IsObject)
        {
            Volatile.Write(ref _objects[address.Index][0], null);
            _freeObjects.Push(address.Index);
            if (_freeObjects.Count == _objects.Count && _objects.Count > RetainedAddressesMax) ReleaseAddresses();
            return;
        }

        var sizeClass = _classes[address.Class]!;
        var wasSparse = sizeClass.IsSparse;
        sizeClass.Free(address.Index);
        if (!wasSparse && sizeClass.IsSparse && !_sparse.Contains(sizeClass)) _sparse.Add(sizeClass);
    }

    /// <summary>Returns true if compaction may have work.</summary>
    public bool IsSparse(bool hasHolds) => hasHolds ? _sparse.Exists(static sizeClass => sizeClass.IsVerySparse) : _sparse.Count > 0;

    /// <summary>Moves the last records of sparse classes into free blocks. No command or rollback may still need a block.</summary>
    /// <param name="table">The table that owns the heap.</param>
    /// <param name="budget">About the most bytes to move.</param>
    /// <param name="hasHolds">True if a <see cref="BlockHold"/> may be open.</param>
    /// <returns>The rest of the budget.</returns>
    public long Compact(KeyTable table, long budget, bool hasHolds)
    {
        for (var i = _sparse.Count - 1; i >= 0 && budget > 0; i--)
        {
            var unused = _sparse[i].UnusedBytes;
            if (!hasHolds || _sparse[i].IsVerySparse) budget = Compact(_sparse[i], table, budget, hasHolds);
            _unusedSlabBytes += _sparse[i].UnusedBytes - unused;
            table.Files.Trim(_sparse[i].Number, _sparse[i].BlockCount);
            if (!_sparse[i].IsSparse) _sparse.RemoveAt(i);
        }

        return budget;
    }

    /// <summary>Returns an item without the value of a record, and without its hash.</summary>
    /// <param name="view">The instance to use while a record is read.</param>
    public Item KeyAt(BlockAddress address, RecordItem view) =>
        Read(address, hash: 0, view) is var item && item == view ? view.As(ItemAccess.KeyOnly) : item!;

    /// <summary>Returns the <see cref="Item.DueAt"/> of an item that is in the expiry index.</summary>
    public long DueAt(BlockAddress address) => address.IsObject ? ObjectAt(address)!.DueAt : KeyRecord.ExpiryIn(BlockAt(address));

    /// <summary>Returns the position in the expiry index of a record; -1 if it has no expiry, or if the address has no record.</summary>
    public int FindExpiryPosition(BlockAddress address)
    {
        if (!TryLocate(address, out var slab, out var offset, out var bytes)) return -1;
        var block = slab.AsSpan(offset, bytes);
        return KeyRecord.HasExpiry(block) ? KeyRecord.ExpiryPositionIn(block) : -1;
    }

    /// <summary>Returns the position in the expiry index of an item that has a <see cref="Item.DueAt"/>.</summary>
    public ref int ExpiryPositionOf(BlockAddress address) =>
        ref address.IsObject ? ref ObjectAt(address)!.ExpiryPosition : ref KeyRecord.ExpiryPositionIn(BlockAt(address));

    /// <summary>
    /// Overlapping reads can keep some hold open forever, so records move under holds too. A held read refers to slabs, not to addresses:
    /// it keeps the old slab, and the blocks are freed in a copy.
    /// </summary>
    private long Compact(SizeClass sizeClass, KeyTable table, long budget, bool hasHolds)
    {
        var detachedFrom = hasHolds ? int.MaxValue : 0;
        RecordItem? view = null;
        while (budget > 0 && sizeClass.TryFindBlockToMove(out var index))
        {
            var original = new BlockAddress(sizeClass.Number, index);
            var item = Read(original, hash: 0, view ??= new RecordItem())!;
            var hash = table.Hash(item.Key);

            // A block that has left the table and is not free waits for a hold to close.
            if (hasHolds && table.PartitionOf(hash)?.Contains(hash, original) != true) break;
            if (index < detachedFrom) (detachedFrom, budget) = (sizeClass.Detach(index), budget - DetachBytes);
            var copy = new BlockAddress(sizeClass.Number, sizeClass.Allocate());
            sizeClass[index].CopyTo(sizeClass[copy.Index]);
            table.OnMoved(hash, original, copy, hasExpiry: item.DueAt != Item.NoExpiry);
            sizeClass.Free(index);
            budget -= sizeClass.BlockBytes + MoveOverheadBytes;
        }

        return budget;
    }

    private void ReleaseAddresses()
    {
        while (_freeObjects.TryPop(out _)) _objects.RemoveLast();
        _freeObjects.TrimExcess();
    }

    private Span<byte> BlockAt(BlockAddress address) => _classes[address.Class]![address.Index];

    private bool TryLocate(BlockAddress address, out byte[] slab, out int offset, out int bytes)
    {
        var sizeClass = Volatile.Read(ref _classes[address.Class]);
        slab = [];
        offset = 0;
        bytes = sizeClass?.BlockBytes ?? 0;
        return sizeClass is not null && sizeClass.TryLocate(address.Index, out slab, out offset);
    }
}
