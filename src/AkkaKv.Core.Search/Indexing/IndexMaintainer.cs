using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Decides when the indexes of one replica are updated and built (rule R34): within a budget at the end of each entry, in steps between
/// entries, and completely before a query in the log. Used by the thread that applies entries, apart from the members that say otherwise.
/// </summary>
internal class IndexMaintainer : DerivedState
{
    /// <summary>However large the heap, a query in the log waits for no more hidden documents than have this many bytes.</summary>
    private const long HiddenBytesMax = 32 * 1024 * 1024;

    /// <summary>The work between two checks of the memory limit. It adds up to 2 MiB to an index.</summary>
    private const long SliceWork = 200_000;

    /// <summary>A build gets as much work as the backlogs before it, up to this many times <see cref="IndexPace.EntryWork"/>.</summary>
    private const int BuildShareMax = 16;

    /// <summary>Indexing this much text takes up to 100 ms.</summary>
    private const int BulkEntryBytes = 64 * 1024;

    /// <summary>The most indexes whose state one proposal announces, so that it stays small.</summary>
    private const int AnnouncementsMax = 64;

    /// <summary>A build that has passed this share of the keys is not given up for a saved index.</summary>
    private const double ReplacedProgressMax = 0.5;

    private readonly Databases _databases;
    private readonly RemovalPacer _removals = new();
    private readonly BacklogPacer _pacer = new();
    private readonly IndexAnnouncer _announcer = new();

    /// <summary>The indexes that may have a backlog, or are not published.</summary>
    private readonly List<LiveIndex> _changed = [];

    /// <summary>The indexes that were not built when they were last checked.</summary>
    private readonly List<ListedIndex> _unbuilt = [];

    /// <summary>The indexes that have hidden documents, in the order in which they are purged.</summary>
    private readonly List<LiveIndex> _hiding = [];

    /// <summary>What <see cref="Room"/> follows from; null if it has been set directly.</summary>
    private (KeyValueState State, HeapTable Heap, MemoryLimit Limit, HeapLimit Smallest, long Bytes)? _limits;

    /// <summary>
    /// While an entry's commands run, the <see cref="IndexRoom.All"/> before them. What they delete makes no room yet, because it may be
    /// kept for a rollback, and until the end of its command in any case.
    /// </summary>
    private long _roomAtStart = long.MaxValue;

    /// <summary>The memory of the documents that the entry's commands have moved from the table to a backlog without a copy.</summary>
    private long _movedBytes;

    /// <summary>The name of the index in <see cref="Work"/>, and the number of calls so far.</summary>
    private volatile byte[]? _working;
    private long _slices;

    private IndexUsage _usage;
    private long _memoryBytes;
    private long _expectedBytes;
    private bool _isOffThread;
    private bool _mustRecount;
    private volatile bool _lacksMemory;
    private volatile bool _isClosed;

    public IndexMaintainer(Databases databases, KeyHash hash)
    {
        _databases = databases;
        Workspace = new IndexWorkspace(new KeyComparer(hash), databases.Writer.Pool);
        Catalog = new IndexCatalog(databases, Workspace.Comparer, this);
        Charges = new IndexCharges(databases);
        Readers = new ReaderGuard(databases);
    }

    private delegate void IndexWork(LiveIndex index, ref long work);

    public IndexCatalog Catalog { get; }

    public IndexCharges Charges { get; }

    public IndexWorkspace Workspace { get; }

    public ReaderGuard Readers { get; }

    public ReadingLimit Reading => Workspace.Reading;

    public IndexDebt Debt => Charges.Debt;

    public IndexPace Pace { get; set; } = IndexPace.Default;

    public IndexRoom Room
    {
        get;
        set
        {
            field = value;
            _mustRecount |= _announcer.TrySetCeiling(value.Ceiling);
        }
    } = IndexRoom.Unlimited;

    public override long MemoryBytes => Volatile.Read(ref _memoryBytes);

    public override long ExpectedBytes => Volatile.Read(ref _expectedBytes);

    public override bool IsBuilt => Catalog.All.All(static listed => listed.Index.IsBuilt);

