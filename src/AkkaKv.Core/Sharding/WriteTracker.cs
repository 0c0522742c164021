using AkkaKv.Core.State;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Collects the keys of some slots that are written or removed. It belongs to one server and is not replicated. Used by the thread that
/// applies entries, except for <see cref="Dispose"/>.
/// </summary>
internal sealed class WriteTracker(SlotSet slots) : IDisposable
{
    /// <summary>The last recorded key for each hash. Two keys with one hash may be recorded repeatedly, which does no harm.</summary>
    private readonly Dictionary<(int Database, ulong Hash), byte[]> _seen = [];
    private List<(int Database, byte[] Key)> _keys = [];
    private volatile bool _isClosed;

    /// <summary>Records a write. Returns false if the tracker is closed and needs no further calls.</summary>
    public bool Add(int database, Item item)
    {
        if (_isClosed) return false;
        if (!slots.Contains(HashSlot.Of(item.Key))) return true;
        if (_seen.TryGetValue((database, item.Hash), out var seen) && item.Key.SequenceEqual(seen)) return true;
        _keys.Add((database, _seen[(database, item.Hash)] = item.Key.ToArray()));
        return true;
    }

    /// <summary>Returns the keys that were written since the previous call.</summary>
    public List<(int Database, byte[] Key)> Take()
    {
        var keys = _keys;
        _keys = [];
        _seen.Clear();
        return keys;
    }

    public void Dispose() => _isClosed = true;
}
