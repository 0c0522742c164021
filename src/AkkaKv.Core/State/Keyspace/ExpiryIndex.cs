using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State;

/// <summary>An item that can be stored in the <see cref="ExpiryIndex"/>.</summary>
internal interface IExpiring
{
    /// <summary>
    /// The earliest expiry of the key or any of its fields, in Unix milliseconds; <see cref="Item.NoExpiry"/> if the item is not indexed.
    /// </summary>
    long DueAt { get; }

    /// <summary>
    /// The expiry of the key itself. It is <see cref="Item.NoExpiry"/> for a hash that is indexed only because of its fields.
    /// </summary>
    long ExpireAt { get; }

    /// <summary>The position of the item in the heap; -1 if it is not indexed.</summary>
    int HeapIndex { get; set; }
}

/// <summary>
/// A four-ary min-heap of the keys that have an expiry or expiring fields. Every item stores its heap position, so an overwritten item is
/// removed immediately and no stale entries accumulate. Used on the replica's thread only.
/// </summary>
internal sealed class ExpiryIndex
{
    private const int Arity = 4;

    private const long Year2100Seconds = 4_102_444_800; // Caps each expiry so that their sum fits in 64 bits.

    private readonly List<IExpiring> _heap = [];

    /// <summary>The sum of the key expiries, in Unix seconds.</summary>
    private long _seconds;

    /// <summary>The earliest expiry in Unix milliseconds; <see cref="Item.NoExpiry"/> if nothing expires.</summary>
    public long Soonest => _heap.Count == 0 ? Item.NoExpiry : _heap[0].DueAt;

    /// <summary>The number of keys that have an expiry of their own, as opposed to only expiring fields.</summary>
    public int Count { get; private set; }

    /// <summary>The memory of the keys of <see cref="Count"/>.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of locks among <see cref="Count"/>.</summary>
    public int LockCount { get; private set; }

    /// <summary>The memory of the locks. May be read from any thread.</summary>
    public long LockBytes { get; private set; }

    /// <summary>The mean key expiry in Unix milliseconds, with each expiry capped at the year 2100. May be read from any thread.</summary>
    public long Mean => Count is > 0 and var count ? 1000 * (Volatile.Read(ref _seconds) / count) : 0;

    public void Add(IExpiring item)
    {
        CountKey(item, 1);
        _heap.Add(item);
        SiftUp(item, _heap.Count - 1);
    }

    public void Remove(IExpiring item)
    {
        var index = item.HeapIndex;
        Invariant.Holds(ReferenceEquals(_heap[index], item));
        CountKey(item, -1);
        item.HeapIndex = -1;
        var last = _heap[^1];
        _heap.RemoveAt(_heap.Count - 1);
        if (ReferenceEquals(last, item)) return;
        SiftUp(last, index);
        if (last.HeapIndex == index) SiftDown(last, index);
    }

    /// <summary>Replaces an item with another that has the same expiry.</summary>
    public void Replace(IExpiring old, IExpiring item)
    {
        SetAt(item, old.HeapIndex);
        old.HeapIndex = -1;
    }

    /// <summary>
    /// Appends up to <paramref name="max"/> items that are due at or before <paramref name="now"/> to a list, without removing them from
    /// the index.
    /// </summary>
    public void Collect(long now, int max, List<Item> into)
    {
        if (Soonest > now || max <= 0) return;

        // Children never expire before their parent, so a breadth-first search only needs to descend below expired items.
        var queue = new Queue<int>();
        queue.Enqueue(0);
        while (max > 0 && queue.TryDequeue(out var index))
        {
            into.Add((Item)_heap[index]);
            max--;
            var first = (index * Arity) + 1;
            for (var child = first; child < first + Arity && child < _heap.Count; child++)
            {
                if (_heap[child].DueAt <= now) queue.Enqueue(child);
            }
        }
    }

    /// <summary>
    /// Appends up to <paramref name="max"/> distinct items to a list, one from each of as many equal sections of the heap. Neighbours would
    /// be no random sample, because keys that were written together are stored together.
    /// </summary>
    public void Sample(int max, ref DeterministicRandom random, List<Item> into)
    {
        long count = Math.Min(max, _heap.Count);
        for (var i = 0; i < count; i++)
        {
            var (begin, end) = (i * (long)_heap.Count / count, (i + 1) * (long)_heap.Count / count);
            into.Add((Item)_heap[(int)(begin + random.NextBelow(end - begin))]);
        }
    }

    private void CountKey(IExpiring item, int change)
    {
        if (item.ExpireAt == Item.NoExpiry) return;
        var bytes = change * ((Item)item).MemoryBytes;
        (Count, Bytes) = (Count + change, Bytes + bytes);
        if (item is ExpiringItem { IsLock: true }) (LockCount, LockBytes) = (LockCount + change, LockBytes + bytes);
        _seconds += change * Math.Min(item.ExpireAt / 1000, Year2100Seconds);
    }

    private void SiftUp(IExpiring item, int index)
    {
        while (index > 0)
        {
            var parent = (index - 1) / Arity;
            if (_heap[parent].DueAt <= item.DueAt) break;
            SetAt(_heap[parent], index);
            index = parent;
        }

        SetAt(item, index);
    }

    private void SiftDown(IExpiring item, int index)
    {
        while (true)
        {
            var first = (index * Arity) + 1;
            var soonest = -1;
            for (var child = first; child < first + Arity && child < _heap.Count; child++)
            {
                if (soonest < 0 || _heap[child].DueAt < _heap[soonest].DueAt) soonest = child;
            }

            if (soonest < 0 || _heap[soonest].DueAt >= item.DueAt) break;
            SetAt(_heap[soonest], index);
            index = soonest;
        }

        SetAt(item, index);
    }

    private void SetAt(IExpiring item, int index)
    {
        _heap[index] = item;
        item.HeapIndex = index;
    }
}
