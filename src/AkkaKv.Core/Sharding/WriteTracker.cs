namespace AkkaKv.Core.Sharding;

/// <summary>
/// Collects the keys of some slots that are written or removed. It belongs to one server and is not replicated. Used by the thread that
/// applies entries, except for <see cref="Dispose"/>.
/// </summary>
internal sealed class WriteTracker(SlotSet slots) : IDisposable
{
    private readonly HashSet<byte[]>?[] _seen = new HashSet<byte[]>?[Limits.DatabasesMax];
    private List<(int Database, byte[] Key)> _keys = [];
    private volatile bool _isClosed;

    /// <summary>Records a write. Returns false if the tracker is closed and needs no further calls.</summary>
    public bool Add(int database, ReadOnlySpan<byte> key)
    {
        if (_isClosed) return false;
        if (database >= _seen.Length || !slots.Contains(HashSlot.Of(key))) return true;
        var seen = _seen[database] ??= new HashSet<byte[]>(ByteArrayComparer.Instance);
        if (seen.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(key)) return true;
        _keys.Add((database, key.ToArray()));
        seen.Add(_keys[^1].Key);
        return true;
    }

    /// <summary>Returns the keys that were written since the previous call, each once.</summary>
    public List<(int Database, byte[] Key)> Take()
    {
        var keys = _keys;
        _keys = [];
        Array.Clear(_seen);
        return keys;
    }

    public void Dispose() => _isClosed = true;
}
