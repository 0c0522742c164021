using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Decides when the indexes of one replica are updated and built (rule R34): within a budget at the end of each entry, in steps between
/// entries, and completely before a query in the log. Used by the thread that applies entries, apart from the members that say otherwise.
/// </summary>
internal sealed class IndexMaintainer
{
    /// <summary>The queued documents may have this many bytes together, even if there is no <see cref="Room"/>.</summary>
    private const long BacklogBytesMax = 32 * 1024 * 1024;

    /// <summary>A build gets as much work as the backlogs before it, up to this many times <see cref="IndexPace.EntryWork"/>.</summary>
    private const int BuildShareMax = 16;

    /// <summary>Indexing this much text takes up to 100 ms.</summary>
    private const int BulkEntryBytes = 64 * 1024;

    private readonly Databases _databases;
    private readonly BacklogPacer _pacer = new();
    private readonly IndexAnnouncer _announcer = new();

    /// <summary>The indexes that may have a backlog, or are not published.</summary>
    private readonly List<LiveIndex> _changed = [];

    /// <summary>The indexes that were not built when they were last looked at.</summary>
    private readonly List<ListedIndex> _unbuilt = [];

    private long _memoryBytes;
    private long _expectedBytes;
    private long _backlogBytes;
    private bool _isOffThread;
    private bool _mustRecount;
    private volatile bool _lacksMemory;

    public IndexMaintainer(Databases databases, KeyHash hash) =>
        (_databases, Catalog, Ledger) = (databases, new IndexCatalog(databases, new KeyComparer(hash), this), new IndexLedger(databases));

    public IndexCatalog Catalog { get; }

    public IndexLedger Ledger { get; }

    public ReadingLimit Reading { get; } = new();

    public IndexDebt Debt => Ledger.Debt;

    public IndexPace Pace { get; set; } = IndexPace.Default;

    public IndexRules Rules { get; set; } = IndexRules.Default;

    public IndexRoom Room
    {
        get;
        set
        {
            field = value;
            _mustRecount |= _announcer.TrySetCeiling(value.Ceiling);
        }
    } = IndexRoom.Unlimited;

    /// <summary>The memory of all indexes, as far as they are built. For any thread.</summary>
    public long MemoryBytes => Volatile.Read(ref _memoryBytes);

    /// <summary>
    /// An estimate of <see cref="MemoryBytes"/> once the removals in the backlogs have been worked off. Without a backlog the two are
    /// equal. For any thread.
    /// </summary>
    public long ExpectedBytes => Volatile.Read(ref _expectedBytes);

    /// <summary>True if a build is paused for lack of <see cref="Room"/>. For any thread.</summary>
    public bool LacksMemory => _lacksMemory;

    /// <summary>True if an entry has left work that its budget did not cover.</summary>
    public bool HasBacklog => _changed.Count > 0 && _changed.Exists(static index => index.HasBacklog);

    /// <summary>Counts the entries whose backlog took more than <see cref="IndexPace.EntryWork"/>.</summary>
    public long LaggingEntries { get; private set; }

    /// <summary>True if the next entry should wait for the backlog, so that writes are no faster than their indexing.</summary>
    public bool HoldsWrites => HasBacklog && _pacer.HoldsWrites;

    /// <inheritdoc cref="PrefixRouter.IsCrowded"/>
    public bool IsCrowded => _databases.First.Table.Observer is PrefixRouter { IsCrowded: true };

    /// <summary>True if queries in the log may have to finish a long build or backlog first, or many short builds.</summary>
    public bool HasLongBuild
    {
        get
        {
            if (!Catalog.IsPublished || _mustRecount) Refresh();
            return _pacer.IsBacklogLong
                || (_unbuilt.Count > 0 && _unbuilt.Sum(static one => one.Index.BuildBytes) > Pace.InlineTableBytes);
        }
    }

    /// <summary>What this server must log about its indexes if it is the leader's.</summary>
    public IEnumerable<IndexAnnouncement> Unannounced => _announcer.Pending;

    /// <summary>True if this server has worked off the <see cref="IndexDebt"/>, or has announced the indexes that it gave up.</summary>
    public bool HasSettled => !HasBacklog && !Unannounced.Any(static announcement => announcement.IsLoss);

    private bool IsTableSmall => _databases.First.Table.ItemMemory.Bytes <= Pace.InlineTableBytes;

    /// <summary>Estimates by how much removing a key of database 0 lowers <see cref="ExpectedBytes"/>.</summary>
    public long BytesOf(Item item) => _databases.First.Table.Observer is PrefixRouter router ? router.BytesOf(item) : 0;

