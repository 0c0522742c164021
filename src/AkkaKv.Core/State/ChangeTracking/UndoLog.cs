namespace AkkaKv.Core.State;

/// <summary>
/// Records the changes of a transaction or script so that they can be rolled back. A rollback restores the original items, including their
/// versions. Every replaced item passes through here, and its block is retired once no rollback can restore it. Used by the thread that
/// applies the current entry.
/// </summary>
internal sealed class UndoLog(BlockReclaimer reclaimer)
{
    private const int RetainedCapacity = 1024;

    /// <summary>The memory of one record and its dictionary entry.</summary>
    private const int RecordBytes = 96;

    private readonly List<UndoRecord> _records = [];

    /// <summary>
    /// Maps each item created inside an open scope to the index of its undo record. An item created in the innermost scope may be modified
    /// in place.
    /// </summary>
    private readonly Dictionary<ItemLocation, int> _created = [];

    /// <summary>The number of open scopes. A script inside a transaction opens a nested one.</summary>
    private int _depth;

    /// <summary>The index of the first undo record of the innermost scope.</summary>
    private int _scopeStart;

    /// <summary>True while a scope is open, so that changes may be rolled back.</summary>
    public bool IsRecording { get; private set; }

    /// <summary>True while the changes of a scope are being undone.</summary>
    public bool IsRollingBack => _depth > 0 && !IsRecording;

    /// <summary>
    /// The memory that the open scopes have added, the same on all replicas: new items, and the records for their rollback. A replaced
    /// string is retained for the rollback; a collection shares most of its memory with its successor, so only its growth counts.
    /// </summary>
    public long AllocatedBytes { get; private set; }

    /// <summary>Opens a scope.</summary>
    /// <returns>The value to pass to <see cref="End"/>.</returns>
    public int Begin()
    {
        var outer = _scopeStart;
        _scopeStart = _records.Count;
        _depth++;
        IsRecording = true;
        return outer;
    }

    /// <summary>
    /// Returns true if a rollback may have to restore the item, which must then be replaced instead of modified in place.
    /// </summary>
    public bool MustPreserve(Item item) =>
        IsRecording && !(_created.TryGetValue(item.Location, out var recordIndex) && recordIndex >= _scopeStart);

    /// <summary>
    /// Records that an item replaced another. <paramref name="old"/> is null for an insertion, and <paramref name="item"/> is null for a
    /// removal.
    /// </summary>
    public void Record(Keyspace keyspace, Item? old, Item? item)
    {
        var (heap, isInPlace) = (keyspace.Table.Heap, old?.IsSameAs(item) == true);
        if (!IsRecording)
        {
            if (old is not null && !isInPlace) reclaimer.Retire(heap, old);
            return;
        }

        // Commands work on copies of records, so the estimate for objects applies at every level.
        var isPreserved = old is not null && MustPreserve(old);
        AllocatedBytes += item?.Memory.ObjectBytes ?? 0;
        if (old is not null && (old.Type != ItemType.String || !isPreserved)) AllocatedBytes -= old.Memory.ObjectBytes;
        (old, item) = (WithoutCopy(heap, old), WithoutCopy(heap, item));
        if (old is not null && item is not null && !isPreserved)
        {
            // Reuse the record, so that thousands of writes to one collection need only one.
            _created.Remove(old.Location, out var recordIndex);
            (_created[item.Location], _records[recordIndex]) = (recordIndex, _records[recordIndex] with { Item = item });
            if (!isInPlace) reclaimer.Retire(heap, old);
            return;
        }

        if (item is not null) _created[item.Location] = _records.Count;
        _records.Add(new UndoRecord(keyspace, heap, old, item, null));
        if (old is not null && !reclaimer.Rules.KeepsBlocksForRollback) reclaimer.Retire(heap, old);
        AllocatedBytes += RecordBytes;
    }

    /// <summary>Records that the contents of a keyspace were replaced.</summary>
    public void Record(Keyspace keyspace, KeyTable previous)
    {
        if (!IsRecording) return;
        Record(() => keyspace.Exchange(previous));
        AllocatedBytes += KeyTable.EmptyBytes;
    }

    /// <summary>Records a change of something other than an item, inside a scope. It does not count as allocated memory.</summary>
    public void Record(Action rollBack) => _records.Add(new UndoRecord(null, null, null, null, rollBack));

    /// <summary>Closes the innermost scope.</summary>
    /// <param name="outer">The result of the matching <see cref="Begin"/>.</param>
    /// <param name="rollsBack">True to undo all changes of the scope.</param>
    public void End(int outer, bool rollsBack)
    {
        IsRecording = false;
        for (var i = _records.Count - 1; rollsBack && i >= _scopeStart; i--) _records[i].RollBack();
        if (rollsBack) _records.RemoveRange(_scopeStart, _records.Count - _scopeStart);
        _scopeStart = outer;
        IsRecording = --_depth > 0;
        if (IsRecording) return;
        AllocatedBytes = 0;
        foreach (var record in _records)
        {
            if (record.Old is { } old && reclaimer.Rules.KeepsBlocksForRollback) reclaimer.Retire(record.Heap!, old);
        }

        _records.Clear();
        _created.Clear();
        if (_records.Capacity <= RetainedCapacity) return;
        _records.Capacity = RetainedCapacity;
        _created.TrimExcess();
    }

    /// <summary>Replaces the copy of a record with its view, so that the log does not keep the value in memory twice.</summary>
    private static Item? WithoutCopy(SlabHeap heap, Item? item) =>
        item is null or RecordItem ? item : heap.Read(item.Location.Address, item.Hash);

    /// <summary>Either a change of one key, or an action that undoes another change.</summary>
    private readonly record struct UndoRecord(Keyspace? Keyspace, SlabHeap? Heap, Item? Old, Item? Item, Action? Undo)
    {
        public void RollBack()
        {
            (Old as CollectionItem)?.Ownership.ReleaseAsPinned();
            if (Keyspace is null) Undo!();
            else if (Old is not null) Keyspace.Link(Item, Old);
            else Keyspace.Remove(Item!);
        }
    }
}
