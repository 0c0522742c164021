namespace AkkaKv.Core.State;

/// <summary>What may stand in the <see cref="ExpiryIndex"/>.</summary>
internal interface IExpiring
{
    /// <summary>Unix milliseconds; <see cref="Item.NoExpiry"/> for what does not stand there.</summary>
    long DueAt { get; }

    /// <summary>The same for the key as a whole: a hash may stand there for some of its fields alone.</summary>
    long ExpireAt { get; }

    /// <summary>Its place there; -1 when it has none.</summary>
    int HeapIndex { get; set; }
}

/// <summary>
/// The keys of which something expires, soonest first: a four-ary heap in which every item knows its place, so that one that is overwritten
/// leaves at once and nothing has to be swept up later. Belongs to the writer.
/// </summary>
internal sealed class ExpiryIndex
{
    private const int Arity = 4;

    private const long Year2100Seconds = 4_102_444_800; // 2100: the sum of them has room in 64 bits.

    private readonly List<IExpiring> _heap = [];

    /// <summary>The sum of when keys expire, in Unix seconds.</summary>
    private long _seconds;

    /// <summary>Unix milliseconds of the soonest expiry; <see cref="Item.NoExpiry"/> when nothing expires.</summary>
    public long Soonest => _heap.Count == 0 ? Item.NoExpiry : _heap[0].DueAt;

    /// <summary>Keys that expire as a whole.</summary>
    public int Count { get; private set; }

    /// <summary>When they do so on average, Unix milliseconds; what is later than 2100 counts as 2100. Readable from any thread.</summary>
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

    /// <summary>Puts an item in the place of one that expires at the same time.</summary>
    public void Replace(IExpiring old, IExpiring item)
    {
        SetAt(item, old.HeapIndex);
        old.HeapIndex = -1;
    }

    /// <summary>Appends items whose expiry is at or before <paramref name="now"/>, at most so many, without removing them.</summary>
    public void Collect(long now, int max, List<Item> into)
    {
        if (Soonest > now || max <= 0) return;

        // The children of an item expire no sooner than it does: visit only below expired ones, breadth first.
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

    /// <summary>Appends items from a place on, at most so many and each once.</summary>
    public void Sample(ulong start, int max, List<Item> into)
    {
        for (var i = 0; i < max && i < _heap.Count; i++) into.Add((Item)_heap[(int)((start + (ulong)i) % (ulong)_heap.Count)]);
    }

    private void CountKey(IExpiring item, int change)
    {
        if (item.ExpireAt == Item.NoExpiry) return;
        Count += change;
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
