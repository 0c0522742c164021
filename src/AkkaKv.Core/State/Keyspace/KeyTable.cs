using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.State;

/// <summary>
/// A hash table from keys to items, with one writer (the replica's thread) and any number of readers that never block or write. Keys are
/// spread over 16,384 partitions that resize independently, so no resize causes a pause: a million keys are about sixty per partition.
/// </summary>
/// <remarks>
/// Concurrent lookups are safe under the .NET memory model for these reasons:
/// <list type="number">
/// <item>
/// Items, cell arrays and partitions are fully initialized before <c>Volatile.Write</c> (release) publishes them, and readers load every
/// reference with <c>Volatile.Read</c> (acquire). A reader that sees a reference also sees everything the writer did before storing it.
/// </item>
/// <item>The key and the hash of an item never change.</item>
/// <item>
/// An item never moves within a cell array, and a removal never empties a cell on the probe path of another item. A key that is present
/// throughout a probe is therefore found; a key can be missed only if it was absent at some instant during the probe.
/// </item>
/// <item>
/// The writer does not modify a cell array after a resize, or the partitions after a flush. A reader that still holds them sees the
/// contents at the time of the replacement, which happened during its lookup.
/// </item>
/// </list>
/// This class does not ensure that an item is recent enough, or that its value is not overwritten during a read.
/// <see cref="KeyValueState.TryReadOne"/> does.
/// </remarks>
/// <param name="cluster">The key of the hash function.</param>
/// <param name="views">The open views. Tables that can exchange their contents share the list.</param>
internal sealed class KeyTable(ClusterId cluster, List<PointInTimeView>? views = null)
{
    public const int PartitionCountLog2 = 14;
    public const int PartitionCount = 1 << PartitionCountLog2;

    private readonly KeyHash _hash = new(cluster);
    private readonly List<PointInTimeView> _views = views ?? [];
    private KeyPartition?[] _partitions = new KeyPartition?[PartitionCount];

    /// <summary>The number of keys in each hash slot. Allocated for the first key.</summary>
    private int[]? _slotCounts;
    private long _count;
    private long _itemBytes;
    private long _snapshotBytes;
    private int _used;

    /// <summary>The number of keys, including expired keys that have not been removed yet.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>
    /// The heap bytes of the table and its items. The estimate depends only on the current items, so it is the same on all replicas and
    /// after a snapshot is loaded. May be read from any thread.
    /// </summary>
    public long MemoryBytes =>
        (PartitionCount * (long)IntPtr.Size) + (HashSlot.Count * sizeof(int)) + (Volatile.Read(ref _used) * (long)HeapSize.Partition)
        + Volatile.Read(ref _itemBytes);

    /// <summary>The part of <see cref="MemoryBytes"/> that the items occupy.</summary>
    public long ItemBytes => _itemBytes;

    /// <summary>The most bytes that the items take in a snapshot.</summary>
    public long SnapshotBytes => _snapshotBytes;

    public TableContents Contents => new(_partitions, _count, _itemBytes, _snapshotBytes, _used, _slotCounts);

    /// <summary>True if a view may be open. A closed view still counts until the next change to a table.</summary>
    public bool HasViews => _views.Count > 0;

    /// <summary>Returns the number of keys in a hash slot, counted like <see cref="Count"/>. May be called from any thread.</summary>
    public int CountIn(int slot) => _slotCounts?[slot] ?? 0;

    public long CountIn(SlotSet slots) => Count == 0 ? 0 : slots.Sum(slot => (long)CountIn(slot));

    /// <summary>Returns the 32-bit hash that items store. The high bits select the partition and the low bits the cell.</summary>
    public ulong Hash(ReadOnlySpan<byte> key) => _hash.Compute(key) >> 32;

    /// <summary>
    /// Returns true if a view may contain the item, which then must not change. That is any item not written after the newest view opened.
    /// </summary>
    public bool MayBeInView(Item item) => HasViews && item.Version <= _views[^1].Position.Index;

    /// <summary>Returns the item of a key, or null. May be called from any thread.</summary>
    public Item? Find(ReadOnlySpan<byte> key, ulong hash) => PartitionOf(hash)?.Find(key, hash);

