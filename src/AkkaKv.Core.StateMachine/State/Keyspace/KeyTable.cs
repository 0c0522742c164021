using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// The contents of one database: a hash table from keys to items, the heap that holds the items, and their expiry index. It has one writer
/// (the replica's thread) and any number of readers that never block. Keys are spread over 16,384 partitions that resize independently, so
/// no resize causes a pause: a million keys are about sixty per partition.
/// </summary>
/// <remarks>
/// Concurrent lookups are safe under the .NET memory model for these reasons:
/// <list type="number">
/// <item>
/// Items, cell arrays and partitions are initialized before <c>Volatile.Write</c> (release) publishes them, and readers load every cell and
/// reference with <c>Volatile.Read</c> (acquire). A reader that sees a cell also sees the header and the key that were written before it.
/// </item>
/// <item>
/// The writer changes a cell, then counts the change in the partition, and only then reuses the block that the cell named. A reader takes
/// a <see cref="PartitionStamp"/> before it loads a cell. If the stamp is current after it has read the block, the block was not reused.
/// Nor was it overwritten: the count is odd meanwhile, and such a stamp is never current.
/// </item>
/// <item>
/// A key never moves within a cell array, and a removal never empties a cell on the probe path of another key. A key that is present
/// throughout a probe is therefore found; a key can be missed only if it was absent at some instant during the probe.
/// </item>
/// <item>
/// The writer does not modify a cell array after a resize, or a table after a flush. A reader that still holds them sees the contents at
/// the time of the replacement, which happened during its lookup.
/// </item>
/// </list>
/// This class does not ensure that an item is recent enough, or that its value is not edited during a read.
/// <see cref="KeyValueState.TryReadOne(ReadOnlySpan{byte}, Action{Item}, out LogIndex, int)"/> does.
/// </remarks>
internal sealed class KeyTable
{
    public const int PartitionCountLog2 = 14;
    public const int PartitionCount = 1 << PartitionCountLog2;

    /// <summary>The heap bytes of an empty table.</summary>
    public const int EmptyBytes = PartitionCount * sizeof(long);

    private const int PartitionShift = 32 - PartitionCountLog2;

    private readonly KeyHash _hash;
    private readonly KeyPartition?[] _partitions = new KeyPartition?[PartitionCount];
    private readonly List<TableView> _views = [];

    /// <summary>The number of keys in each hash slot. Allocated for the first key.</summary>
    private int[]? _slotCounts;

    private long _count;
    private int _used;

    public KeyTable(KeyHash hash)
    {
        _hash = hash;
        Expiries = new ExpiryIndex(Heap);
        LargeKeys = new LargeKeys(this, includesSeparate: true);
        LargeResidentKeys = new LargeKeys(this, includesSeparate: false);
    }

    public SlabHeap Heap { get; } = new();

    public ExpiryIndex Expiries { get; }

    public LargeKeys LargeKeys { get; }

    public LargeKeys LargeResidentKeys { get; }

    public TableFiles Files { get; } = new();

    public CacheableKeys CacheableKeys { get; } = new();

    /// <summary>Null unless something is derived from the keys. It stays with the table when that is flushed or swapped.</summary>
    public ITableObserver? Observer { get; set; }

    /// <summary>The number of keys, including expired keys that have not been removed yet.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>
    /// The memory of the table and its items. The estimate depends only on the current items, so it is the same on all replicas and after a
    /// snapshot is loaded. May be read from any thread.
    /// </summary>
    public MemoryEstimate Memory => ItemMemory + (_used * HeapSize.Partition) + (EmptyBytes + (HashSlot.Count * sizeof(int)));

    /// <summary>What <see cref="Memory"/> takes of this server's heap.</summary>
    public long ResidentBytes => Memory.Bytes - Heap.Stubs.SavedBytes;

    /// <summary>The part of <see cref="Memory"/> that the items occupy.</summary>
    public MemoryEstimate ItemMemory { get; private set; }

    /// <summary>The part of <see cref="ItemMemory"/> that is in collections which are no records, and so in many small objects.</summary>
    public long LargeCollectionBytes { get; private set; }

    /// <summary>The <see cref="KeySize.OffloadableBytes"/> of these collections.</summary>
    public long OffloadableCollectionBytes { get; private set; }

    public static bool IsLargeCollection(Item item) => item.Location.Address.IsObject && item.Type != ItemType.String;

    /// <summary>Returns the number of keys that a policy may evict. It never evicts a lock (rule R32).</summary>
    public long EvictableCount(EvictionPolicy policy) => (policy.IsVolatile() ? Expiries.Count : Count) - Expiries.LockCount;

    /// <summary>Returns the number of keys in a hash slot, counted like <see cref="Count"/>. May be called from any thread.</summary>
    public int CountIn(int slot) => _slotCounts?[slot] ?? 0;

    public long CountIn(SlotSet slots) => Count == 0 ? 0 : slots.Sum(slot => (long)CountIn(slot));

