using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.State;

/// <summary>
/// Records the changes of a transaction or script so that they can be rolled back. A rollback restores the original items, including their
/// versions. Used by the thread that applies the current entry.
/// </summary>
internal sealed class UndoLog
{
    private const int RetainedCapacity = 1024;

    /// <summary>The memory of one record and its dictionary entry.</summary>
    private const int RecordBytes = 96;

    private readonly List<UndoRecord> _records = [];

    /// <summary>
    /// Maps each item created inside an open scope to the index of its undo record. An item created in the innermost scope may be modified
    /// in place.
    /// </summary>
    private readonly Dictionary<Item, int> _created = new(ReferenceEqualityComparer.Instance);

    /// <summary>The number of open scopes. A script inside a transaction opens a nested one.</summary>
    private int _depth;

    /// <summary>The index of the first undo record of the innermost scope.</summary>
    private int _scopeStart;

    /// <summary>The outcomes of the applied commands, including the current one.</summary>
    public Outcomes Outcomes { get; } = new();

    public RemovalHistory Removals { get; } = new();

    /// <summary>Receives every written key while this server copies slots to another shard; otherwise null.</summary>
    public WriteTracker? Tracker { get; set; }

    /// <summary>True while a scope is open, so that changes may be rolled back.</summary>
    public bool IsRecording { get; private set; }

    /// <summary>
    /// The memory that the open scopes have added, the same on all replicas: new items, and the records for their rollback. A replaced
    /// string is retained for the rollback; a collection shares most of its memory with its successor, so only its growth counts.
    /// </summary>
    public long AllocatedBytes { get; private set; }

    /// <summary>Opens a scope.</summary>
    /// <returns>The value to pass to <see cref="End"/>.</returns>
    public UndoScope Begin()
    {
        var start = new UndoScope(_scopeStart, Outcomes.Savepoint);
        _scopeStart = _records.Count;
        _depth++;
        IsRecording = true;
        return start;
    }

    /// <summary>
    /// Returns true if a rollback may have to restore the item, which must then be replaced instead of modified in place.
    /// </summary>
    public bool MustPreserve(Item item) => IsRecording && !(_created.TryGetValue(item, out var recordIndex) && recordIndex >= _scopeStart);

    /// <summary>
    /// Records that an item replaced another. <paramref name="old"/> is null for an insertion, and <paramref name="item"/> is null for a
    /// removal.
    /// </summary>
    public void Record(ItemStore store, Item? old, Item? item)
    {
        var kind = old is null ? WriteKind.Creation : item is null ? WriteKind.Removal : WriteKind.Change;
        if (store.Number != Databases.ScriptDatabase) RecordWrite(store, item ?? old!, kind);
        if (item is null) Removals.RecordRemoval(store.Number, old!);
        if (!IsRecording) return;
        var isPreserved = old is not null && MustPreserve(old);
        AllocatedBytes += (item?.MemoryBytes ?? 0) - (old is CollectionItem || !isPreserved ? old?.MemoryBytes ?? 0 : 0);
        if (old is not null && item is not null && !isPreserved)
        {
            // Reuse the record, so that thousands of writes to one collection need only one.
            _created.Remove(old, out var recordIndex);
            (_created[item], _records[recordIndex]) = (recordIndex, _records[recordIndex] with { Item = item });
            return;
        }

        if (item is not null) _created[item] = _records.Count;
        _records.Add(new UndoRecord(store, old, item, null));
        AllocatedBytes += RecordBytes;
    }

    /// <summary>Records that the key of an item changes, in a way that needs no undo record.</summary>
    public void RecordWrite(ItemStore store, Item item, WriteKind kind = WriteKind.Change)
    {
        Outcomes.RecordChange();
        if (Tracker is not null && store.Number != Databases.ScriptDatabase && !Tracker.Add(store.Number, item, kind)) Tracker = null;
    }

    /// <summary>Records that the contents of a store were replaced.</summary>
    public void Record(ItemStore store, StoreContents previous)
    {
        Outcomes.RecordChange();
        Removals.RecordReplacement(store.Number);

        // The tracker cannot tell which keys have come and gone. Its move would fail anyway, and the next one scans again.
        if (store.Number != Databases.ScriptDatabase) Tracker = null;
        if (!IsRecording) return;
        _records.Add(new UndoRecord(store, null, null, previous));
        AllocatedBytes += TableContents.EmptyBytes;
    }

    /// <summary>Closes the innermost scope.</summary>
    /// <param name="start">The result of the matching <see cref="Begin"/>.</param>
    /// <param name="rollsBack">True to undo all changes of the scope.</param>
    public void End(in UndoScope start, bool rollsBack)
    {
        IsRecording = false;
        for (var i = _records.Count - 1; rollsBack && i >= _scopeStart; i--) _records[i].RollBack();
        if (rollsBack)
        {
            _records.RemoveRange(_scopeStart, _records.Count - _scopeStart);
            Outcomes.RollBack(start.Outcomes);
        }

        _scopeStart = start.Outer;
        IsRecording = --_depth > 0;
        if (IsRecording) return;
        AllocatedBytes = 0;
        _records.Clear();
        _created.Clear();
        if (_records.Capacity <= RetainedCapacity) return;
        _records.Capacity = RetainedCapacity;
        _created.TrimExcess();
    }

    /// <summary>The state at the start of a scope: the start of the enclosing scope, and the position in the command outcomes.</summary>
    public readonly record struct UndoScope(int Outer, Outcomes.OutcomeSavepoint Outcomes);

    private readonly record struct UndoRecord(ItemStore Store, Item? Old, Item? Item, StoreContents? Previous)
    {
        public void RollBack()
        {
            (Old as CollectionItem)?.Ownership.ReleaseAsPinned();
            if (Previous is not null) Store.Exchange(Previous);
            else if (Old is not null) Store.Put(Item, Old);
            else Store.Remove(Item!);
        }
    }
}