    public override bool ReadsValues
    {
        get
        {
            if (!Catalog.IsPublished || _mustRecount) Refresh();
            return _unbuilt.Count > 0 || HasBacklog;
        }
    }

    public override RunningStep Running => _working is { } name ? new() { Index = name, Slice = Volatile.Read(ref _slices) } : default;

    public override bool DelaysEntries => HoldsWrites || IsCrowded;

    public override bool NeedsLongStep => Reading.IsBlocking;

    /// <summary>True if a build is paused for lack of <see cref="Room"/>. For any thread.</summary>
    public bool LacksMemory => _lacksMemory;

    /// <summary>True once the state has been replaced. For any thread.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>True if an entry has left work that its budget did not cover.</summary>
    public bool HasBacklog => _changed.Count > 0 && _changed.Exists(static index => index.HasBacklog);

    /// <summary>The memory of the backlogs and the scratch space.</summary>
    public long WorkingBytes => _usage.WorkingBytes + Workspace.SpareBytes;

    /// <summary>The bytes of further documents that may expire or be evicted now. At least 1 if no work is pending.</summary>
    public long RemovalRoom => _hiding.Count == 0 && !HasBacklog ? Math.Max(1, FreeBytes) : FreeBytes;

    /// <summary>
    /// True if the next entry should wait for the backlog, so that writes are no faster than their indexing. It waits for hidden
    /// documents only if they exceed their room.
    /// </summary>
    public bool HoldsWrites => (HasBacklog && _pacer.HoldsWrites) || HasTooManyHidden;

    /// <inheritdoc cref="PrefixRouter.IsCrowded"/>
    public bool IsCrowded => _databases.First.Table.Observer is PrefixRouter { IsCrowded: true };

    /// <summary>True if queries in the log may have to finish a long build or backlog first, or many short builds.</summary>
    public bool HasLongBuild
    {
        get
        {
            if (!Catalog.IsPublished || _mustRecount) Refresh();
            return _pacer.IsBacklogLong || _usage.HiddenBytes > Pace.InlineTableBytes
                || _unbuilt.Exists(static one => one.Index.UsesFile)
                || (_unbuilt.Count > 0 && _unbuilt.Sum(static one => one.Index.BuildBytes) > Pace.InlineTableBytes);
        }
    }

    /// <summary>What this server must log about its indexes if it is the leader's.</summary>
    public IEnumerable<IndexAnnouncement> Unannounced => _announcer.Pending;

    /// <summary>True if this server has no backlog, and has announced every index that it has discarded.</summary>
    public bool HasSettled => !HasBacklog && !Unannounced.Any(static announcement => announcement.IsLoss);

    private long FreeBytes => Math.Min(Workspace.BytesMax - WorkingBytes, HiddenBytesMax - _usage.HiddenBytes);

    private bool HasTooManyHidden => _usage.HiddenBytes > Math.Min(Workspace.BytesMax, HiddenBytesMax);

    /// <summary>The memory that counts against <see cref="Room"/>: the contents, and any working memory beyond its heap share.</summary>
    private long ClaimedBytes => _usage.MemoryBytes + Math.Max(0, WorkingBytes - Workspace.BytesMax);

    private bool ExceedsRoom => ClaimedBytes > Room.All || ClaimedBytes - _movedBytes > _roomAtStart;

    private bool IsTableSmall => _databases.First.Table.ItemMemory.Bytes <= Pace.InlineTableBytes;

    public override long BytesOf(Item item) => _databases.First.Table.Observer is PrefixRouter router ? router.BytesOf(item) : 0;

    public override void SetLimits(KeyValueState state, HeapTable heap, MemoryLimit limit, HeapLimit smallest)
    {
        _limits = (state, heap, limit, smallest, _usage.MemoryBytes);
        Readers.CountIn(heap);
        UpdateRoom();

        // A server that has loaded its state builds indexes before it applies an entry.
        SetDocumentMemory(DocumentMemory.Of(state.Features, state.MemoryLimits));
    }