    /// <summary>Returns the 32-bit hash that items store. The high bits select the partition and the low bits the cell.</summary>
    public ulong Hash(ReadOnlySpan<byte> key) => _hash.Compute(key) >> 32;

    /// <summary>Returns the item of a key, or null. It waits for the disk if the value is cold. May be called from any thread.</summary>
    /// <param name="view">The instance to use for the view of a record; null to allocate one.</param>
    public Item? Find(ReadOnlySpan<byte> key, ulong hash, ItemAccess access, RecordItem? view = null) =>
        FindStored(key, hash, access, view) is var item && item is ColdItem cold ? Load(cold, access) : item;

    /// <summary>Like <see cref="Find"/>, but returns a <see cref="ColdItem"/> instead of loading it.</summary>
    public Item? FindStored(ReadOnlySpan<byte> key, ulong hash, ItemAccess access = ItemAccess.View, RecordItem? view = null) =>
        PartitionOf(hash)?.Find(key, hash, access, view);

    /// <inheritdoc cref="KeyPartition.FindByHash"/>
    public BlockAddress FindByHash(ulong hash) => PartitionOf(hash)?.FindByHash(hash) ?? default;

    /// <summary>Returns the partition for a hash; null if it is empty. May be called from any thread.</summary>
    public KeyPartition? PartitionOf(ulong hash) => PartitionAt(NumberOf(hash));

    /// <summary>Returns a partition by its number; null if it is empty. May be called from any thread.</summary>
    public KeyPartition? PartitionAt(int number) => Volatile.Read(ref _partitions[number]);

    /// <summary>See <see cref="KeyValueState.Scan"/>. May be called from any thread.</summary>
    public long Scan(
        long cursor, int count, long timestamp, List<Item> into, ItemAccess access = ItemAccess.KeyOnly, long keyBytesMax = long.MaxValue)
    {
        if (cursor is < 0 or >= PartitionCount) return 0;
        var begin = into.Count;
        var number = (int)cursor;
        var (counted, keyBytes) = (begin, 0L);
        while (number < PartitionCount && counted - begin < Math.Max(1, count) && keyBytes <= Math.Max(0, keyBytesMax))
        {
            PartitionAt(number++)?.CopyTo(into, access);
            for (; counted < into.Count; counted++) keyBytes += into[counted].Key.Length;
        }

        var live = begin;
        for (var i = begin; i < into.Count; i++)
        {
            if (into[i].IsExpired(timestamp)) continue;
            into[live++] = access == ItemAccess.Copy && into[i] is ColdItem cold ? cold.Read(access) : into[i];
        }

        into.RemoveRange(live, into.Count - live);
        return number == PartitionCount ? 0 : number;
    }

    /// <summary>
    /// Appends the addresses of at least <paramref name="count"/> distinct keys to a list, or of all. Keys are ordered by hash, so those of
    /// neighbouring partitions are as good as a random choice.
    /// </summary>
    /// <param name="first">The number of the first partition.</param>
    public void Sample(int first, int count, List<BlockAddress> into)
    {
        var end = into.Count + Math.Min(count, Count);
        for (var i = 0; into.Count < end; i++) _partitions[(first + i) % PartitionCount]?.CopyAddressesTo(into);
    }

    /// <summary>
    /// Enters an item that is stored in <see cref="Heap"/> in place of <paramref name="old"/>, or adds it if that is null. The caller frees
    /// the old block. If both have the same block, its header is written here, once the old version has been preserved.
    /// </summary>
    /// <param name="loadedFrom">The place of a key that is being loaded from a file.</param>
    /// <param name="start">The first bytes of the value, which are written together with the header of such a block.</param>
    /// <returns>The place that the old item had.</returns>
    public Place Link(Item? old, Item item, Place loadedFrom = default, ReadOnlySpan<byte> start = default)
    {
        var change = new TableChange(old, item);
        var place = Account(change, old, item, loadedFrom);
        var (number, address) = (NumberOf(change.Hash), change.New.Address);
        if (_partitions[number] is not { } partition)
        {
            partition = new KeyPartition(Heap, (uint)number << PartitionShift);
            _used++;
            Volatile.Write(ref _partitions[number], partition);
        }

        if (old is not null)
        {
            if (change.Old.Address == address) partition.Overwrite((RecordItem)item, start);
            else partition.Replace(change.Hash, change.Old.Address, address);
            return place;
        }

        partition.Add(change.Hash, address);
        (_slotCounts ??= new int[HashSlot.Count])[HashSlot.Of(item.Key)]++;
        Volatile.Write(ref _count, _count + 1);
        return place;
    }

    /// <summary>Removes an item, which must be in the table, and returns the place that it had. The caller frees its block.</summary>
    public Place Unlink(Item item)
    {
        var change = new TableChange(item, null);
        var place = Account(change, item, null, loadedFrom: default);
        var number = NumberOf(change.Hash);
        var partition = _partitions[number]!;
        partition.Remove(change.Hash, change.Old.Address);
        _slotCounts![HashSlot.Of(item.Key)]--;
        Volatile.Write(ref _count, _count - 1);
        if (partition.Count > 0) return place;
        _used--;
        Volatile.Write(ref _partitions[number], null);
        return place;
    }

