using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Decides when the indexes of one replica are updated and built (rule R34): within a budget at the end of each entry, in steps between
/// entries, and completely before a query in the log. The <see cref="BuildQueue"/> orders the builds, <see cref="IndexMemory"/> limits
/// them, and <see cref="IndexCharges"/> has what all replicas agree on. Used by the thread that applies entries, apart from the members
/// that say otherwise.
/// </summary>
internal class IndexMaintainer : DerivedState
{
    /// <summary>The work between two checks of the memory limit. It adds up to 2 MiB to an index.</summary>
    private const long SliceWork = 200_000;

    /// <summary>A build gets as much work as the backlogs before it, up to this many times <see cref="IndexPace.EntryWork"/>.</summary>
    private const int BuildShareMax = 16;

    /// <summary>Indexing this much text takes up to 100 ms.</summary>
    private const int BulkEntryBytes = 64 * 1024;

    /// <summary>The most indexes whose state one proposal announces, so that it stays small.</summary>
    private const int AnnouncementsMax = 64;

    /// <summary>How long a replay waits for the offer of saved indexes, and for their files to be read.</summary>
    private static readonly TimeSpan OfferWaitMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReadWaitMax = TimeSpan.FromMinutes(5);

    private readonly Databases _databases;
    private readonly IndexMemory _memory;
    private readonly BuildQueue _builds;
    private readonly RemovalPacer _removals = new();
    private readonly BacklogPacer _pacer = new();
    private readonly IndexAnnouncer _announcer = new();

    /// <summary>The indexes that may have a backlog, or are not published.</summary>
    private readonly List<LiveIndex> _changed = [];

    /// <summary>The name of the index in <see cref="Work"/>, and the number of calls so far.</summary>
    private volatile byte[]? _working;
    private long _slices;

    private bool _isOffThread;
    private bool _mustRecount;
    private volatile bool _isClosed;
    private volatile bool _areFilesOffered;

    public IndexMaintainer(Databases databases, KeyHash hash)
    {
        _databases = databases;
        Workspace = new IndexWorkspace(new KeyComparer(hash), databases.Writer.Pool);
        _memory = new IndexMemory(Workspace, ceiling => _mustRecount |= _announcer.TrySetCeiling(ceiling));
        _builds = new BuildQueue(this, _memory);
        Catalog = new IndexCatalog(databases, Workspace.Comparer, this);
        Charges = new IndexCharges(databases);
        Readers = new ReaderGuard(databases);
    }

    public delegate void IndexWork(LiveIndex index, ref long work);

    public IndexCatalog Catalog { get; }

    public IndexCharges Charges { get; }

    public IndexWorkspace Workspace { get; }

    public ReaderGuard Readers { get; }

    public ReadingLimit Reading => Workspace.Reading;

    public IndexDebt Debt => Charges.Debt;

    public IndexPace Pace { get; set; } = IndexPace.Default;

    public IndexMemoryLimits MemoryLimits
    {
        get => _memory.MemoryLimits;
        set => _memory.MemoryLimits = value;
    }

    public override long MemoryBytes => _memory.MemoryBytes;

    public override long ExpectedBytes => _memory.ExpectedBytes;

    public override bool IsBuilt => Catalog.All.All(static listed => listed.Index.IsBuilt);

    public override bool ReadsValues
    {
        get
        {
            if (!Catalog.IsPublished || _mustRecount) Refresh();
            return !_builds.IsEmpty || HasBacklog;
        }
    }

    public override RunningStep Running => _working is { } name ? new() { Index = name, Slice = Volatile.Read(ref _slices) } : default;

    public override bool DelaysEntries => HoldsWrites || IsCrowded;

    public override bool NeedsLongStep => Reading.IsBlocking;

    public override TimeSpan FileWaitMax => _builds.IsEmpty ? TimeSpan.Zero
        : !_areFilesOffered ? OfferWaitMax
        : _builds.AwaitsFile ? ReadWaitMax
        : TimeSpan.Zero;

    /// <inheritdoc cref="BuildQueue.LacksMemory"/>
    public bool LacksMemory => _builds.LacksMemory;

    /// <inheritdoc cref="IndexMemory.WorkingBytes"/>
    public long WorkingBytes => _memory.WorkingBytes;

    /// <summary>True once the state has been replaced. For any thread.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>True if an entry has left work that its budget did not cover.</summary>
    public bool HasBacklog => _changed.Count > 0 && _changed.Exists(static index => index.HasBacklog);

    /// <summary>The bytes of further documents that may expire or be evicted now. At least 1 if no work is pending.</summary>
    public long FreeBytesForRemovals => _memory.NextToPurge is null && !HasBacklog ? Math.Max(1, _memory.FreeBytes) : _memory.FreeBytes;

