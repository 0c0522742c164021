using System.Numerics;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// The databases of the state, each with its own key table and expiry index. Database 0 always exists. The others are created when a logged
/// command first accesses them, so unused databases cost no memory. There is one writer; <see cref="Find"/> and the counters may be read
/// from any thread.
/// </summary>
internal sealed class Databases
{
    /// <summary>The number of the database that holds the <see cref="SystemTable"/>s. Clients cannot select it.</summary>
    public const int SystemDatabase = Limits.DatabasesMax;

    /// <summary>In views and snapshots, this offset is added to the numbers of the staging area's databases.</summary>
    public const int FirstStaged = SystemDatabase + 1;

    private readonly Keyspace?[] _keyspaces = new Keyspace?[SystemDatabase + 1];
    private readonly KeyHash _hash;
    private ScriptEngine? _scripts;

    /// <summary>The databases that exist, usually one or two. Every write request sums their memory. Replaced, never modified.</summary>
    private volatile Keyspace[] _created = [];

    public Databases(ClusterId cluster)
        : this(new KeyHash(cluster), new OpenViews(), new TreeWriter(), new BlockReclaimer())
    {
    }

    private Databases(KeyHash hash, OpenViews views, TreeWriter writer, BlockReclaimer reclaimer)
    {
        _hash = hash;
        Views = views;
        Writer = writer;
        Reclaimer = reclaimer;
        UndoLog = new UndoLog(reclaimer);
        Observers = new WriteObservers(Outcomes, Removals);
        First = Open(0);
        Derived = ModuleTable.CreateDerivedState(this, hash);
    }

    /// <summary>Database 0.</summary>
    public Keyspace First { get; }

    /// <summary>The limits on the work of one entry.</summary>
    public EntryBudget Budget { get; set; } = EntryBudget.Default;

    /// <summary>The engine that runs scripts while entries are applied.</summary>
    public ScriptEngine Scripts => _scripts ??= new ScriptEngine();

    public ChangeNotifier Notifier { get; } = new();

    public TreeWriter Writer { get; }

    public OpenViews Views { get; }

    public BlockReclaimer Reclaimer { get; }

    public ViewPool RecordViews { get; } = new();

    /// <summary>True while no key or field expires (rule R26).</summary>
    public bool IsExpiryHeld { get; set; }

    public Outcomes Outcomes { get; } = new();

    public RemovalHistory Removals { get; } = new();

    public UndoLog UndoLog { get; }

    /// <summary>Commands in a staging area use the budget of the live databases.</summary>
    public LoadBudget Loads { get; } = new();

    public WriteObservers Observers { get; }

    /// <summary>What is derived from database 0. In a staging area it stays empty.</summary>
    public DerivedState Derived { get; }

    /// <summary>The number of keys in all databases that clients can select.</summary>
    public long Count => Sum(static keyspace => keyspace.Table.Count) - (Find(SystemDatabase)?.Table.Count ?? 0);

    /// <summary>
    /// The memory of all databases. Empty ones count as zero, so the value is the same on all replicas whichever of them exist.
    /// </summary>
    public MemoryEstimate Memory => Sum(static keyspace => keyspace.Table is { Count: > 0 } table ? table.Memory : default);

    /// <summary>The part of <see cref="Memory"/> that locks occupy.</summary>
    public MemoryEstimate LockMemory => Sum(static keyspace => keyspace.Expiries.LockMemory);

    /// <inheritdoc cref="KeyTable.LargeCollectionBytes"/>
    public long LargeCollectionBytes => Sum(static keyspace => keyspace.Table.LargeCollectionBytes);

    /// <summary>The memory that is not in <see cref="Memory"/>: <see cref="SlabHeap.UnusedBytes"/>, and the places of the blocks.</summary>
    public long SlabOverheadBytes => Sum(static keyspace => keyspace.Table.Heap.UnusedBytes + keyspace.Table.Files.Places.Bytes);

    /// <summary>True if <see cref="Compact"/> may have work.</summary>
    public bool IsSparse => Reclaimer.HasHolds
        ? Array.Exists(_keyspaces, static keyspace => keyspace?.Table.Heap.IsSparse(hasHolds: true) == true)
        : Array.Exists(_keyspaces, static keyspace => keyspace?.Table.Heap.IsSparse(hasHolds: false) == true);

