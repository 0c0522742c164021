using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// The names of the keys in a group of slots. The key table is not ordered by slot, so finding them takes a scan of all keys, and one scan
/// serves the moves of the whole group. The tracker is attached first: a key that the scan misses was written since, and so is tracked.
/// </summary>
internal sealed class SlotKeyIndex(SlotSet slots) : IDisposable
{
    /// <summary>The number of keys that one call of <see cref="ScanNext"/> inspects, which takes a few milliseconds.</summary>
    private const int VisitsMax = 8192;

    private readonly Dictionary<int, List<KeyName>> _bySlot = [];
    private KeyValueState? _state;
    private int _database;
    private long _cursor;

    public WriteTracker Tracker { get; } = new(slots);

    /// <summary>The slots whose keys no move has taken yet.</summary>
    public SlotSet Unclaimed { get; private set; } = slots;

    /// <summary>Begins to track writes, unless that has been done. Runs on the replica's thread.</summary>
    public void Attach(KeyValueState state)
    {
        if (_state is null && !Tracker.IsClosed)
        {
            Tracker.Attach(state.Observers);
            _state = state;
        }

    }

    /// <summary>Continues the scan, after <see cref="Attach"/>. Returns false once it is complete.</summary>
    public bool ScanNext()
    {
        while (_cursor == 0 && _database < Limits.DatabasesMax && !(_state!.TableOf(_database)?.CountIn(Unclaimed) > 0)) _database++;
        if (_database == Limits.DatabasesMax) return false;

        var items = new List<Item>(VisitsMax);
        _cursor = _state!.TableOf(_database)!.Scan(_cursor, VisitsMax, timestamp: 0, items);
        foreach (var item in items)
        {
            var slot = HashSlot.Of(item.Key);
            if (!Unclaimed.Contains(slot)) continue;
            if (!_bySlot.TryGetValue(slot, out var keys)) _bySlot[slot] = keys = [];
            keys.Add(KeyName.Of(_database, item));
        }

        if (_cursor == 0) _database++;
        return true;
    }

    /// <summary>Removes the keys that the scan has found in some slots, and returns them.</summary>
    public IEnumerable<KeyName> Claim(SlotSet claimed)
    {
        Unclaimed = Unclaimed.Except(claimed);
        return [.. claimed.SelectMany(slot => _bySlot.Remove(slot, out var keys) ? keys : [])];
    }

    public void Dispose() => Tracker.Dispose();
}