    /// <summary>An index whose contents may depend on the limit is built again, so that it equals one that is built from nothing.</summary>
    public override void SetDocumentMemory(int bytes)
    {
        if (bytes == Reading.MemoryBytes) return;
        Reading.MemoryBytes = bytes;
        foreach (var listed in Catalog.All)
            if (listed.Index.Content.DependsOnMemory) Discard(listed.Index);
    }

    public override void Reset()
    {
        _working = null;
        foreach (var listed in Catalog.All) StartOver(listed.Index);
    }

    public override void Close()
    {
        _limits?.Heap.Report(HeapShare.Indexing, 0);
        (_limits, _isClosed) = (null, true);
        Readers.CountIn(new HeapTable());
    }

    /// <summary>Returns true if queries may index much of an entry's writes without a charge. It is the same on all replicas.</summary>
    public bool IsBulk(Entry entry) => entry.Payload.Length > BulkEntryBytes && Catalog.HasDefinitions;

    public override bool DelaysQueriesIn(Entry entry) => HasLongBuild || IsBulk(entry);

    public override void BeginEntry(Entry entry, Features features, bool isOffThread)
    {
        Workspace.Features = features;
        if (!Catalog.IsPublished) Refresh();
        Charges.BeginEntry(entry.Index, IsBulk(entry));
        _isOffThread = isOffThread;
        if (Catalog.All.Count > 0) UpdateRoom();
        (_roomAtStart, _movedBytes) = (Room.All, 0);
    }

    public override long TakeCharges() => Charges.TakeCharges(Workspace.Features);

    /// <summary>Adds the work that no query of the entry was charged for to the <see cref="Debt"/>. No rollback can undo that.</summary>
    public override void EndCommands(Entry entry)
    {
        _roomAtStart = long.MaxValue;
        if (Charges.EndEntry() is var weight and > 0 && Catalog.HasDefinitions)
            _databases.StoreTable(IndexDebt.Table, Debt.Add(weight, entry.Index).Content, entry.Index, entry.Timestamp);
    }

    public override void EndEntry(bool mayBuild)
    {
        Refresh();
        if (_usage.MemoryBytes == 0 && _changed.Count == 0)
        {
            EndWork();
            return;
        }

        UpdateRoom();
        var work = _pacer.Plan(Pace, _isOffThread, addedWork: IndexReader.IndexingCost * Charges.UsedAllowance);
        var spent = ProcessBacklogs(IsPaused ? 0 : work, _isOffThread);

        // Under constant writes there are no steps between entries, so purging must keep up with eviction here.
        Purge(spent);
        for (var left = _isOffThread ? BacklogPacer.WaitMax(Pace) : 0; left > 0 && HasTooManyHidden; left -= SliceWork) Purge(SliceWork);
        MakeRoom(kept: null);

        // A large table is built in steps. While writes keep the indexes busy there are few of those, so the entries take a share.
        var idleWork = _unbuilt.Count > 0 && IsTableSmall ? Pace.EntryWork - spent : 0;
        Build(mayBuild && !IsPaused ? Math.Max(Math.Min(spent, BuildShareMax * Pace.EntryWork), idleWork) : 0);
        if (HasBacklog && _isOffThread) _pacer.OnWaitExceeded();
        EndWork();
    }

    public override bool Step(bool mayBuild, bool isOffThread = false)
    {
        Refresh();
        if (IsPaused) return false;
        var spent = ProcessBacklogs(Pace.StepWork, isOffThread);
        var rest = Math.Max(Math.Min(spent, Pace.StepWork), Pace.StepWork - spent);
        var hasWorked = Purge(rest) | Build(mayBuild ? rest : 0);
        EndWork();
        return hasWorked || spent > 0;
    }

    public override void LimitRemovals(KeyValueState state, List<Item> expired, int expiredIn, List<(Item Item, int Database)> evicted) =>
        _removals.Trim(state, expired, expiredIn, evicted);

    public override void Announce(OperationWriter proposal)
    {
        if (Catalog.All.Count == 0) return;
        foreach (var index in Unannounced.Take(AnnouncementsMax)) IndexState.Write(proposal, index);
        if (Debt is { Owed: > 0 } debt && HasSettled) IndexSettled.Write(proposal, debt);
    }