    /// <summary>What the items of all databases take on disk.</summary>
    public StateSize Size => Sum(static keyspace => keyspace.Table.Files.Size);

    public TierSize Tiers => Sum(static keyspace => keyspace.Number == SystemDatabase ? default : TierSize.Of(keyspace.Table));

    /// <summary>The number of evicted keys.</summary>
    public long Evicted => Sum(static keyspace => keyspace.Evicted);

    /// <summary>The number of keys removed by expiry.</summary>
    public long Expired => Sum(static keyspace => keyspace.Expired);

    /// <summary>The number of hash fields removed by expiry.</summary>
    public long ExpiredFields => Sum(static keyspace => keyspace.ExpiredFields);

    /// <summary>The earliest expiry in any database, in Unix milliseconds.</summary>
    public long SoonestExpiry
    {
        get
        {
            var soonest = Item.NoExpiry;
            foreach (var keyspace in _keyspaces) soonest = Math.Min(soonest, keyspace?.Expiries.Soonest ?? Item.NoExpiry);
            return soonest;
        }
    }

    /// <summary>Returns a database, or null if it has not been created.</summary>
    public Keyspace? Find(int number) => Volatile.Read(ref _keyspaces[number]);

    /// <summary>Returns true if a table holds the current contents of one of these databases.</summary>
    public bool Contains(KeyTable table)
    {
        foreach (var keyspace in _created)
            if (keyspace.Table == table) return true;
        return false;
    }

    /// <summary>Returns the number of keys that all selectable databases have in a hash slot.</summary>
    public long CountIn(int slot)
    {
        var count = 0L;
        for (var number = 0; number < Limits.DatabasesMax; number++) count += Find(number)?.Table.CountIn(slot) ?? 0;
        return count;
    }

    public long CountIn(SlotSet slots) => Sum(keyspace => keyspace.Number == SystemDatabase ? 0 : keyspace.Table.CountIn(slots));

    /// <summary>Returns those of the slots that have a key.</summary>
    public SlotSet OccupiedIn(SlotSet slots) => SlotSet.Of(slots.Where(slot => CountIn(slot) > 0));

    public Keyspace Open(int number)
    {
        if (_keyspaces[number] is { } keyspace) return keyspace;
        keyspace = new Keyspace(number, this);
        Volatile.Write(ref _keyspaces[number], keyspace);
        _created = [.. _created, keyspace];
        return keyspace;
    }

    /// <summary>Creates an empty table for one of these databases.</summary>
    public KeyTable CreateTable() => new(_hash);

    /// <summary>Moves about this many bytes of records into free blocks, and returns the rest of the budget.</summary>
    public long Compact(long budget)
    {
        foreach (var keyspace in _keyspaces)
        {
            if (keyspace?.Table is { } table) budget = table.Heap.Compact(table, budget, Reclaimer.HasHolds);
        }

        return budget;
    }

    /// <inheritdoc cref="ScriptCache.Trim"/>
    public void TrimScripts(long commandMemoryMax) => _scripts?.Compiled.Trim(commandMemoryMax);

    /// <summary>Reuses the blocks and the views of the previous command.</summary>
    public void BeginCommand()
    {
        Reclaimer.Reclaim();
        RecordViews.BeginCommand();
    }

    /// <summary>Opens a scope whose changes can be rolled back. Scopes may be nested.</summary>
    public Savepoint BeginScope(Features features) => new(UndoLog.Begin(features), Outcomes.Savepoint, Notifier.Position);

    /// <summary>Closes the innermost scope. A rollback also withdraws its notifications, and makes its commands no-ops.</summary>
    public void EndScope(in Savepoint start, bool rollsBack)
    {
        UndoLog.End(start.Undo, rollsBack);
        if (!rollsBack) return;
        Outcomes.RollBack(start.Outcomes);
        Notifier.RollBack(start.Notifications);
    }

    /// <summary>Sets the clock with which key accesses are recorded for eviction.</summary>
    public void SetClock(uint clock)
    {
        foreach (var keyspace in _keyspaces)
            if (keyspace is not null) keyspace.Clock = clock;
    }

    /// <summary>Removes all keys from all databases, but keeps scripts and functions.</summary>
    /// <returns>The bytes allocated for the new, empty tables.</returns>
    public long Clear()
    {
        var bytes = 0L;
        for (var number = 0; number < Limits.DatabasesMax; number++) bytes += Find(number)?.Clear() ?? 0;
        return bytes;
    }