    /// <inheritdoc cref="IndexRoom.Of"/>
    public void SetLimits(KeyValueState state, HeapTable heap, MemoryLimit limit, HeapLimit smallest) =>
        Room = IndexRoom.Of(state, heap, limit, smallest);

    /// <summary>Returns true if queries may index much of an entry's writes without a charge. It is the same on all replicas.</summary>
    public bool IsBulk(Entry entry) => entry.Payload.Length > BulkEntryBytes && Catalog.HasDefinitions;

    /// <param name="isOffThread">True if the entry is applied off the replica's thread, and may take its time.</param>
    public void BeginEntry(Entry entry, bool isOffThread)
    {
        if (!Catalog.IsPublished) Refresh();
        Ledger.BeginEntry(entry.Index, IsBulk(entry));
        _isOffThread = isOffThread;
    }

    /// <summary>Adds what the commands of an entry have left unpaid to the <see cref="Debt"/>. No rollback can undo that.</summary>
    public void RecordDebt(Entry entry)
    {
        if (Ledger.EndEntry() is var weight and > 0 && Catalog.HasDefinitions)
            _databases.StoreScriptTable(IndexDebt.Name, Debt.Add(weight, entry.Index).Table, entry.Index, entry.Timestamp);
    }

    /// <param name="mayBuild">False while an old log is replayed, which is faster without indexes.</param>
    public void EndEntry(bool mayBuild)
    {
        Refresh();
        var work = _pacer.Plan(Pace, _isOffThread, addedWork: IndexReader.IndexingCost * Ledger.FreeWork);
        var spent = WorkOffBacklogs(work, _isOffThread);

        // A large table is built in steps. While writes keep the indexes busy there are few of those, so the entries take a share.
        var idleWork = _unbuilt.Count > 0 && IsTableSmall ? Pace.EntryWork - spent : 0;
        Build(mayBuild ? Math.Max(Math.Min(spent, BuildShareMax * Pace.EntryWork), idleWork) : 0);
        if (HasBacklog || spent > Pace.EntryWork) LaggingEntries++;
        if (HasBacklog && _isOffThread) _pacer.OnWaitExceeded();
    }

    /// <summary>Does a little work between entries. Returns false if there was none.</summary>
    /// <param name="isOffThread">True if the step may take its time, as it must once <see cref="Reading"/> is blocking.</param>
    public bool Step(bool mayBuild, bool isOffThread = false)
    {
        Refresh();
        var spent = WorkOffBacklogs(Pace.StepWork, isOffThread);
        return Build(mayBuild ? Math.Max(Math.Min(spent, Pace.StepWork), Pace.StepWork - spent) : 0) || spent > 0;
    }

    /// <summary>
    /// Makes an index current for a query in the log, which has paid for that. The query must get the same reply on every replica, so it is
    /// the other indexes that give way if there is no room.
    /// </summary>
    /// <param name="bytesMax">The most memory of the index. It must be the same on all replicas.</param>
    /// <returns>False if the current index would be larger. No more of it is built than it takes to know that.</returns>
    public bool TryComplete(LiveIndex index, long bytesMax)
    {
        if (Ledger.WasTooLarge(index)) return false;
        if (!Rules.UsesLoggedCeiling) bytesMax = Room.All;
        Reading.Work = DocumentValues.WorkMax;
        while (!index.IsCurrent && !(index.OnlyGrows && index.Content.MemoryBytes > bytesMax))
        {
            var slice = Pace.EntryWork;
            Work(index, ref slice, builds: true);
            if (_memoryBytes > Room.All) MakeRoomFor(index);

            // The rest of the queue may shrink the index again. A build from the start tells without exceeding the limit.
            if (!index.OnlyGrows && index.Content.MemoryBytes > Math.Max(bytesMax, Room.All)) Discard(index);
        }

        Ledger.OnQueried(index, index.Content.MemoryBytes <= bytesMax ? index.Content.MemoryBytes : null);
        return Ledger.IsQueried(index);
    }

    /// <summary>Frees an index, which is then built again if it still exists.</summary>
    public void Discard(LiveIndex index)
    {
        var before = index.Usage;
        index.Discard();
        Recount(index, before);
        (index.IsLost, _mustRecount) = (true, true);
    }

    /// <summary>Notes a new index that counts as built, so that a query in the same entry pays for the build.</summary>
    public void OnCreated(LiveIndex index) => Ledger.AddWork(index.WorstBuildBytes + (KeyTable.PartitionCount / IndexReader.IndexingCost));

