using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// The long strings and large collections that one reader refers to, and the memory that they do not share with the current versions of
/// their keys. Comparing two trees takes time for each page that differs, so it is repeated only after a proportional amount of writes.
/// Thread-safe.
/// </summary>
internal sealed class HeldItems
{
    /// <summary>The least growth of <see cref="KeyValueState.WrittenBytes"/> between two passes.</summary>
    private const long WorkBetweenPassesMin = 256 * 1024;

    /// <summary>A pass takes several times less per byte than the writer does.</summary>
    private const int CostPerWork = 8;

    /// <summary>The bytes of old pages that end a pass, and above which an item is no longer compared: some milliseconds.</summary>
    private const long PassCostMax = 16 * 1024 * 1024;

    /// <summary>The cost of looking at an item, in bytes of old pages.</summary>
    private const int LookupCost = 512;

    /// <summary>An index has at most about twice the size of the elements.</summary>
    private const double IndexFactorMax = 3;

    private readonly Lock _gate = new();
    private readonly List<Held> _all = [];
    private long _bytes;
    private long _dueAtWork;
    private int _next;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Returns true for an item that a reader refers to, instead of having a copy.</summary>
    public static bool IsShared(Item item) => item is not RecordItem && item.Header is not { Fits: true };

    /// <param name="bytes">The memory that counts until the item is compared.</param>
    public Held Add(int database, Item item, long bytes = 0)
    {
        lock (_gate)
        {
            var held = new Held(database, item) { Position = _all.Count, Bytes = bytes };
            _all.Add(held);
            _bytes += bytes;
            return held;
        }
    }

    /// <summary>Stops counting an item, unless that has happened already.</summary>
    public void Remove(Held held)
    {
        lock (_gate)
        {
            if (held.Position >= _all.Count || _all[held.Position] != held) return;
            (_all[held.Position] = _all[^1]).Position = held.Position;
            _all.RemoveAt(_all.Count - 1);
            _bytes -= held.Bytes;
        }
    }

    public void Clear()
    {
        lock (_gate)
        {
            _all.Clear();
            _bytes = 0;
        }
    }

    /// <summary>Compares the next items with their current versions, if enough has been written. For the replica's thread.</summary>
    /// <param name="table">The table of all items; null for those of their databases.</param>
    public void Measure(KeyValueState state, KeyTable? table = null)
    {
        var (work, cost) = (state.WrittenBytes, 0L);
        if (work < _dueAtWork) return;
        lock (_gate)
        {
            for (var left = _all.Count; left > 0 && cost < PassCostMax; left--, cost += LookupCost)
            {
                var held = _all[_next = (_next + 1) % _all.Count];
                var current = (table ?? state.TableOf(held.Database))?.FindStored(held.Item.Key, held.Item.Hash);
                if (current is null or ColdItem || current.Version != held.ComparedVersion)
                {
                    var isCompared = held.Bytes < PassCostMax || current is null or ColdItem;
                    var bytes = isCompared ? UnsharedBytes(held.Item, current) : Estimate(held, current!, work);
                    (_bytes, cost) = (_bytes + bytes - held.Bytes, cost + (isCompared && current is CollectionItem ? bytes : 0));
                    (held.Bytes, held.ComparedVersion) = (bytes, current?.Version ?? LogIndex.Zero);
                }

                held.ComparedAtWork = work;
            }
        }

        _dueAtWork = work + Math.Max(WorkBetweenPassesMin, cost / CostPerWork);
    }

    /// <summary>Returns an upper bound, which assumes that all work since the last pass has gone into this item.</summary>
    private static long Estimate(Held held, Item current, long work) => Math.Clamp(
        Math.Max(held.Bytes + work - held.ComparedAtWork, held.Item.MemoryBytes - current.MemoryBytes), 0, held.Item.MemoryBytes);

    private static long UnsharedBytes(Item old, Item? current)
    {
        if (old is StringItem text && text.ValueArray == (current as StringItem)?.ValueArray) return 0;
        if (old is not CollectionItem before || current is not CollectionItem after) return old.MemoryBytes;

        // The pages of an index, such as the order of a sorted set, are assumed to change in proportion to those of the elements.
        var factor = Math.Min((double)old.MemoryBytes / Tree.HeapBytesOf(before.Elements.Bytes), IndexFactorMax);
        var changed = (long)(factor * TreeDiff.UnsharedBytes(before.Elements, after.Elements));
        return Math.Min(old.MemoryBytes, Math.Max(changed, old.MemoryBytes - current.MemoryBytes));
    }

    /// <summary>One item, and the result of its last comparison.</summary>
    internal sealed class Held(int database, Item item)
    {
        public int Database => database;

        public Item Item => item;

        public int Position { get; set; }

        public long Bytes { get; set; }

        public LogIndex ComparedVersion { get; set; }

        public long ComparedAtWork { get; set; }
    }
}