    /// <summary>
    /// Makes an index current for a query in the log, which has been charged for that. The query must get the same reply on every replica,
    /// so if this server lacks memory, it discards other indexes.
    /// </summary>
    /// <param name="bytesMax">The most memory of the index. It must be the same on all replicas.</param>
    /// <param name="countsAll">See <see cref="Core.Features.CountsWholeIndexes"/>.</param>
    /// <returns>False if the current index would be larger. No more of it is built than it takes to know that.</returns>
    public virtual bool TryComplete(LiveIndex index, long bytesMax, bool countsAll)
    {
        if (Charges.WasTooLarge(index)) return false;
        UpdateRoom();
        Reading.Work = DocumentValues.WorkMax;

        // An entry never waits for a file.
        if (index.Load is { IsAccepted: true } load) StartOver(index, load.HasEnded ? load.Result : null);
        while (!IsReadyForLog(index) && !(index.OnlyGrows && Bytes() > bytesMax))
        {
            var slice = SliceWork;
            if (index.HasHidden) Work(index, ref slice, static (LiveIndex one, ref long work) => one.Purge(ref work));
            else if (index.Building is null) Work(index, ref slice, static (LiveIndex one, ref long work) => one.Update(ref work));
            else Continue(OwnScanOf(index), ref slice);
            Schedule(index);
            MakeRoom(kept: index);
            Readers.Check();

            // The rest of the queue may shrink the index again. A new build only grows, so it finds the size within the limit.
            if (!index.OnlyGrows && Bytes() > Math.Max(bytesMax, Room.All)) Discard(index);
            if (index.UsesFile && LacksRoom()) StartOver(index);
        }

        Charges.OnQueried(index, Bytes() <= bytesMax ? Bytes() : null);
        return Charges.IsQueried(index);

        long Bytes() => countsAll ? index.Content.HeapBytes : index.Content.MemoryBytes;
    }

    /// <summary>Frees an index, which is then built again if it still exists.</summary>
    public void Discard(LiveIndex index)
    {
        // An index may fit although its file does not.
        index.IsLost |= !index.UsesFile;
        StartOver(index);
    }

    /// <summary>Notes a new index. If it counts as built, a query in the same entry is charged for the build.</summary>
    public void OnCreated(LiveIndex index, bool isBuilding)
    {
        Recount(index, before: default);
        if (!isBuilding) Charges.AddWork(index.WorstBuildBytes + (KeyTable.PartitionCount / IndexReader.IndexingCost));
    }

    /// <summary>Notes that a document of an index is about to change. An item is null if the key has no document.</summary>
    public virtual void OnChanging(LiveIndex index, Item? old, Item? item)
    {
        if (_usage.WorkingBytes > Workspace.BytesMax && (!index.OnlyGrows || index.WouldLoad(old)) && LacksRoom()) Discard(index);
        var before = index.Usage;
        index.OnChanging(old, item, isRemoved: IsRemoving && item is null);
        Recount(index, before);
        if (old is not null && index.KeepsWithoutCopy(old))
            _movedBytes += Math.Min(old.MemoryBytes, index.Usage.WorkingBytes - before.WorkingBytes);
        if (index.HasBacklog) Schedule(index);
    }

    /// <summary>Rule R34: a query in the log waits for the purge too, because servers have different hidden documents left.</summary>
    protected virtual bool IsReadyForLog(LiveIndex index) => index.IsCurrent;

    /// <summary>Lists an index for its backlog, or to be published.</summary>
    private void Schedule(LiveIndex index)
    {
        if (index.IsScheduled) return;
        index.IsScheduled = true;
        _changed.Add(index);
    }

    private void Refresh()
    {
        if (!Catalog.Refresh() && !_mustRecount) return;
        _mustRecount = false;

        // A build that has begun has a batch, so it ends before another one begins. After a restart, a new index that is waiting for room
        // must not take the room of one that has been serving.
        _unbuilt.Clear();
        _unbuilt.AddRange(Catalog.All.Where(static one => !one.Index.IsBuilt)
            .OrderByDescending(static one => one.Index.Progress).ThenBy(static one => one.IsNew));
        _hiding.RemoveAll(static index => !index.HasHidden);
        _announcer.Follow(Catalog.All);
        SetUsage(Catalog.All.Aggregate(default(IndexUsage), static (sum, listed) => sum.Replace(default, listed.Index.Usage)));
    }