    /// <summary>Returns the partition for a hash; null if it is empty. May be called from any thread.</summary>
    public KeyPartition? PartitionOf(ulong hash) => Volatile.Read(ref Volatile.Read(ref _partitions)[NumberOf(hash)]);

    /// <summary>See <see cref="KeyValueState.Scan"/>. May be called from any thread.</summary>
    public long Scan(long cursor, int count, long timestamp, List<Item> into)
    {
        if (cursor is < 0 or >= PartitionCount) return 0;
        var begin = into.Count;
        var number = (int)cursor;
        var partitions = Volatile.Read(ref _partitions);
        while (number < PartitionCount && into.Count - begin < Math.Max(1, count)) Volatile.Read(ref partitions[number++])?.CopyTo(into);
        var live = begin;
        for (var i = begin; i < into.Count; i++)
        {
            if (!into[i].IsExpired(timestamp)) into[live++] = into[i];
        }

        into.RemoveRange(live, into.Count - live);
        return number == PartitionCount ? 0 : number;
    }

    /// <summary>Stores an item in place of <paramref name="old"/>, or adds it if <paramref name="old"/> is null.</summary>
    public void Put(Item? old, Item item)
    {
        var number = NumberOf(item.Hash);
        Preserve(number);
        if (_partitions[number] is not { } partition)
        {
            partition = new KeyPartition();
            _used++;
            Volatile.Write(ref _partitions[number], partition);
        }

        Account(item, +1);
        if (old is not null)
        {
            Account(old, -1);
            partition.Replace(old, item);
            return;
        }

        partition.Add(item);
        (_slotCounts ??= new int[HashSlot.Count])[HashSlot.Of(item.Key)]++;
        Volatile.Write(ref _count, _count + 1);
    }

    /// <summary>Removes an item, which must be in the table.</summary>
    public void Remove(Item item)
    {
        var number = NumberOf(item.Hash);
        Preserve(number);
        var partition = _partitions[number]!;
        partition.Remove(item);
        _slotCounts![HashSlot.Of(item.Key)]--;
        Account(item, -1);
        Volatile.Write(ref _count, _count - 1);
        if (partition.Count > 0) return;
        _used--;
        Volatile.Write(ref _partitions[number], null);
    }

    /// <summary>Replaces each item of a partition with an equivalent one. Does nothing while a view is open.</summary>
    /// <returns>The number of items visited.</returns>
    public int ReplaceAll(int partition, Func<Item, Item> replacement)
    {
        if (HasViews || _partitions[partition] is not { } items) return 0;
        items.ReplaceAll(replacement);
        return items.Count;
    }

    /// <summary>Replaces the contents in constant time, and returns the previous contents.</summary>
    public TableContents Exchange(TableContents contents)
    {
        // Views and readers that hold the old array can keep using it: this table no longer writes to it.
        var previous = Contents;
        Volatile.Write(ref _partitions, contents.Partitions);
        Volatile.Write(ref _count, contents.Count);
        _itemBytes = contents.ItemBytes;
        _snapshotBytes = contents.SnapshotBytes;
        _used = contents.Used;
        _slotCounts = contents.SlotCounts;
        return previous;
    }

    private static int NumberOf(ulong hash) => (int)(hash >> (32 - PartitionCountLog2));

    private void Account(Item item, int sign)
    {
        _itemBytes += sign * item.MemoryBytes;
        _snapshotBytes += sign * item.SnapshotBytes;
    }

    private void Preserve(int partition)
    {
        if (!HasViews) return;
        var anyClosed = false;
        foreach (var view in _views) anyClosed |= !view.Preserve(_partitions, partition);
        if (anyClosed) _views.RemoveAll(static view => view.IsClosed);
    }
}

/// <summary>The partitions and counters of a <see cref="KeyTable"/>.</summary>
internal readonly record struct TableContents(
    KeyPartition?[] Partitions, long Count, long ItemBytes, long SnapshotBytes, int Used, int[]? SlotCounts)
{
    /// <summary>The heap bytes of an empty table.</summary>
    public const int EmptyBytes = KeyTable.PartitionCount * sizeof(long);

    public static TableContents Empty() => new(new KeyPartition?[KeyTable.PartitionCount], 0, 0, 0, 0, null);
}
