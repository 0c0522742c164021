namespace AkkaKv.Core.State;

/// <summary>
/// Frees the blocks of replaced and removed items once nothing needs them. The <see cref="UndoLog"/> hands over a block when no rollback
/// can restore it. The block then stays until its command has ended, because commands still read what they have replaced, and until every
/// <see cref="BlockHold"/> that may read it is closed. Other readers detect the reuse (<see cref="KeyPartition"/>), and views get a copy
/// (<see cref="TableView"/>).
/// </summary>
internal sealed class BlockReclaimer
{
    private const int RetainedCapacity = 1024;

    /// <summary>The place of a held block in its list, which doubles as it grows.</summary>
    private const int ListedBytes = 32;

    private readonly Lock _gate = new();

    /// <summary>The holds from the oldest open one on. Each has the blocks that were retired while it was the newest.</summary>
    private readonly List<(BlockHold Hold, List<RetiredBlock> Blocks)> _holds = [];

    private readonly List<RetiredBlock> _retired = [];
    private volatile bool _hasHolds;

    /// <summary>The highest version that any hold has seen.</summary>
    private long _heldUpTo;

    /// <summary>The memory of the blocks of all holds.</summary>
    private long _heldBytes;

    /// <summary>The bytes of the records that have been freed since the owner has last reset this.</summary>
    public long FreedBytes { get; set; }

    /// <summary>True if a hold may be open.</summary>
    public bool HasHolds => _hasHolds;

    /// <summary>
    /// Keeps the current records as they are, until the result is disposed. Outside the replica's thread, that is certain only if the
    /// sequence counter of the state is still unchanged after this call.
    /// </summary>
    /// <param name="applied">The last applied entry. Newer records are not held, so a busy key is copied only once.</param>
    public BlockHold Hold(LogIndex applied)
    {
        var hold = new BlockHold();
        lock (_gate)
        {
            _holds.Add((hold, []));
            Volatile.Write(ref _heldUpTo, Math.Max(_heldUpTo, applied.Value));
            _hasHolds = true;
        }

        // Pairs with the increment of the sequence counter: either the writer sees the hold, or the reader sees the changed counter.
        Interlocked.MemoryBarrier();
        return hold;
    }

    /// <summary>Returns true if a hold may read the record of an item, which then must not change.</summary>
    public bool IsHeld(Item item) => _hasHolds && !item.Location.Address.IsObject && item.Version.Value <= Volatile.Read(ref _heldUpTo);

    /// <summary>Takes the block of an item that is no longer in its table.</summary>
    public void Retire(SlabHeap heap, Item item) => _retired.Add(new RetiredBlock(heap, item.Location.Address, IsHeld(item)));

    /// <summary>Frees the blocks that nothing needs any more. Called between commands, including those of a script.</summary>
    public void Reclaim()
    {
        if (_hasHolds) PassHolds();
        if (_retired.Count == 0) return;
        Free(_retired);
        if (_retired.Capacity > RetainedCapacity) _retired.Capacity = RetainedCapacity;
    }

    /// <summary>
    /// Frees an object before its command ends, if it has just been retired. A command that still reads it must have a reference to it.
    /// </summary>
    public void ReclaimObject(SlabHeap heap, BlockAddress address)
    {
        if (!address.IsObject || _retired is not [.., var last] || last.Heap != heap || last.Address != address) return;
        _retired.RemoveAt(_retired.Count - 1);
        heap.Free(address);
    }

    private void Free(List<RetiredBlock> blocks)
    {
        foreach (var (heap, address, _) in blocks)
        {
            heap.Free(address);
            FreedBytes += address.IsObject ? 0 : SizeClass.BytesOf(address.Class);
        }

        blocks.Clear();
    }

    private static long BytesOfHeld(List<RetiredBlock> blocks)
    {
        var bytes = 0L;
        foreach (var (_, address, isHeld) in blocks) bytes += isHeld ? SizeClass.BytesOf(address.Class) + ListedBytes : 0;
        return bytes;
    }

    private void PassHolds()
    {
        lock (_gate)
        {
            // Very many short reads may have ended behind a long one, so they are removed together.
            var closed = 0;
            for (; closed < _holds.Count && _holds[closed].Hold.IsClosed; closed++)
            {
                _heldBytes -= BytesOfHeld(_holds[closed].Blocks);
                Free(_holds[closed].Blocks);
            }

            _holds.RemoveRange(0, closed);
            _hasHolds = _holds.Count > 0;
            if (_holds.Count == 0) return;
            _holds[0].Hold.RetainedBytes = _heldBytes += BytesOfHeld(_retired);
            _holds[^1].Blocks.AddRange(_retired.Where(static block => block.IsHeld));
            _retired.RemoveAll(static block => block.IsHeld);
        }
    }

    private readonly record struct RetiredBlock(SlabHeap Heap, BlockAddress Address, bool IsHeld);
}

/// <summary>Keeps records unchanged for a read that has too many to copy. Meanwhile, a written key takes memory twice.</summary>
internal sealed class BlockHold : IDisposable
{
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    /// <summary>The memory of all held blocks if this is the oldest open hold, which keeps them; otherwise 0.</summary>
    public long RetainedBytes { get; set; }

    public void Dispose() => _isClosed = true;
}
