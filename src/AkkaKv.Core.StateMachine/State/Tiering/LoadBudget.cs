using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// Bounds the memory and the work that an entry needs for cold values (rule R38). A value that the entry has read stays loaded while there
/// is room, and one that it has changed stays in any case. They and the new data take the <see cref="HeapLimit.LoadReserveBytes"/>, and
/// then the memory of the running command. Every value that could be cold counts, whether it is or not, so these formulas are part of the
/// replicated state machine.
/// </summary>
internal sealed class LoadBudget
{
    /// <summary>The limit of the loaded values while the data fits into memory, and nothing is charged.</summary>
    private const long UnchargedLoadedBytesMax = 32 * 1024 * 1024;

    /// <summary>This much is not charged, so that any single value can be used on any heap.</summary>
    private const long FreeBytes = DataFileFormat.SeparateBytesMax;

    private readonly RecentValues _recent = new();

    /// <summary>The hashes of the keys that have got another expiry in this entry, while their values may have stayed cold.</summary>
    private Dictionary<ulong, bool> _renewed = [];

    /// <summary>The smallest heap; null unless all servers have tiering.</summary>
    private HeapLimit? _heap;

    /// <summary>
    /// The load reserve and half of a command's memory. Beyond it, values that were only read are released, and changed ones end the entry.
    /// </summary>
    private long _loadedBytesMax = UnchargedLoadedBytesMax;

    /// <summary>The memory of the values that the entry may have loaded and changed.</summary>
    private long _changedBytes;

    /// <summary>The memory of the values in <see cref="CountKept"/>, counted once each.</summary>
    private long _keptBytes;

    /// <summary>The memory of the same values with all their copies.</summary>
    private long _keptCopiesBytes;

    private LogIndex _entry;

    /// <summary>The part of the data's share that the derived state leaves to the keys.</summary>
    private long _filledBytes;

    /// <summary>The <see cref="ResidentBytesOf"/> when the entry began; 0 without logged limits.</summary>
    private long _bytesAtStart;

    /// <summary>True if all servers have tiering.</summary>
    public bool IsLimited => _heap is not null;

    /// <summary>The memory for values and new data beside a command's own; 0 without tiering.</summary>
    public long LoadReserveBytes { get; private set; }

    /// <summary>True if the entry's further commands must be submitted again.</summary>
    public bool IsUsedUp => _changedBytes >= _loadedBytesMax || _keptCopiesBytes >= _heap?.CommandBytes / 2;

    /// <summary>True if the entry has changed more indexed documents than fit into a command's memory, beyond any single value.</summary>
    public bool IsOverdrawn => _keptBytes - FreeBytes > _heap?.CommandBytes;

    private long HeldBytes => _changedBytes + _recent.Bytes;

    /// <param name="use">The use of memory by the logged limits; null if there are none.</param>
    public void BeginEntry(LogIndex entry, MemoryUse? use, Databases databases, Features features)
    {
        _entry = entry;
        _changedBytes = _keptBytes = _keptCopiesBytes = 0;
        if (use is { IsTiered: true, Heap: var heap } tiered)
        {
            _heap = heap;
            LoadReserveBytes = tiered.LoadReserveBytes;
            _filledBytes = heap.DataBytes - tiered.LocalBytes;
            _loadedBytesMax = LoadReserveBytes + (heap.CommandBytes / 2);
        }
        else
        {
            _heap = null;
            LoadReserveBytes = 0;
            _loadedBytesMax = UnchargedLoadedBytesMax;
        }

        // ResidentBytesOf returns at least the previous figure.
        _bytesAtStart = 0;
        if (use is not null) _bytesAtStart = ResidentBytesOf(databases, features);
    }

    public void EndEntry()
    {
        _recent.Clear();
        if (_renewed.Count > 0) _renewed = [];
    }

    /// <summary>Called before a key gets another expiry without its value.</summary>
    public void OnExpiryChanging(Item item)
    {
        if (IsLimited && MayBeCold(item)) _renewed[item.Hash] = true;
    }

    /// <summary>
    /// Returns the memory that the keys may have on the smallest server. It never falls below that at the start of the entry, because no
    /// value can be dropped meanwhile, and a deleted one may be kept for a rollback.
    /// </summary>
    public long ResidentBytesOf(Databases databases, Features features)
    {
        var bytes = databases.Memory.At(features);
        if (IsLimited) bytes = Math.Max(bytes - databases.Tiers.OffloadableBytes, Math.Min(bytes, _filledBytes));
        return Math.Max(bytes, _bytesAtStart);
    }

    /// <summary>Returns what the entry's values and an undo log take of the command's own memory. Only data may use the reserve.</summary>
    /// <param name="moreBytes">The memory of further values.</param>
    public long ChargeFor(UndoLog undo, long moreBytes = 0) => IsLimited
        ? Math.Max(undo.ReservedBytes, Math.Max(0, HeldBytes + moreBytes - FreeBytes) + undo.AllocatedBytes - LoadReserveBytes)
        : undo.AllocatedBytes;

    /// <summary>Returns true if a table has cold values, or if all servers have tiering.</summary>
    public bool AppliesTo(KeyTable table) => IsLimited || table.Heap.Stubs.Count > 0;

