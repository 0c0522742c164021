using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// The names of the keys in a group of slots. The key table is not ordered by slot, so finding them takes a scan of all keys, and one scan
/// serves the moves of the whole group. The tracker is attached first: a key that the scan misses was written since, and so is tracked.
/// The names are counted in <see cref="HeapShare.OldVersions"/> until the index is disposed.
/// </summary>
internal sealed class SlotKeyIndex(SlotSet slots, HeapTable heap) : IDisposable
{
    /// <summary>The number of keys that one call of <see cref="ScanNext"/> inspects, which takes a few milliseconds.</summary>
    private const int VisitsMax = 8192;

    /// <summary>The keys of each database whose lengths stand for all.</summary>
    private const int SampledKeys = 256;

    /// <summary>The memory of a name beside its bytes: the header of its array, and its entry in a collection that grows.</summary>
    private const int NameOverheadBytes = 64;

    private readonly HeapClaim _claim = new(heap, HeapShare.OldVersions);
    private readonly Dictionary<int, List<KeyName>> _bySlot = [];
    private KeyValueState? _state;
    private int _database;
    private long _cursor;

    public WriteTracker Tracker { get; } = new(slots);

    /// <summary>The slots whose keys no move has taken yet.</summary>
    public SlotSet Unclaimed { get; private set; } = slots;

    /// <summary>Estimates the number of keys whose names fill half of the share. The other half remains for old versions.</summary>
    public static long KeysMaxIn(HeapTable heap, KeyValueState state)
    {
        var bytes = 1.0;
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            if (state.TableOf(database) is not { Count: > 0 } table) continue;
            var sample = new List<Item>();
            table.Scan(cursor: 0, SampledKeys, timestamp: 0, sample);
            if (sample.Count > 0) bytes += table.Count * sample.Average(BytesOf);
        }

        return (long)(heap.LimitOf(HeapShare.OldVersions) / 2 * (state.Count / bytes));
    }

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
            _claim.Bytes += BytesOf(item);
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

    public void Dispose()
    {
        Tracker.Dispose();
        _claim.Bytes = 0;
    }

    /// <summary>Returns the memory of a key's name, and of the second one that the tracker keeps if the key is written.</summary>
    private static long BytesOf(Item item) => 2L * (NameOverheadBytes + item.Key.Length);
}
