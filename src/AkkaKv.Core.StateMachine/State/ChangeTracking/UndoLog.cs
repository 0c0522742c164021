namespace AkkaKv.Core.State;

/// <summary>Says how much of a new item is the memory of an earlier one. The default is none of it.</summary>
/// <param name="Origin">The item whose value or trees the new one takes over.</param>
/// <param name="CopiedBytes">An estimate of the pages that the write has copied, on which all replicas agree.</param>
internal readonly record struct Lineage(Item? Origin, long CopiedBytes);

/// <summary>
/// Records the changes of a transaction or script so that they can be rolled back. A rollback restores the original items, including their
/// versions and their places on disk. Every replaced item passes through here, and its block is retired once no rollback can restore it.
/// Used by the thread that applies the current entry.
/// </summary>
internal sealed class UndoLog(BlockReclaimer reclaimer)
{
    /// <summary>The memory of a <see cref="Change"/>, and of the free block that its old item leaves.</summary>
    public const int ChangeBytes = 20;

    /// <summary>The memory of an entry of <see cref="_created"/>, with the spare capacity of the dictionary.</summary>
    private const int CreatedBytes = 96;

    /// <summary>The memory of a <see cref="Run"/> in a list that doubles.</summary>
    private const int RunBytes = 64;

    /// <summary>What a change counts as below level 7.</summary>
    private const int LegacyChangeBytes = 96;

    private const int RetainedCapacity = 1024;

    private readonly ChunkedList<Change> _changes = new();
    private readonly List<Run> _runs = [];

    /// <summary>The items created inside an open scope. One that was created in the innermost scope may be modified in place.</summary>
    private readonly Dictionary<ItemLocation, Created> _created = [];

    private readonly RecordItem _view = new();

    /// <summary>The item that the last change has removed, which RENAME and MOVE store again.</summary>
    private (ItemLocation Location, long SharedBytes) _removed;

    /// <summary>The number of open scopes. A script inside a transaction opens a nested one.</summary>
    private int _depth;

    /// <summary>The index of the first change of the innermost scope.</summary>
    private int _scopeStart;
    private bool _chargesAll;

    /// <summary>True while a scope is open, so that changes may be rolled back.</summary>
    public bool IsRecording { get; private set; }

    public bool IsRollingBack => _depth > 0 && !IsRecording;

    /// <summary>
    /// The memory that the open scopes have added, the same on all replicas. Everything that they have replaced is kept for the rollback,
    /// so each new item counts, except for what it shares with a kept one. Below level 7 a replaced collection counts as freed.
    /// </summary>
    public long AllocatedBytes { get; private set; }

    /// <summary>The part of <see cref="AllocatedBytes"/> that <see cref="Reserve"/> has counted.</summary>
    public long ReservedBytes { get; private set; }

    /// <summary>Opens a scope.</summary>
    public Savepoint Begin(Features features)
    {
        var savepoint = new Savepoint(_scopeStart, _runs.Count);
        _scopeStart = _changes.Count;
        _chargesAll = features.ChargesTemporaryMemory;
        IsRecording = true;
        _depth++;
        return savepoint;
    }

    /// <summary>
    /// Returns true if a rollback may have to restore the item, which must then be replaced instead of modified in place.
    /// </summary>
    public bool MustPreserve(Item item) =>
        IsRecording && !(_created.TryGetValue(item.Location, out var created) && created.Change >= _scopeStart);

    /// <summary>Counts other memory that stays until the open scopes end, such as the messages that a script publishes.</summary>
    public void Reserve(long bytes)
    {
        if (IsRecording) (AllocatedBytes, ReservedBytes) = (AllocatedBytes + bytes, ReservedBytes + bytes);
    }