    /// <summary>Notes that a document of an index is about to change. An item is null if the key has no document.</summary>
    public void OnChanging(LiveIndex index, Item? old, Item? item)
    {
        if (!Rules.FollowsRollbacks && _databases.UndoLog.IsRollingBack) return;
        if (index.BacklogBytes > 0 && _backlogBytes > Math.Max(BacklogBytesMax, Room.All - _memoryBytes)) Discard(index);
        var before = index.Usage;
        index.OnChanging(old, item);
        Recount(index, before);
        NoteBacklog(index);
    }

    private void NoteBacklog(LiveIndex index)
    {
        if (index.IsScheduled || !index.HasBacklog) return;
        index.IsScheduled = true;
        _changed.Add(index);
    }

    private bool Refresh()
    {
        if (!Catalog.Refresh() && !_mustRecount) return false;
        _mustRecount = false;
        _unbuilt.Clear();
        _unbuilt.AddRange(Catalog.All.Where(static listed => !listed.Index.IsBuilt));
        _announcer.Follow(Catalog.All);
        Volatile.Write(ref _memoryBytes, Catalog.All.Sum(static listed => listed.Index.Content.MemoryBytes));
        Volatile.Write(ref _expectedBytes, Catalog.All.Sum(static listed => listed.Index.Usage.ExpectedBytes));
        _backlogBytes = Catalog.All.Sum(static listed => listed.Index.BacklogBytes);
        return true;
    }

    /// <summary>Works off backlogs, and publishes what is current. Returns the work done.</summary>
    private long WorkOffBacklogs(long workMax, bool isOffThread)
    {
        Reading.IsBlocking = false;
        if (_changed.Count == 0 && _unbuilt.Count == 0) return 0;
        Reading.Work = isOffThread ? DocumentValues.WorkMax : Pace.ReadingWork;
        var work = workMax;
        foreach (var index in _changed)
        {
            WorkOff(index, ref work);
            index.Publish(Rules);
            index.IsScheduled = index.HasBacklog;
        }

        _changed.RemoveAll(static index => !index.IsScheduled);
        if (_changed.Count == 0) _pacer.OnBacklogEnded();
        return workMax - work;
    }

    /// <summary>Continues the builds that have room, and publishes what is current. Returns false if it did no work.</summary>
    private bool Build(long workMax)
    {
        if (_unbuilt.Count == 0 && !_lacksMemory) return false;
        var (work, lacksMemory) = (workMax, false);
        foreach (var (_, index, buildingSince) in _unbuilt)
        {
            var room = Math.Min(Room.Rebuilt, buildingSince == LogIndex.Zero ? long.MaxValue : Room.New);
            var fits = _memoryBytes <= room || index.Table.Count == 0;
            lacksMemory |= !fits;
            if (fits && work > 0) Work(index, ref work, builds: true);
            NoteBacklog(index);
            index.Publish(Rules);
        }

        _unbuilt.RemoveAll(static listed => listed.Index.IsBuilt);
        _lacksMemory = lacksMemory;
        return work < workMax;
    }

    /// <summary>Works off a backlog in slices, and discards the index as soon as it lacks room.</summary>
    private void WorkOff(LiveIndex index, ref long work)
    {
        do
        {
            var slice = Math.Min(work, Pace.EntryWork);
            work -= slice;
            Work(index, ref slice, builds: false);
            work += slice;
            if (_memoryBytes > Room.All && index.Content.LastId > 0) Discard(index);
        }
        while (work > 0 && index.HasBacklog);
    }

    private void MakeRoomFor(LiveIndex index)
    {
        foreach (var other in Catalog.All.Select(static listed => listed.Index).OrderBy(Ledger.IsQueried))
            if (_memoryBytes > Room.All && other != index && other.Content.LastId > 0) Discard(other);
    }

    private void Work(LiveIndex index, ref long work, bool builds)
    {
        if (!builds && !index.HasBacklog) return;
        var before = index.Usage;
        if (builds) index.Build(ref work);
        else index.Update(ref work);
        Recount(index, before);
    }

    /// <summary>Updates the sums over all indexes after one has changed.</summary>
    private void Recount(LiveIndex index, IndexUsage before)
    {
        var after = index.Usage;
        Volatile.Write(ref _memoryBytes, _memoryBytes + after.MemoryBytes - before.MemoryBytes);
        Volatile.Write(ref _expectedBytes, _expectedBytes + after.ExpectedBytes - before.ExpectedBytes);
        _backlogBytes += after.BacklogBytes - before.BacklogBytes;
    }
}
