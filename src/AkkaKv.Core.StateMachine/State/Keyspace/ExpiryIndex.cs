using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State;

/// <summary>
/// A four-ary min-heap of the keys that have an expiry or expiring fields. Every item stores its position in the heap, so an overwritten
/// item is removed immediately and no stale entries accumulate. Used on the replica's thread only.
/// </summary>
internal sealed class ExpiryIndex(SlabHeap items)
{
    private const int Arity = 4;
    private const long Year2100Seconds = 4_102_444_800; // Caps each expiry so that their sum fits in 64 bits.

    private readonly SlabArray<BlockAddress> _heap = new(blockLength: 1);

    /// <summary>The sum of the key expiries, in Unix seconds.</summary>
    private long _seconds;

    /// <summary>The earliest expiry in Unix milliseconds; <see cref="Item.NoExpiry"/> if nothing expires.</summary>
    public long Soonest { get; private set; } = Item.NoExpiry;

    /// <summary>The number of keys that have an expiry of their own, as opposed to only expiring fields.</summary>
    public int Count { get; private set; }

    /// <summary>The memory of the keys of <see cref="Count"/>.</summary>
    public MemoryEstimate Memory { get; private set; }

    /// <summary>The <see cref="KeySize.OffloadableBytes"/> of the keys of <see cref="Count"/>.</summary>
    public long OffloadableBytes { get; private set; }

    /// <summary>The part of that in locks.</summary>
    public long LockOffloadableBytes { get; private set; }

    /// <summary>The number of locks among <see cref="Count"/>.</summary>
    public int LockCount { get; private set; }

    /// <summary>The memory of the locks. May be read from any thread.</summary>
    public MemoryEstimate LockMemory { get; private set; }

    /// <summary>The mean key expiry in Unix milliseconds, with each expiry capped at the year 2100. May be read from any thread.</summary>
    public long Mean => Count is > 0 and var count ? 1000 * (Volatile.Read(ref _seconds) / count) : 0;

    /// <summary>Follows a change of a key. Neither version needs to expire.</summary>
    public void OnChange(in TableChange change)
    {
        var (oldDue, due) = (change.Old.DueAt, change.New.DueAt);
        if (oldDue == Item.NoExpiry && due == Item.NoExpiry) return;
        CountKey(change.Old, -1);
        CountKey(change.New, +1);
        if (oldDue == Item.NoExpiry)
        {
            SiftUp(change.New.Address, due, _heap.Add());
            return;
        }

        var position = items.ExpiryPositionOf(change.Old.Address);
        Invariant.Holds(At(position) == change.Old.Address);
        if (due == Item.NoExpiry) Remove(position, oldDue);
        else Replace(position, oldDue, change.New.Address, due);
    }

    /// <summary>Follows a record that has been copied to another address.</summary>
    public void OnMoved(BlockAddress address) => At(items.ExpiryPositionOf(address)) = address;

    /// <summary>Prefetches the node of a record into the CPU cache, if it has one.</summary>
    public void Prefetch(BlockAddress address)
    {
        if (items.FindExpiryPosition(address) is >= 0 and var position) _heap.Prefetch(position);
    }

    /// <summary>
    /// Appends the addresses of up to <paramref name="max"/> items that are due at or before <paramref name="now"/> to a list, without
    /// removing them from the index.
    /// </summary>
    public void Collect(long now, int max, List<BlockAddress> into)
    {
        if (Soonest > now || max <= 0) return;

        // Children never expire before their parent, so a breadth-first search only needs to descend below expired items.
        var queue = new Queue<int>();
        queue.Enqueue(0);
        while (max > 0 && queue.TryDequeue(out var index))
        {
            into.Add(At(index));
            max--;
            var first = (index * Arity) + 1;
            for (var child = first; child < first + Arity && child < _heap.Count; child++)
            {
                if (DueAt(child) <= now) queue.Enqueue(child);
            }
        }
    }

    /// <summary>
    /// Appends the addresses of up to <paramref name="max"/> distinct items to a list: one from each of as many equal sections of the
    /// heap. Neighbours would be no random sample, because keys that were written together are stored together.
    /// </summary>
    public void Sample(int max, ref DeterministicRandom random, List<BlockAddress> into)
    {
        long count = Math.Min(max, _heap.Count);
        for (var i = 0; i < count; i++)
        {
            var (begin, end) = (i * (long)_heap.Count / count, (i + 1) * (long)_heap.Count / count);
            into.Add(At((int)(begin + random.NextBelow(end - begin))));
        }
    }

    private ref BlockAddress At(int index) => ref _heap[index][0];

    private long DueAt(int index) => items.DueAt(At(index));

    private void CountKey(in KeyVersion key, int sign)
    {
        if (key.ExpireAt == Item.NoExpiry) return;
        var (memory, offloadableBytes) = (sign * key.Memory, sign * key.Size.OffloadableBytes);
        Count += sign;
        Memory += memory;
        OffloadableBytes += offloadableBytes;
        _seconds += sign * Math.Min(key.ExpireAt / 1000, Year2100Seconds);
        if (!key.IsLock) return;
        LockCount += sign;
        LockMemory += memory;
        LockOffloadableBytes += offloadableBytes;
    }

    /// <summary>The last node of the heap takes the place of the removed one.</summary>
    private void Remove(int index, long removedDue)
    {
        var last = At(_heap.Count - 1);
        _heap.RemoveLast();
        if (_heap.Count == 0) Soonest = Item.NoExpiry;
        if (index < _heap.Count) Replace(index, removedDue, last, items.DueAt(last));
    }

    /// <summary>Three quarters of the nodes have no children, so a later expiry usually moves nothing.</summary>
    private void Replace(int index, long oldDue, BlockAddress address, long due)
    {
        if (due < oldDue) SiftUp(address, due, index);
        else if (due > oldDue) SiftDown(address, due, index);
        else SetAt(address, due, index);
    }

    private void SiftUp(BlockAddress address, long due, int index)
    {
        while (index > 0)
        {
            var parent = (index - 1) / Arity;
            var parentDue = DueAt(parent);
            if (parentDue <= due) break;
            SetAt(At(parent), parentDue, index);
            index = parent;
        }

        SetAt(address, due, index);
    }

    private void SiftDown(BlockAddress address, long due, int index)
    {
        while (true)
        {
            var first = (index * Arity) + 1;
            var (soonest, soonestDue) = (-1, due);
            for (var child = first; child < first + Arity && child < _heap.Count; child++)
            {
                if (DueAt(child) is var childDue && childDue < soonestDue) (soonest, soonestDue) = (child, childDue);
            }

            if (soonest < 0) break;
            SetAt(At(soonest), soonestDue, index);
            index = soonest;
        }

        SetAt(address, due, index);
    }

    private void SetAt(BlockAddress address, long due, int index)
    {
        At(index) = address;
        items.ExpiryPositionOf(address) = index;
        if (index == 0) Soonest = due;
    }
}