    /// <summary>
    /// Records that an item replaced another. <paramref name="old"/> is null for an insertion, and <paramref name="item"/> is null for a
    /// removal.
    /// </summary>
    /// <param name="place">The place that the old item had.</param>
    public void Record(Keyspace keyspace, Item? old, Place place, Item? item, in Lineage lineage = default)
    {
        var (heap, isInPlace) = (keyspace.Table.Heap, old?.IsSameAs(item) == true);
        if (!IsRecording)
        {
            if (old is not null && !isInPlace) reclaimer.Retire(heap, old);
            return;
        }

        var (isPreserved, address) = (old is not null && MustPreserve(old), item?.Location.Address ?? default);
        var sharedBytes = _chargesAll ? Charge(old, item, lineage) : ChargeAsLegacy(old, item, isPreserved);
        if (old is not null && !isPreserved && (item is not null || _chargesAll))
        {
            // Reuse the change, so that thousands of writes to one key need only one.
            _created.Remove(old.Location, out var created);
            _changes[created.Change] = _changes[created.Change] with { New = address };
            if (item is not null) _created[item.Location] = created with { SharedBytes = sharedBytes };
            if (!isInPlace) reclaimer.Retire(heap, old);
            return;
        }

        if (_runs is not [.., var last] || last.Keyspace != keyspace || last.Heap != heap) AddRun(keyspace, heap, undo: null);
        if (item is not null) _created[item.Location] = new Created(_changes.Count, sharedBytes);
        _changes.Add(new Change(old?.Location.Address ?? default, place, address));
        AllocatedBytes += !_chargesAll ? LegacyChangeBytes : item is null ? ChangeBytes : ChangeBytes + CreatedBytes;
    }

    /// <summary>Records that the contents of a keyspace were replaced.</summary>
    public void Record(Keyspace keyspace, KeyTable previous)
    {
        if (!IsRecording) return;
        Record(() => keyspace.Exchange(previous));
        AllocatedBytes += KeyTable.EmptyBytes;
    }

    /// <summary>Records a change of something other than an item, inside a scope. The caller reserves what the action holds.</summary>
    public void Record(Action rollBack) => AddRun(keyspace: null, heap: null, rollBack);

    /// <summary>Closes the innermost scope. After the outermost one, the items that its commands have found are no longer valid.</summary>
    /// <param name="start">The result of the matching <see cref="Begin"/>.</param>
    /// <param name="rollsBack">True to undo all changes of the scope.</param>
    public void End(in Savepoint start, bool rollsBack)
    {
        Invariant.Holds(_depth > 0);
        IsRecording = false;
        if (rollsBack) RollBack(start.Runs);
        (_scopeStart, _removed) = (start.OuterScopeStart, default);
        IsRecording = --_depth > 0;
        if (IsRecording) return;
        AllocatedBytes = ReservedBytes = 0;
        RetireOldItems();
        _changes.Truncate(0);
        _runs.Clear();
        _created.Clear();
        if (_runs.Capacity > RetainedCapacity) _runs.Capacity = RetainedCapacity;
        if (_created.Capacity > 2 * RetainedCapacity) _created.TrimExcess();
    }

    /// <summary>Returns the memory that an item occupies now. The size of the data also counts what it has reserved.</summary>
    public static long BytesOf(Item item) => item.Memory.Bytes - ((item as CollectionItem)?.Index?.ReservedBytes ?? 0);

    /// <returns>The bytes that the new item shares with items that are kept for the rollback.</returns>
    private long Charge(Item? old, Item? item, in Lineage lineage)
    {
        var (bytes, sharedBytes) = (item is null ? 0 : BytesOf(item), 0L);
        if (lineage.Origin is { Header: not { Fits: true } } origin && item is { Header: not { Fits: true } })
        {
            var inherited = origin.Location == _removed.Location ? _removed.SharedBytes : SharedBytesOf(origin);
            sharedBytes = Math.Max(0, inherited - lineage.CopiedBytes - Math.Max(0, BytesOf(origin) - bytes));
        }

        var oldSharedBytes = old is null ? 0 : SharedBytesOf(old);
        AllocatedBytes += bytes - sharedBytes - (old is null ? 0 : BytesOf(old) - oldSharedBytes);
        _removed = item is null ? (old!.Location, oldSharedBytes) : default;
        return sharedBytes;
    }