    private void UpdateRoom()
    {
        if (_limits is not var (state, heap, limit, smallest, bytes)) return;
        (Room, Workspace.BytesMax) = (IndexRoom.Of(state, heap, limit, smallest, bytes), heap.LimitOf(HeapShare.Indexing));
    }

    /// <summary>Returns true if the indexes exceed their limit. It recomputes that first, because the data may have shrunk.</summary>
    private bool LacksRoom()
    {
        if (ClaimedBytes > Room.All) UpdateRoom();
        return ExceedsRoom;
    }

    private void EndWork()
    {
        Readers.Check();
        _limits?.Heap.Report(HeapShare.Indexing, WorkingBytes);
    }

    /// <summary>Processes backlogs, and publishes what is current. Returns the work done.</summary>
    private long ProcessBacklogs(long workMax, bool isOffThread)
    {
        (Reading.IsBlocking, Reading.Work) = (false, isOffThread ? DocumentValues.WorkMax : Pace.ReadingWork);
        if (_changed.Count == 0) return 0;
        var work = workMax;
        foreach (var index in _changed)
        {
            while (work > 0 && index.HasBacklog)
            {
                Work(index, ref work, static (LiveIndex one, ref long slice) => one.Update(ref slice));
                MakeRoom(kept: null);
                Readers.Check();
            }

            index.Publish();
            index.IsScheduled = index.HasBacklog;
        }

        _changed.RemoveAll(static index => !index.IsScheduled);
        if (_changed.Count == 0) _pacer.OnBacklogEnded();
        return workMax - work;
    }

    /// <summary>Purges hidden documents, and publishes their indexes again. Returns false if it did no work.</summary>
    private bool Purge(long workMax)
    {
        var work = workMax;
        while (work > 0 && _hiding is [var index, ..])
        {
            Work(index, ref work, static (LiveIndex one, ref long slice) => one.Purge(ref slice));
            Readers.Check();
            if (work <= 0 || !index.HasHidden) index.Publish();
        }

        return work < workMax;
    }

    /// <summary>Continues the builds that have room, and publishes what is current. Returns false if it did no work.</summary>
    private bool Build(long workMax)
    {
        if (_unbuilt.Count == 0 && !_lacksMemory) return false;
        var (work, lacksMemory) = (workMax, false);
        var isLoading = FollowLoads();
        foreach (var listed in _unbuilt)
        {
            var (index, room) = (listed.Index, RoomOf(listed));
            while (work > 0 && index.Building is not null && !isLoading)
            {
                if (Fits(index, room)) Continue(index.Scan ?? NewScanWith(listed), ref work);
                else if (!TryShrinkScan(index, ref work)) break;
            }

            lacksMemory |= index.MustBuild && !Fits(index, room);
            if (index.HasBacklog) Schedule(index);
            index.Publish();
        }

        _unbuilt.RemoveAll(static listed => listed.Index.IsBuilt);
        _lacksMemory = lacksMemory;
        return work < workMax;
    }

    /// <summary>Begins one scan for all indexes that wait for one, and have the same room.</summary>
    private KeyScan NewScanWith(ListedIndex first) => new(
        [.. _unbuilt.Where(one => one.IsNew == first.IsNew && one.Index.Building is { Scan: null }).Select(static one => one.Index)]);

    /// <summary>Takes an index out of a shared scan, because a query in the log has paid for no other.</summary>
    private KeyScan OwnScanOf(LiveIndex index)
    {
        if (index.Scan is { IsShared: false } scan) return scan;
        _mustRecount = true;
        return new KeyScan([index]);
    }

    private void Continue(KeyScan scan, ref long work)
    {
        if (scan.NextBusy(_usage.WorkingBytes, Workspace.BatchBytes) is not { } index) scan.Advance(ref work);
        else Work(index, ref work, static (LiveIndex one, ref long slice) => one.Build(ref slice));
    }