    /// <summary>Called before a command reads a key that is no argument. Returns the work, which has been charged.</summary>
    public long UseUnnamed(ref Execution x, scoped ReadOnlySpan<byte> key)
    {
        var table = x.Keyspace.Table;
        if (!AppliesTo(table) || Find(table, key) is not { } item || !MayBeCold(item)) return 0;
        if (IsFull(x) && !_recent.Contains(ValueIdentity.Of(table, item))) _recent.Overflow();
        return Use(ref x, item);
    }

    /// <summary>Runs a command if its values fit.</summary>
    public void Run(Operation operation, ref Execution x)
    {
        // MOVE and COPY leave another database selected.
        var (table, observers, writes) = (x.Keyspace.Table, x.Log.Databases.Observers, x.Log.Databases.Observers.Writes);
        var readsValues = !operation.Is(CommandFlags.Script | CommandFlags.Composed) && !operation.IgnoresValues(x.Arguments);
        if (readsValues && !TryAdmit(operation, ref x)) return;
        operation.Run(ref x);
        if (!IsLimited || observers.Writes == writes || _recent.Bytes == 0) return;
        if (readsValues) CountChanges(operation, x.Arguments, table);
        if (IsFull(x)) _recent.Overflow();
    }

    /// <summary>Counts a value that an index or a patch may load and keep.</summary>
    /// <param name="holders">The number of copies that may be kept.</param>
    public void CountKept(Item? item, int holders)
    {
        if (!IsLimited || item is null || !MayBeCold(item)) return;
        _keptCopiesBytes += holders * item.MemoryBytes;
        _keptBytes += item.MemoryBytes;
    }

    /// <summary>Returns what a pass over all keys must charge for reading a value, in elements.</summary>
    public long ElementsToRead(Item item) => IsLimited && MayBeCold(item) ? ValueLoad.WorkOf(item) / Limits.ElementWorkBytes : 0;

    private static Item? Find(KeyTable table, scoped ReadOnlySpan<byte> key) => table.FindStored(key, table.Hash(key));

    /// <summary>What this entry has written is resident.</summary>
    private bool MayBeCold(Item item) => (item.Version != _entry || _renewed.ContainsKey(item.Hash)) && DataFileFormat.IsSeparate(item);

    /// <summary>Returns true if the values that have only been read must give way.</summary>
    private bool IsFull(scoped in Execution x) => HeldBytes + (IsLimited ? x.Log.Databases.UndoLog.AllocatedBytes : 0) >= _loadedBytesMax;

    private bool HasRoomFor(long bytes) => HeldBytes + bytes <= _loadedBytesMax + FreeBytes;

    /// <summary>Lists the values that a command names. Returns false if it has been refused.</summary>
    private bool TryAdmit(Operation operation, ref Execution x)
    {
        var named = VisitNamed(operation, ref x, lists: false);
        if (named.UnlistedBytes == 0) return true;
        if (IsFull(x) || !HasRoomFor(named.UnlistedBytes))
        {
            _recent.Overflow();
            named.UnlistedBytes = named.Bytes;
        }

        // Values that are used in turn need not stay loaded, and then cost work instead of memory.
        if (!HasRoomFor(named.UnlistedBytes) && (operation.ValueUse == ValueUse.InTurn || !IsLimited))
            return !IsLimited || x.Budget.TryChargeElements(named.Work / Limits.ElementWorkBytes);
        var undo = x.Log.Databases.UndoLog;
        if (IsLimited && !x.Budget.TryFit(ChargeFor(undo, named.UnlistedBytes) - ChargeFor(undo))) return false;
        VisitNamed(operation, ref x, lists: true);
        return !IsLimited || x.Budget.TryHold(0); // The reply may have less room now.
    }

    private Totals VisitNamed(Operation operation, ref Execution x, bool lists)
    {
        var (table, totals) = (x.Keyspace.Table, default(Totals));
        foreach (var key in operation.Keys.In(x.Arguments))
        {
            if (Find(table, key) is not { } item) continue;
            if (MayBeCold(item) && !operation.IgnoresValueOf(item, x.Arguments, x.Features))
            {
                if (lists) Use(ref x, item);
                else totals.Add(item, isListed: _recent.Contains(ValueIdentity.Of(table, item)));
            }

            if (operation.ValueUse == ValueUse.First && !item.IsExpired(x.ExpiryTime)) break;
        }

        return totals;
    }

    /// <summary>The first values of an entry cost no work, because busy collections would otherwise pay in every entry.</summary>
    private long Use(ref Execution x, Item item)
    {
        var work = _recent.TryAdd(x.Keyspace.Table, item) && IsLimited && _recent.HasOverflowed ? ValueLoad.WorkOf(item) : 0;
        x.Budget.ChargeBytes(work);
        return work;
    }

    /// <summary>A value that a write has only read counts too, because another key may share its memory now.</summary>
    private void CountChanges(Operation operation, RequestArguments arguments, KeyTable table)
    {
        foreach (var key in operation.Keys.In(arguments))
        {
            var value = new ValueIdentity(table, table.Hash(key));
            if (!_recent.Contains(value)) continue;
            _changedBytes += _recent.Count(value);
            if (table.FindStored(key, value.Hash) is not { } item || !MayBeCold(item)) _recent.Remove(value);
        }
    }

    /// <summary>The values that one command names.</summary>
    private record struct Totals(long Bytes, long UnlistedBytes, long Work)
    {
        public void Add(Item item, bool isListed) => this = new Totals(
            Bytes + ValueLoad.BytesOf(item), UnlistedBytes + (isListed ? 0 : ValueLoad.BytesOf(item)), Work + ValueLoad.WorkOf(item));
    }
}