    /// <summary>Swaps the contents of two databases in constant time.</summary>
    public void Swap(int one, int other)
    {
        if (one == other) return;
        var (left, right) = (Open(one), Open(other));
        var table = left.Table;
        left.Exchange(right.Table);
        right.Exchange(table);
    }

    /// <summary>
    /// Creates the databases of a staging area. They share the views, the tree writer and the reclaimer with these, so that their contents
    /// can move here unchanged. Their changes reach no listener.
    /// </summary>
    public Databases CreateHidden() => new(_hash, Views, Writer, Reclaimer) { IsExpiryHeld = true, Budget = Budget };

    /// <summary>Takes over the contents of a staging area, in constant time. The change stream cannot be read across this.</summary>
    public void ReplaceWith(Databases staged, Features features)
    {
        for (var number = 0; number < _keyspaces.Length; number++)
        {
            if (staged.Find(number) is { } keyspace) Open(number).Exchange(keyspace.Table);
            else Find(number)?.Clear();

            // Below level 6 an empty database counts as replaced only if the area has created it, which a snapshot does not show.
            if (features.AnnouncesRestores) Removals.OnReplace(number);
        }

        NotifyAll();
        Outcomes.Cut();
    }

    /// <summary>Adds the keys of a staging area, none of which may exist here. The area must be dropped afterwards.</summary>
    /// <param name="copiedBytesMax">Records are copied. If there are more than this, their slabs are released along the way.</param>
    public void AddAll(Databases staged, long copiedBytesMax)
    {
        var (items, releasesSlabs) = (new List<Item>(), staged.Memory.Bytes > copiedBytesMax);
        for (var number = 0; number < Limits.DatabasesMax; number++)
        {
            if (staged.Find(number)?.Table is not { Count: > 0 } table) continue;
            for (var partition = 0; partition < KeyTable.PartitionCount; partition++)
            {
                items.Clear();
                table.PartitionAt(partition)?.CopyTo(items, ItemAccess.View);
                foreach (var item in items)
                {
                    // An object has one position in an expiry index, so the staged table must not change while it shares an object.
                    var address = item.Location.Address;
                    if (releasesSlabs) table.Unlink(item);
                    Open(number).Put(null, item);

                    // Only views read a staging area, and they have got a copy.
                    if (releasesSlabs) table.Heap.Free(address);
                }

                if (releasesSlabs) table.Heap.Compact(table, long.MaxValue, hasHolds: false);
            }
        }
    }

    /// <summary>Notifies the listeners that any key may have changed.</summary>
    public void NotifyAll()
    {
        for (var number = 0; number < Limits.DatabasesMax; number++) Notifier.AddAll(number);
    }

    /// <summary>
    /// Adds the current contents to a new view. From now on the writer preserves them for the view before it changes them.
    /// </summary>
    /// <param name="only">The single database whose keys to include, without their values; null for everything.</param>
    /// <param name="staged">The databases of the staging area, if the view is to include them.</param>
    public void Attach(PointInTimeView view, int? only, Databases? staged)
    {
        Views.Add(view);
        var access = only is null ? ItemAccess.Copy : ItemAccess.KeyOnly;
        foreach (var (number, table) in ListTables(staged))
            if ((only ?? number) == number) view.Add(number, table, access);
    }

    /// <summary>Lists these tables and those of a staging area, with their numbers in a snapshot. For any thread.</summary>
    public IEnumerable<(int Database, KeyTable Table)> ListTables(Databases? staged)
    {
        for (var number = 0; number < 2 * FirstStaged; number++)
        {
            var keyspace = number < FirstStaged ? Find(number) : staged?.Find(number - FirstStaged);
            if (keyspace is not null) yield return (number, keyspace.Table);
        }
    }

    private T Sum<T>(Func<Keyspace, T> metric)
        where T : struct, IAdditionOperators<T, T, T>
    {
        var sum = default(T);
        foreach (var keyspace in _created) sum += metric(keyspace);
        return sum;
    }

    /// <summary>The positions to which a scope is rolled back.</summary>
    internal readonly record struct Savepoint(
        UndoLog.Savepoint Undo, Outcomes.OutcomeSavepoint Outcomes, ChangeNotifier.NotificationOffset Notifications);
}