    /// <summary>
    /// True if the next entry should wait for the backlog, so that writes are no faster than their indexing. It waits for hidden
    /// documents only if they exceed their limit.
    /// </summary>
    public bool HoldsWrites => (HasBacklog && _pacer.HoldsWrites) || _memory.HasTooManyHidden;

    /// <inheritdoc cref="PrefixRouter.IsCrowded"/>
    public bool IsCrowded => _databases.First.Table.Observer is PrefixRouter { IsCrowded: true };

    /// <summary>True if queries in the log may have to finish a long build or backlog first, or many short builds.</summary>
    public bool HasLongBuild
    {
        get
        {
            if (!Catalog.IsPublished || _mustRecount) Refresh();
            return _pacer.IsBacklogLong || _memory.Usage.HiddenBytes > Pace.InlineTableBytes || _builds.IsLongerThan(Pace.InlineTableBytes);
        }
    }

    /// <summary>What this server must log about its indexes if it is the leader's.</summary>
    public IEnumerable<IndexAnnouncement> Unannounced => _announcer.Pending;

    /// <summary>True if this server has no backlog, and has announced every index that it has discarded.</summary>
    public bool HasSettled => !HasBacklog && !Unannounced.Any(static announcement => announcement.IsLoss);

    private bool IsTableSmall => _databases.First.Table.ItemMemory.Bytes <= Pace.InlineTableBytes;

    public override long BytesOf(Item item) => _databases.First.Table.Observer is PrefixRouter router ? router.BytesOf(item) : 0;

    public override void SetLimits(KeyValueState state, HeapTable heap, MemoryLimit limit, HeapLimit smallest)
    {
        Readers.CountIn(heap);
        _memory.SetLimits(state, heap, limit, smallest);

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
        _memory.Close();
        _isClosed = true;
        Readers.CountIn(new HeapTable());
    }

    /// <summary>Returns true if queries may index much of an entry's writes without a charge. It is the same on all replicas.</summary>
    public bool IsBulk(Entry entry) => entry.Payload.Length > BulkEntryBytes && Catalog.HasDefinitions;

    public override bool DelaysQueriesIn(Entry entry) => HasLongBuild || IsBulk(entry);

    public override void BeginEntry(Entry entry, Features features, bool isOffThread)
    {
        Workspace.Features = features;
        Workspace.LastEntry = entry.Index;
        if (!Catalog.IsPublished) Refresh();
        Charges.BeginEntry(entry.Index, IsBulk(entry));
        _isOffThread = isOffThread;
        if (Catalog.All.Count > 0) _memory.UpdateLimits();
        _memory.BeginCommands();
    }

    public override long TakeCharges() => Charges.TakeCharges(Workspace.Features);

    /// <summary>Adds the work that no query of the entry was charged for to the <see cref="Debt"/>. No rollback can undo that.</summary>
    public override void EndCommands(Entry entry)
    {
        _memory.EndCommands();
        if (Charges.EndEntry() is var weight and > 0 && Catalog.HasDefinitions)
            _databases.StoreTable(IndexDebt.Table, Debt.Add(weight, entry.Index).Content, entry.Index, entry.Timestamp);
    }

    public override void EndEntry(bool mayBuild)
    {
        Refresh();
        if (_memory.Usage.MemoryBytes == 0 && _changed.Count == 0)
        {
            EndWork();
            return;
        }

        _memory.UpdateLimits();
        var work = _pacer.Plan(Pace, _isOffThread, addedWork: IndexReader.IndexingCost * Charges.UsedAllowance);
        var spent = ProcessBacklogs(IsPaused ? 0 : work, _isOffThread);

        // Under constant writes there are no steps between entries, so purging must keep up with eviction here.
        Purge(spent);
        var workMax = _isOffThread ? BacklogPacer.WaitMax(Pace) : 0;
        for (var left = workMax; left > 0 && _memory.HasTooManyHidden; left -= SliceWork) Purge(SliceWork);
        MakeRoom(kept: null);

        // A large table is built in steps. While writes keep the indexes busy there are few of those, so the entries take a share.
        var idleWork = !_builds.IsEmpty && IsTableSmall ? Pace.EntryWork - spent : 0;
        _builds.Build(mayBuild && !IsPaused ? Math.Max(Math.Min(spent, BuildShareMax * Pace.EntryWork), idleWork) : 0);
        if (HasBacklog && _isOffThread) _pacer.OnWaitExceeded();
        EndWork();
    }