    /// <summary>
    /// Leaves the largest member of an index's scan to a later one, so that the smallest indexes are completed if not all have room. The
    /// last member gives up its saved index, which takes more memory than a build.
    /// </summary>
    private bool TryShrinkScan(LiveIndex index, ref long work)
    {
        var largest = index.Scan?.Members.Where(one => one != index).MaxBy(static one => one.Usage.TotalBytes);
        if (largest is null && !index.UsesFile) return false;
        if (largest is null || index.Usage.TotalBytes > largest.Usage.TotalBytes) largest = index;
        StartOver(largest);

        // An index that leaves must not begin another scan with the room that it has freed. The next Refresh puts it behind the members.
        work = largest == index ? 0 : work - _unbuilt.Count;
        return true;
    }

    /// <summary>Answers the offers of saved indexes, and takes those that have been read. Returns true if others are being read.</summary>
    private bool FollowLoads()
    {
        var isLoading = false;
        foreach (var listed in _unbuilt)
        {
            if (listed.Index is not { Load: { } load } index) continue;
            if (!load.IsAccepted) Answer(index, load, RoomOf(listed));
            else if (load.HasEnded) StartOver(index, load.Result);
            isLoading |= index.Load is not null;
        }

        return isLoading;
    }

    private void Answer(LiveIndex index, IndexLoad load, long room)
    {
        var before = index.Usage;
        var fits = _usage.MemoryBytes - before.MemoryBytes + load.Summary.Bytes <= room;
        if (fits && !load.HasEnded && index.Progress < ReplacedProgressMax) index.AcceptLoad();
        else index.RefuseLoad();
        Recount(index, before);
        _mustRecount = true;
    }

    private void StartOver(LiveIndex index, LoadedIndex? loaded = null)
    {
        var before = index.Usage;
        index.Discard(loaded);
        Recount(index, before);
        _mustRecount = true;
    }

    private long RoomOf(ListedIndex listed) => Math.Min(Room.Rebuilt, listed.IsNew ? Room.New : long.MaxValue);

    private bool Fits(LiveIndex index, long room) => _usage.MemoryBytes <= room || index.Table.Count == 0;

    /// <summary>Discards indexes until the rest has room: loading ones, then the largest, and last those that the entry queried.</summary>
    private void MakeRoom(LiveIndex? kept)
    {
        if (!LacksRoom()) return;
        var others = Catalog.All.Select(static listed => listed.Index).Where(index => index != kept && !index.IsEmpty);
        var ordered = others.OrderBy(Charges.IsQueried).ThenByDescending(static one => one.UsesFile);
        foreach (var index in ordered.ThenByDescending(static one => one.Usage.TotalBytes))
            if (ExceedsRoom) Discard(index);
    }

    /// <summary>Does one slice of some work, and subtracts it.</summary>
    private void Work(LiveIndex index, ref long work, IndexWork perform)
    {
        var (before, slice) = (index.Usage, Math.Min(work, SliceWork));
        work -= slice;
        (_slices, _working) = (_slices + 1, index.Name);
        perform(index, ref slice);
        _working = null;
        work = Reading.IsBlocking ? Math.Min(0, slice) : work + slice;
        Recount(index, before);
    }

    /// <summary>Updates the sums over all indexes after one has changed.</summary>
    private void Recount(LiveIndex index, in IndexUsage before)
    {
        var after = index.Usage;
        if (after.WorkingBytes < before.WorkingBytes) _movedBytes = Math.Max(0, _movedBytes - before.WorkingBytes + after.WorkingBytes);
        if (before.HiddenBytes == 0 && after.HiddenBytes > 0) _hiding.Add(index);
        if (before.HiddenBytes > 0 && after.HiddenBytes == 0) _hiding.Remove(index);
        SetUsage(_usage.Replace(before, after));
    }

    private void SetUsage(in IndexUsage usage)
    {
        _usage = usage;
        Volatile.Write(ref _memoryBytes, usage.MemoryBytes);
        Volatile.Write(ref _expectedBytes, usage.ExpectedBytes);
    }
}