    private long SharedBytesOf(Item item) =>
        _created.TryGetValue(item.Location, out var created) && created.Change >= _scopeStart ? created.SharedBytes : BytesOf(item);

    /// <summary>Commands work on copies of records, so the estimate for objects applies at every level.</summary>
    private long ChargeAsLegacy(Item? old, Item? item, bool isPreserved)
    {
        AllocatedBytes += item?.Memory.ObjectBytes ?? 0;
        if (old is not null && (old.Type != ItemType.String || !isPreserved)) AllocatedBytes -= old.Memory.ObjectBytes;
        return 0;
    }

    private void AddRun(Keyspace? keyspace, SlabHeap? heap, Action? undo)
    {
        _runs.Add(new Run(_changes.Count, keyspace, heap, undo));
        if (_chargesAll) AllocatedBytes += RunBytes;
    }

    /// <param name="outerRuns">The number of runs when the scope began. The scope may have continued the last of them.</param>
    private void RollBack(int outerRuns)
    {
        while (_changes.Count > _scopeStart || _runs.Count > outerRuns)
        {
            var run = _runs[^1];
            for (var i = _changes.Count - 1; i >= Math.Max(run.Start, _scopeStart); i--) RollBack(run.Keyspace!, _changes[i]);
            _changes.Truncate(Math.Max(run.Start, _scopeStart));
            run.Undo?.Invoke();
            if (_runs.Count > outerRuns) _runs.RemoveAt(_runs.Count - 1);
        }
    }

    private static void RollBack(Keyspace keyspace, in Change change)
    {
        var (old, item) = (ItemAt(keyspace.Table, change.Old), ItemAt(keyspace.Table, change.New));
        (old as CollectionItem)?.Ownership.ReleaseAsPinned();
        if (old is null)
        {
            if (item is not null) keyspace.Remove(item);
            return;
        }

        keyspace.Link(item, old);
        keyspace.Table.Files.Return(old, change.OldPlace, hasNewExpiry: false);
    }

    private static Item? ItemAt(KeyTable table, BlockAddress address)
    {
        var item = address == default ? null : table.Heap.Read(address, hash: 0);
        return item is null || address.IsObject ? item : table.Heap.Read(address, table.Hash(item.Key), item as RecordItem);
    }

    /// <summary>Frees the blocks in batches, because the reclaimer's list of them would be larger than this log.</summary>
    private void RetireOldItems()
    {
        for (int i = 0, run = 0; i < _changes.Count; i++)
        {
            while (run + 1 < _runs.Count && _runs[run + 1].Start <= i) run++;
            var (heap, old) = (_runs[run].Heap!, _changes[i].Old);
            if (old != default) reclaimer.Retire(heap, heap.Read(old, hash: 0, _view)!);
            if ((i + 1) % RetainedCapacity == 0) reclaimer.Reclaim();
        }

        _view.Clear();
    }

    internal readonly record struct Savepoint(int OuterScopeStart, int Runs);

    /// <summary>The items of one key before and after a scope has changed it; the default if the key is absent.</summary>
    private readonly record struct Change(BlockAddress Old, Place OldPlace, BlockAddress New);

    /// <summary>Either the changes to one table from an index on, or an action that undoes another change.</summary>
    private readonly record struct Run(int Start, Keyspace? Keyspace, SlabHeap? Heap, Action? Undo);

    /// <param name="Change">The index of the item's change.</param>
    /// <param name="SharedBytes">The part of the item that <see cref="AllocatedBytes"/> does not count.</param>
    private readonly record struct Created(int Change, long SharedBytes);
}
