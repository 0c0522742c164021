using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State;

/// <summary>
/// A four-ary min-heap of the keys that have an expiry or expiring fields. Every item stores its position in the heap, so an overwritten
/// item is removed immediately and no stale entries accumulate. Used on the replica's thread only.
/// </summary>
/// <remarks>
/// A key whose expiry is postponed, as that of a session is with every use, keeps its position. The heap is ordered by a lower bound of
/// each key's time: the time at which it was due when it last moved. The key moves only once a search reaches that bound. Followers do not
/// search, so a new leader first works off their postponed keys.
/// </remarks>
internal sealed class ExpiryIndex(SlabHeap items)
{
    private const int Arity = 4;
    private const long Year2100Seconds = 4_102_444_800; // Caps each expiry so that their sum fits in 64 bits.

    /// <summary>The most postponed keys that one search moves. Requests wait meanwhile.</summary>
    private const int MovesPerSearchMax = 1024;

    private readonly SlabArray<Node> _heap = new(blockLength: 1);

    /// <summary>The sum of the key expiries, in Unix seconds.</summary>
    private long _seconds;

    /// <summary>The earliest bound in Unix milliseconds; <see cref="Item.NoExpiry"/> if nothing expires.</summary>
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
            SiftUp(new Node(change.New.Address), due, _heap.Add());
            return;
        }

        var position = items.ExpiryPositionOf(change.Old.Address);
        Invariant.Holds(At(position).Address == change.Old.Address);
        var bound = oldDue - At(position).Postponement;
        if (due == Item.NoExpiry) Remove(position, bound);
        else if (due < bound) SiftUp(new Node(change.New.Address), due, position);
        else if (unchecked((ulong)(due - bound)) > Node.PostponementMax) SiftDown(new Node(change.New.Address), due, position);
        else SetAt(new Node(change.New.Address, due - bound), bound, position);
    }

    /// <summary>Follows a record that has been copied to another address.</summary>
    public void OnMoved(BlockAddress address)
    {
        ref var node = ref At(items.ExpiryPositionOf(address));
        node = new Node(address, node.Postponement);
    }

    /// <summary>Prefetches the node of a record into the CPU cache, if it has one.</summary>
    public void Prefetch(BlockAddress address)
    {
        if (items.FindExpiryPosition(address) is >= 0 and var position) _heap.Prefetch(position);
    }

    /// <summary>
    /// Appends the addresses of up to <paramref name="max"/> items that are due at or before <paramref name="now"/> to a list, without
    /// removing them from the index. Behind very many postponed keys, some are found only by the next calls.
    /// </summary>
    public void Collect(long now, int max, List<BlockAddress> into)
    {
        if (Soonest > now || max <= 0) return;

        // No child has an earlier bound than its parent, so a breadth-first search only needs to descend below expired items.
        var (queue, moves) = (new Queue<int>(), 0);
        queue.Enqueue(0);
        while (max > 0 && queue.TryDequeue(out var index))
        {
            // A move changes only the nodes below this one, which the search has not reached.
            for (; At(index).Postponement > 0 && BoundAt(index) <= now && moves < MovesPerSearchMax; moves++)
                SiftDown(new Node(At(index).Address), items.DueAt(At(index).Address), index);
            if (items.DueAt(At(index).Address) > now) continue;
            into.Add(At(index).Address);
            max--;
            var first = (index * Arity) + 1;
            for (var child = first; child < first + Arity && child < _heap.Count; child++)
            {
                if (BoundAt(child) <= now) queue.Enqueue(child);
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
            into.Add(At((int)(begin + random.NextBelow(end - begin))).Address);
        }
    }

    private ref Node At(int index) => ref _heap[index][0];

    private long BoundAt(int index) => items.DueAt(At(index).Address) - At(index).Postponement;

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
    private void Remove(int index, long removedBound)
    {
        var last = At(_heap.Count - 1);
        _heap.RemoveLast();
        if (_heap.Count == 0) Soonest = Item.NoExpiry;
        if (index == _heap.Count) return;
        var due = items.DueAt(last.Address);
        if (due < removedBound) SiftUp(new Node(last.Address), due, index);
        else SiftDown(new Node(last.Address), due, index);
    }

    private void SiftUp(Node node, long bound, int index)
    {
        while (index > 0)
        {
            var parent = (index - 1) / Arity;
            var parentBound = BoundAt(parent);
            if (parentBound <= bound) break;
            SetAt(At(parent), parentBound, index);
            index = parent;
        }

        SetAt(node, bound, index);
    }

    private void SiftDown(Node node, long bound, int index)
    {
        while (true)
        {
            var first = (index * Arity) + 1;
            var (soonest, soonestBound) = (-1, bound);
            for (var child = first; child < first + Arity && child < _heap.Count; child++)
            {
                if (BoundAt(child) is var childBound && childBound < soonestBound) (soonest, soonestBound) = (child, childBound);
            }

            if (soonest < 0) break;
            SetAt(At(soonest), soonestBound, index);
            index = soonest;
        }

        SetAt(node, bound, index);
    }

    private void SetAt(Node node, long bound, int index)
    {
        At(index) = node;
        items.ExpiryPositionOf(node.Address) = index;
        if (index == 0) Soonest = bound;
    }

    /// <summary>A key in the heap. The distance from its bound takes only the bits that its address leaves free.</summary>
    private readonly struct Node(BlockAddress address, long postponement = 0)
    {
        /// <summary>More than four hours. A key that is postponed further moves at once.</summary>
        public const long PostponementMax = (1L << (64 - BlockAddress.BitCount)) - 1;

        private readonly long _bits = address.Bits | (postponement << BlockAddress.BitCount);

        public BlockAddress Address => new(_bits & ((1L << BlockAddress.BitCount) - 1));

        /// <summary>The milliseconds by which the key is due after its bound.</summary>
        public long Postponement => _bits >>> BlockAddress.BitCount;
    }
}
