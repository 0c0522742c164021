namespace AkkaKv.Core.State;

/// <summary>
/// What a transaction has changed so far, so that all of it can be taken back: every item comes back as it was, its version included.
/// Belongs to the writer.
/// </summary>
internal sealed class UndoLog
{
    private const int RetainedCapacity = 1024;

    private readonly List<UndoRecord> _records = [];

    /// <summary>Items that were made meanwhile, and how many changes there had been: they may be changed in place.</summary>
    private readonly Dictionary<Item, int> _created = new(ReferenceEqualityComparer.Instance);

    /// <summary>Transactions that are under way, and scripts, which may be in one.</summary>
    private int _depth;

    /// <summary>Changes before the innermost of them.</summary>
    private int _scopeStart;

    /// <summary>What became of commands, of this one too.</summary>
    public Outcomes Outcomes { get; } = new();

    public RemovalHistory Removals { get; } = new();

    /// <summary>True while something may be taken back.</summary>
    public bool IsRecording { get; private set; }

    /// <returns>What <see cref="End"/> wants to know.</returns>
    public UndoScope Begin()
    {
        var start = new UndoScope(_scopeStart, Outcomes.Savepoint);
        _scopeStart = _records.Count;
        _depth++;
        IsRecording = true;
        return start;
    }

    /// <summary>True if an item may have to come back: it must be replaced and not changed.</summary>
    public bool MustPreserve(Item item) => IsRecording && !(_created.TryGetValue(item, out var recordIndex) && recordIndex >= _scopeStart);

    /// <summary>An item took the place of another one; either may be missing.</summary>
    public void Record(ItemStore store, Item? old, Item? item)
    {
        if (store.Number != Databases.ScriptDatabase) Outcomes.RecordChange();
        if (item is null) Removals.RecordRemoval(store.Number, old!);
        if (!IsRecording) return;
        if (old is not null && item is not null && !MustPreserve(old))
        {
            // Thousands of writes to one collection are one change.
            _created.Remove(old, out var recordIndex);
            (_created[item], _records[recordIndex]) = (recordIndex, _records[recordIndex] with { Item = item });
            return;
        }

        if (item is not null) _created[item] = _records.Count;
        _records.Add(new UndoRecord(store, old, item, null));
    }

    /// <summary>A store got other contents.</summary>
    public void Record(ItemStore store, StoreContents previous)
    {
        Outcomes.RecordChange();
        Removals.RecordReplacement(store.Number);
        if (IsRecording) _records.Add(new UndoRecord(store, null, null, previous));
    }

    /// <param name="start">What <see cref="Begin"/> returned.</param>
    /// <param name="rollsBack">Nothing of it happened.</param>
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
        _records.Clear();
        _created.Clear();
        if (_records.Capacity <= RetainedCapacity) return;
        _records.Capacity = RetainedCapacity;
        _created.TrimExcess();
    }

    /// <summary>What was before something that may be taken back.</summary>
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