    public override bool Step(bool mayBuild, bool isOffThread = false)
    {
        Refresh();
        if (IsPaused) return false;
        var spent = ProcessBacklogs(Pace.StepWork, isOffThread);
        var rest = Math.Max(Math.Min(spent, Pace.StepWork), Pace.StepWork - spent);
        var hasWorked = Purge(rest) | _builds.Build(mayBuild ? rest : 0);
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
        _memory.UpdateLimits();
        Reading.Work = DocumentValues.WorkMax;

        // An entry that has begun never waits for a file.
        if (index.Load is { IsAccepted: true } load) StartOver(index, load.HasEnded ? load.Result : null);
        while (!IsReadyForLog(index) && !(index.OnlyGrows && Bytes() > bytesMax))
        {
            var slice = SliceWork;
            if (index.HasHidden) Work(index, ref slice, static (LiveIndex one, ref long work) => one.Purge(ref work));
            else if (index.Building is null) Work(index, ref slice, static (LiveIndex one, ref long work) => one.Update(ref work));
            else _builds.BuildAlone(index, ref slice);
            Schedule(index);
            MakeRoom(kept: index);
            Readers.Check();

            // The rest of the queue may shrink the index again. A new build only grows, so it finds the size within the limit.
            if (!index.OnlyGrows && Bytes() > Math.Max(bytesMax, MemoryLimits.All)) Discard(index);
            if (index.UsesFile && _memory.LacksMemory()) StartOver(index);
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
        _memory.Recount(index, before: default);
        if (!isBuilding) Charges.AddWork(index.WorstBuildBytes + (KeyTable.PartitionCount / IndexReader.IndexingCost));
    }

    /// <summary>Notes that a document of an index is about to change. An item is null if the key has no document.</summary>
    public virtual void OnChanging(LiveIndex index, Item? old, Item? item)
    {
        var mayGrow = _memory.Usage.WorkingBytes > Workspace.BytesMax && (!index.OnlyGrows || index.WouldLoad(old));
        if (mayGrow && _memory.LacksMemory()) Discard(index);
        var before = index.Usage;
        index.OnChanging(old, item, isRemoved: IsRemoving && item is null);
        _memory.Recount(index, before);
        if (old is not null && index.KeepsWithoutCopy(old))
            _memory.OnMoved(Math.Min(old.MemoryBytes, index.Usage.WorkingBytes - before.WorkingBytes));
        if (index.HasBacklog) Schedule(index);
    }

    /// <summary>Rule R34: a query in the log waits for the purge too, because servers have different hidden documents left.</summary>
    protected virtual bool IsReadyForLog(LiveIndex index) => index.IsCurrent;

    /// <summary>Lists an index for its backlog, or to be published.</summary>
    public void Schedule(LiveIndex index)
    {
        if (index.IsScheduled) return;
        index.IsScheduled = true;
        _changed.Add(index);
    }

    /// <summary>Notes that each index with a saved file has got its <see cref="LiveIndex.Load"/>. For any thread.</summary>
    public void OnFilesOffered() => _areFilesOffered = true;

    /// <summary>Has the queue of builds and the sums of memory computed again before their next use.</summary>
    public void Invalidate() => _mustRecount = true;

    private void Refresh()
    {
        if (!Catalog.Refresh() && !_mustRecount) return;
        _mustRecount = false;
        _builds.Follow(Catalog.All);
        _announcer.Follow(Catalog.All);
        _memory.RecountAll(Catalog.All);
    }

    /// <summary>Discards other indexes until the rest fits into memory.</summary>
    private void MakeRoom(LiveIndex? kept)
    {
        if (!_memory.LacksMemory()) return;
        var others = Catalog.All.Select(static listed => listed.Index).Where(index => index != kept);
        foreach (var index in _memory.ChooseToDiscard(others, Charges)) Discard(index);
    }

    private void EndWork()
    {
        Readers.Check();
        _memory.Report();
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
        while (work > 0 && _memory.NextToPurge is { } index)
        {
            Work(index, ref work, static (LiveIndex one, ref long slice) => one.Purge(ref slice));
            Readers.Check();
            if (work <= 0 || !index.HasHidden) index.Publish();
        }

        return work < workMax;
    }

    public void StartOver(LiveIndex index, LoadedIndex? loaded = null)
    {
        var before = index.Usage;
        index.Discard(loaded);
        _memory.Recount(index, before);
        _mustRecount = true;
    }

    /// <summary>Does one slice of some work, and subtracts it.</summary>
    public void Work(LiveIndex index, ref long work, IndexWork perform)
    {
        var (before, slice) = (index.Usage, Math.Min(work, SliceWork));
        work -= slice;
        (_slices, _working) = (_slices + 1, index.Name);
        perform(index, ref slice);
        _working = null;
        work = Reading.IsBlocking ? Math.Min(0, slice) : work + slice;
        _memory.Recount(index, before);
    }
}
