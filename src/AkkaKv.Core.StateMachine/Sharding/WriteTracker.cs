using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>What a write does to the existence of its key.</summary>
internal enum WriteKind
{
    Creation,
    Change,
    Removal,
}

/// <summary>
/// Collects the keys of some slots that are written or removed. A key that is created and removed again is forgotten, so the tracker holds
/// at most the keys that exist, and those that existed when it was attached or when they were last copied. It belongs to one server and is
/// not replicated. Used by the thread that applies entries, except for <see cref="Dispose"/>.
/// </summary>
internal sealed class WriteTracker(SlotSet slots) : IWriteObserver, IDisposable
{
    /// <summary>
    /// The written keys of each slot, with their first write. The order of such a dictionary depends only on its insertions and removals.
    /// </summary>
    private readonly Dictionary<int, Dictionary<KeyName, WriteKind>> _bySlot = [];
    private WriteObservers? _observers;
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    /// <summary>The number of keys that the tracker holds.</summary>
    public int Count => _bySlot.Values.Sum(static writes => writes.Count);

    /// <summary>Begins to observe a state, in place of any other tracker.</summary>
    public void Attach(WriteObservers observers)
    {
        if (observers.Find<WriteTracker>() is { } other) observers.Remove(other);
        observers.Add(this);
        _observers = observers;
    }

    public void OnWrite(int database, Item? old, Item? item)
    {
        if (database == Databases.SystemDatabase) return;
        if (_isClosed) _observers!.Remove(this);
        else Add(database, item ?? old!, old is null ? WriteKind.Creation : item is null ? WriteKind.Removal : WriteKind.Change);
    }

    /// <summary>The tracker cannot tell which keys have come and gone. Its move would fail anyway, and the next one scans again.</summary>
    public void OnReplace(int database)
    {
        if (database != Databases.SystemDatabase) _observers!.Remove(this);
    }

    /// <summary>
    /// Forgets the writes of a key whose current state is being copied. Otherwise the removal of a new key would cancel its creation,
    /// although the copy has it.
    /// </summary>
    public void OnCopied(KeyName name) => _bySlot.GetValueOrDefault(HashSlot.Of(name.Key))?.Remove(name);

    /// <summary>Removes the written keys of some slots, and returns them. The time does not depend on their number.</summary>
    public IEnumerable<KeyName> Take(SlotSet taken)
    {
        var all = new List<Dictionary<KeyName, WriteKind>>();
        foreach (var slot in taken)
            if (_bySlot.Remove(slot, out var writes)) all.Add(writes);
        return all.SelectMany(static writes => writes.Keys);
    }

    public void Dispose() => _isClosed = true;

    private void Add(int database, Item item, WriteKind kind)
    {
        var slot = HashSlot.Of(item.Key);
        if (!slots.Contains(slot)) return;
        if (!_bySlot.TryGetValue(slot, out var writes)) _bySlot[slot] = writes = new(KeyName.Comparer);
        var byItem = writes.GetAlternateLookup<(int, Item)>();
        if (!byItem.TryGetValue((database, item), out var first)) byItem[(database, item)] = kind;
        else if (first == WriteKind.Creation && kind == WriteKind.Removal) byItem.Remove((database, item));
    }
}
