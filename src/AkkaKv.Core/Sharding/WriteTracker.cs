using AkkaKv.Core.State;

namespace AkkaKv.Core.Sharding;

/// <summary>Identifies a key of a shard.</summary>
internal readonly record struct KeyName(int Database, byte[] Key);

/// <summary>
/// Collects the keys of some slots that are written or removed. It belongs to one server and is not replicated. Used by the thread that
/// applies entries, except for <see cref="Dispose"/>.
/// </summary>
internal sealed class WriteTracker(SlotSet slots) : IDisposable
{
    private readonly Dictionary<int, SlotWrites> _bySlot = [];
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    /// <summary>Records a write. Returns false if the tracker is closed and needs no further calls.</summary>
    public bool Add(int database, Item item)
    {
        if (_isClosed) return false;
        var slot = HashSlot.Of(item.Key);
        if (!slots.Contains(slot)) return true;
        if (!_bySlot.TryGetValue(slot, out var writes)) _bySlot[slot] = writes = new SlotWrites([], []);
        if (!writes.Seen.TryGetValue((database, item.Hash), out var seen) || !item.Key.SequenceEqual(seen))
            writes.Keys.Add(new KeyName(database, writes.Seen[(database, item.Hash)] = item.Key.ToArray()));
        return true;
    }

    /// <summary>Returns the keys of some slots that were written since the previous call for those slots.</summary>
    public List<KeyName> Take(SlotSet taken) => [.. taken.SelectMany(slot => _bySlot.Remove(slot, out var writes) ? writes.Keys : [])];

    public void Dispose() => _isClosed = true;

    /// <param name="Seen">The last recorded key for each hash. Two keys with one hash may be recorded repeatedly, without harm.</param>
    internal sealed record SlotWrites(List<KeyName> Keys, Dictionary<(int Database, ulong Hash), byte[]> Seen);
}
