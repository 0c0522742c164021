namespace AkkaKv.Core.State;

/// <summary>
/// The map from keys to items: one writer, the replica's thread, and any number of readers on other threads, who never wait
/// and never write. Keys are spread by their hash over 16,384 shards that grow one by one, so that no resize stalls anybody:
/// a million keys are about sixty a shard.
/// <para>
/// Why readers see whole things in a sensible order, on .NET's memory model:
/// an item is fully built before its reference is stored by <c>Volatile.Write</c>, a release, and readers load
/// every reference by <c>Volatile.Read</c>, an acquire: who sees the reference sees what is behind it, and everything the
/// writer did before. The same holds for a new array of slots and a new shard, which are filled before they are published.
/// Key and hash of an item never change.
/// Within one array an item never moves, so a key that is present during a whole probe is found. A key may be missed only
/// if it was absent at some moment of the probe. A reader that still holds a replaced array, or after FLUSHALL a replaced set
/// of shards, sees the past up to the replacement, which was the present when it began.
/// What is left, namely that the item must not be older than the index the reader relies on, and that its value may be overwritten in
/// place, is no matter of this class: see <see cref="KeyValueState.TryReadOne"/>.
/// </para>
/// </summary>
/// <param name="cluster">Decides how keys are spread.</param>
/// <param name="views">Those under way. Tables that exchange their contents share them.</param>
internal sealed class KeyTable(ClusterId cluster, List<PointInTimeView>? views = null)
{
    public const int PartitionCountLog2 = 14;
    public const int PartitionCount = 1 << PartitionCountLog2;

    private readonly KeyHash _hash = new(cluster);
    private readonly List<PointInTimeView> _views = views ?? [];
    private KeyPartition?[] _partitions = new KeyPartition?[PartitionCount];
    private long _count;
    private long _itemBytes;
    private int _used;

    /// <summary>How many keys there are, those included whose time is over and that are still to be removed.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>
    /// Bytes that the table takes with its items. It follows from them alone, whatever was there before: the same on all replicas, and
    /// after a snapshot. Callable from any thread.
    /// </summary>
    public long MemoryBytes =>
        (PartitionCount * (long)IntPtr.Size) + (Volatile.Read(ref _used) * (long)HeapSize.Partition) + Volatile.Read(ref _itemBytes);

    public TableContents Contents => new(_partitions, _count, _itemBytes, _used);

    /// <summary>One that is closed counts until the next change.</summary>
    public bool HasViews => _views.Count > 0;

    /// <summary>
    /// 32 bits, which items keep: enough for the places of four billion. The first of them choose the shard, the last ones the slot.
    /// </summary>
    public ulong Hash(ReadOnlySpan<byte> key) => _hash.Compute(key) >> 32;

    /// <summary>True if a capture may look at an item, which then must not change: if it is older than the last that began.</summary>
    public bool MayBeInView(Item item) => HasViews && item.Version <= _views[^1].Position.Index;

    /// <summary>The item of a key, or null. Callable from any thread.</summary>
    public Item? Find(ReadOnlySpan<byte> key, ulong hash) => PartitionOf(hash)?.Find(key, hash);

    /// <summary>That which has the keys with a hash; null when it has none. Callable from any thread.</summary>
    public KeyPartition? PartitionOf(ulong hash) => Volatile.Read(ref Volatile.Read(ref _partitions)[NumberOf(hash)]);

    /// <summary>See <see cref="KeyValueState.Scan"/>. Callable from any thread.</summary>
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

    /// <summary>Puts an item in the place of <paramref name="old"/>, or adds it if its key is absent.</summary>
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

        _itemBytes += item.MemoryBytes;
        if (old is not null)
        {
            _itemBytes -= old.MemoryBytes;
            partition.Replace(old, item);
            return;
        }

        partition.Add(item);
        Volatile.Write(ref _count, _count + 1);
    }

    /// <summary>Removes an item that is there.</summary>
    public void Remove(Item item)
    {
        var number = NumberOf(item.Hash);
        Preserve(number);
        var partition = _partitions[number]!;
        partition.Remove(item);
        _itemBytes -= item.MemoryBytes;
        Volatile.Write(ref _count, _count - 1);
        if (partition.Count > 0) return;
        _used--;
        Volatile.Write(ref _partitions[number], null);
    }

    /// <summary>An item that is there takes so many bytes more than before, or less: whoever changes one in place has to say so.</summary>
    public void AddItemBytes(long bytes) => _itemBytes += bytes;

    /// <summary>Has each item of a shard replaced by one that is the same to everybody. Not while a capture needs the old ones.</summary>
    /// <returns>How many there are.</returns>
    public int ReplaceAll(int partition, Func<Item, Item> replacement)
    {
        if (HasViews || _partitions[partition] is not { } items) return 0;
        items.ReplaceAll(replacement);
        return items.Count;
    }

    /// <summary>Takes other contents, and returns those it had. That costs the same whatever they are.</summary>
    public TableContents Exchange(TableContents contents)
    {
        // Captures and readers that hold the old array go on with it: nobody writes to it meanwhile.
        var previous = Contents;
        Volatile.Write(ref _partitions, contents.Partitions);
        Volatile.Write(ref _count, contents.Count);
        _itemBytes = contents.ItemBytes;
        _used = contents.Used;
        return previous;
    }

    private static int NumberOf(ulong hash) => (int)(hash >> (32 - PartitionCountLog2));

    private void Preserve(int partition)
    {
        if (!HasViews) return;
        var anyClosed = false;
        foreach (var view in _views) anyClosed |= !view.Preserve(_partitions, partition);
        if (anyClosed) _views.RemoveAll(static view => view.IsClosed);
    }
}

/// <summary>All that a table holds.</summary>
internal readonly record struct TableContents(KeyPartition?[] Partitions, long Count, long ItemBytes, int Used)
{
    /// <summary>Bytes that it takes to hold nothing.</summary>
    public const int EmptyBytes = KeyTable.PartitionCount * sizeof(long);

    public static TableContents Empty() => new(new KeyPartition?[KeyTable.PartitionCount], 0, 0, 0);
}