    /// <summary>Prefetches what a write to a key changes beside its record, which should be in the CPU cache already.</summary>
    public void PrefetchAccounts(BlockAddress address)
    {
        Files.Places.Prefetch(address);
        Expiries.Prefetch(address);
    }

    /// <summary>Follows a record that has been copied to another address. The caller then frees the original.</summary>
    public void OnMoved(ulong hash, BlockAddress original, BlockAddress copy, bool hasExpiry)
    {
        Files.OnMoved(Heap, hash, original, copy);

        // A reader that began to copy between a view's decision and the new cell would get an address that the view does not follow.
        foreach (var view in _views) view.Gate.Enter();
        try
        {
            foreach (var view in _views) view.OnMoved(NumberOf(hash), hash, original, copy);
            PartitionOf(hash)!.Replace(hash, original, copy);
        }
        finally
        {
            foreach (var view in _views) view.Gate.Exit();
        }

        if (hasExpiry) Expiries.OnMoved(copy);
    }

    /// <summary>
    /// Stores a key in another form: as a stub, as a stub with another address, or with its value. That is no write, so no observer learns
    /// of it. No capture may contain the key. The caller then frees the old block.
    /// </summary>
    public void Exchange(Item old, Item item)
    {
        Heap.Store(item, staysObject: false);
        var (original, copy, hasExpiry) = (old.Location.Address, item.Location.Address, old.DueAt != Item.NoExpiry);
        Heap.SetUsage(copy, Heap.UsageAt(original));
        if (hasExpiry) Heap.ExpiryPositionOf(copy) = Heap.ExpiryPositionOf(original);
        CountStubs(old, item);
        if (original.IsObject) OnObjectChanged(old, old.MemoryBytes, isLinked: false);
        if (copy.IsObject) OnObjectChanged(item, item.MemoryBytes, isLinked: true);
        OnMoved(item.Hash, original, copy, hasExpiry);
    }

    /// <summary>Opens a view of the current items.</summary>
    public TableView OpenView(ItemAccess access, Action<long>? onPreserved = null)
    {
        _views.RemoveAll(static old => old.IsClosed);
        _views.Add(new TableView(this, access, onPreserved));
        return _views[^1];
    }

    /// <summary>Returns the number of the partition for a hash.</summary>
    public static int NumberOf(ulong hash) => (int)(hash >> PartitionShift);

    /// <summary>A file is deleted only after its stubs have left the table, so a reader that misses it looks the key up again.</summary>
    public Item? Load(ColdItem item, ItemAccess access)
    {
        try
        {
            return item.Load(access);
        }
        catch (ColdValueException) when ((FindStored(item.Key, item.Hash) as ColdItem)?.Address != item.Address)
        {
            return Find(item.Key, item.Hash, access);
        }
    }

    /// <summary>Hands a change to every account, while readers still find the old version. Returns the place of that.</summary>
    private Place Account(in TableChange change, Item? old, Item? item, Place loadedFrom)
    {
        Observer?.OnChanging(old, item);
        var place = Files.OnChanging(change, loadedFrom);
        Preserve(change.Hash, change.Old.Address, change.New.Address);
        Expiries.OnChange(change);
        CountStubs(old, item);
        ItemMemory += change.New.Memory - change.Old.Memory;
        if (!change.Old.Address.IsObject && !change.New.Address.IsObject) return place;

        CacheableKeys.OnChange(old, item);
        if (change.New.Address.IsObject) CountObject(item!, change.New, +1);
        if (change.Old.Address.IsObject) CountObject(old!, change.Old, -1);
        return place;
    }

    private void CountStubs(Item? old, Item? item)
    {
        if (old is not null && Heap.StubOf(old) is { } stub)
        {
            Heap.Stubs.Change(stub, -1);
            if (old is not ColdItem && item is not null) stub.Address.File.Store.CountRewrite(stub);
        }

        if (item is ColdItem cold) Heap.Stubs.Change(cold, +1);
    }

    private void CountObject(Item item, in KeyVersion version, int sign)
    {
        OnObjectChanged(item, version.Memory.Bytes, isLinked: sign > 0);
        if (!IsLargeCollection(item)) return;
        LargeCollectionBytes += sign * version.Memory.Bytes;
        OffloadableCollectionBytes += sign * version.Size.OffloadableBytes;
    }

    private void OnObjectChanged(Item item, long bytes, bool isLinked)
    {
        LargeKeys.OnChange(item, bytes, isLinked);
        LargeResidentKeys.OnChange(item, bytes, isLinked);
    }

    private void Preserve(ulong hash, BlockAddress old, BlockAddress replacement)
    {
        if (_views.Count == 0) return;
        var anyClosed = false;
        foreach (var view in _views) anyClosed |= !view.Preserve(NumberOf(hash), hash, old, replacement);
        if (anyClosed) _views.RemoveAll(static view => view.IsClosed);
    }
}
