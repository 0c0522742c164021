using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State;

/// <summary>
/// Bounds the memory and the work that an entry needs for cold values (rule R38). A cheap command can load a large value, which stays in
/// memory once it has changed. Every value that could be cold counts, whether it is or not, so these formulas are part of the replicated
/// state machine.
/// </summary>
internal sealed class LoadBudget
{
    /// <summary>The size of the <see cref="RecentValues"/> while the data fits into memory, and nothing is charged.</summary>
    private const long RecentBytesMax = 32 * 1024 * 1024;

    private readonly RecentValues _recent = new();

    /// <summary>The values that the running command reads. They are counted if it writes.</summary>
    private readonly List<(ValueIdentity Value, long Bytes, bool IsObject)> _uncounted = [];

    private long _bytesMax = long.MaxValue;

    /// <summary>The memory of the values that the entry may have loaded and changed.</summary>
    private long _changedBytes;

    /// <summary>The memory of the values in <see cref="CountKept"/>, once each.</summary>
    private long _keptBytes;

    private LogIndex _entry;

    /// <summary>The part of the data's share that the derived state leaves to the keys.</summary>
    private long _filledBytes;

    /// <summary>The <see cref="ResidentBytesOf"/> when the entry began; 0 without logged limits.</summary>
    private long _bytesAtStart;

    /// <summary>True if all servers have tiering.</summary>
    public bool IsLimited => _bytesMax != long.MaxValue;

    /// <summary>True if the entry's further commands must be submitted again.</summary>
    public bool IsUsedUp => _changedBytes >= _bytesMax;

    /// <summary>True if the entry has changed more indexed documents than fit into a command's memory, beyond any single value.</summary>
    public bool IsOverdrawn => (_keptBytes - DataFileFormat.SeparateBytesMax) / 2 > _bytesMax;

    public void BeginEntry(LogIndex entry, MemoryLimits? limits, Databases databases, Features features)
    {
        (_entry, _bytesMax, _changedBytes, _keptBytes, _bytesAtStart) = (entry, long.MaxValue, 0, 0, 0);
        if (limits is { Servers: { IsTiered: true, Heap: var heap }, LocalBytes: var local })
            (_bytesMax, _filledBytes) = (heap.CommandBytes / 2, heap.DataBytes - local);
        if (limits is not null) _bytesAtStart = ResidentBytesOf(databases, features);
    }

    public void EndEntry() => _recent.Clear();

    /// <summary>
    /// Returns the memory that the keys may have on the smallest server. It never falls below that at the start of the entry, because no
    /// value can be dropped meanwhile, and a deleted one may be kept for a rollback.
    /// </summary>
    public long ResidentBytesOf(Databases databases, Features features)
    {
        var bytes = databases.Memory.At(features);
        if (IsLimited) bytes = Math.Max(bytes - databases.Tiers.SeparableBytes, Math.Min(bytes, _filledBytes));
        return Math.Max(bytes, _bytesAtStart);
    }

    /// <summary>Returns true if a table has cold values, or if all servers have tiering.</summary>
    public bool AppliesTo(KeyTable table) => IsLimited || table.Heap.Stubs.Count > 0;

    /// <summary>Called before a command reads a key that is no argument. Returns the work, which has been charged.</summary>
    public long UseUnnamed(ref Execution x, scoped ReadOnlySpan<byte> key) =>
        AppliesTo(x.Keyspace.Table) && Find(x, key) is { } item && MayBeCold(item) ? Use(ref x, item) : 0;

    /// <summary>Runs a command if its values fit. Any single value does.</summary>
    public void Run(Operation operation, ref Execution x)
    {
        var (databases, writes) = (x.Log.Databases, x.Log.Databases.Observers.Writes);
        var named = operation.Is(CommandFlags.Script | CommandFlags.Composed) ? default : UseNamed(operation, ref x);
        if (!IsLimited || TryAdmit(operation.ValueUse, named, ref x.Budget)) operation.Run(ref x);
        if (IsLimited && databases.Observers.Writes != writes) CountChanges(databases);
        _uncounted.Clear();
    }

    /// <summary>Counts a value that an index or a patch may load and keep.</summary>
    /// <param name="holders">The number of copies that may be kept.</param>
    public void CountKept(Item? item, int holders)
    {
        if (!IsLimited || item is null || !MayBeCold(item)) return;
        _changedBytes += holders * item.MemoryBytes;
        _keptBytes += item.MemoryBytes;
    }

    /// <summary>Returns what a pass over all keys must charge for reading a value, in elements.</summary>
    public long ElementsToRead(Item item) => IsLimited && MayBeCold(item) ? ValueLoad.WorkOf(item) / Limits.ElementWorkBytes : 0;

    private static Item? Find(scoped in Execution x, scoped ReadOnlySpan<byte> key) =>
        x.Keyspace.Table.FindStored(key, x.Keyspace.Table.Hash(key));

    /// <summary>What this entry has written is resident.</summary>
    private bool MayBeCold(Item item) => item.Version != _entry && DataFileFormat.IsSeparate(item);

    /// <summary>Values that are used in turn and do not stay loaded cost work instead of memory.</summary>
    private bool TryAdmit(ValueUse use, Totals named, ref CommandBudget budget)
    {
        if (named.Bytes <= DataFileFormat.SeparateBytesMax) return true;
        return use == ValueUse.InTurn && named.Bytes > _bytesMax
            ? budget.TryChargeElements(named.Work / Limits.ElementWorkBytes)
            : budget.TryHold(named.Bytes - DataFileFormat.SeparateBytesMax);
    }

    private Totals UseNamed(Operation operation, ref Execution x)
    {
        if (operation.IgnoresValues(x.Arguments)) return default;
        var (table, totals) = (x.Keyspace.Table, default(Totals));
        foreach (var key in operation.Keys.In(x.Arguments))
        {
            if (Find(x, key) is not { } item) continue;
            if (MayBeCold(item))
            {
                totals.Work += ValueLoad.WorkOf(item) - Use(ref x, item);
                totals.Bytes += item.MemoryBytes;
                _uncounted.Add((ValueIdentity.Of(table, item), item.MemoryBytes, item.Location.Address.IsObject));
            }

            if (operation.ValueUse == ValueUse.First && !item.IsExpired(x.ExpiryTime)) break;
        }

        return totals;
    }

    /// <summary>The first values of an entry are free, because busy collections would otherwise pay in every entry.</summary>
    private long Use(ref Execution x, Item item)
    {
        var isNew = _recent.TryAdd(x.Keyspace.Table, item, IsLimited ? _bytesMax : RecentBytesMax);
        var work = isNew && IsLimited && _recent.HasOverflowed ? ValueLoad.WorkOf(item) : 0;
        x.Budget.ChargeBytes(work);
        return work;
    }

    private void CountChanges(Databases databases)
    {
        foreach (var (value, bytes, isObject) in _uncounted)
        {
            if (!_recent.TryCount(value)) continue;
            _changedBytes += bytes;
            if (isObject) databases.UndoLog.Reserve(bytes); // It counts the changed records by itself.
        }
    }

    /// <summary>The values that one command names.</summary>
    /// <param name="Bytes">The memory of those that it reads.</param>
    /// <param name="Work">The work of loading them, without what has been charged.</param>
    private record struct Totals(long Bytes, long Work);
}
