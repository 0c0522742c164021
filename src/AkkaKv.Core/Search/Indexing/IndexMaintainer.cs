using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Decides when the indexes of one replica are updated and built (rule R34): within a budget at the end of each entry, in steps between
/// entries, and completely before a query in the log. Used by the thread that applies entries, apart from the members that say otherwise.
/// </summary>
internal sealed class IndexMaintainer
{
    /// <summary>An entry may write this many bytes of documents, old and new, before its queries pay for indexing them.</summary>
    private const long FreeBytes = 2 * Limits.EntryBytesTarget;

    /// <summary>Off the replica's thread, backlogs are worked off at once when they have this many bytes together.</summary>
    private const long BacklogBytesMax = 32 * 1024 * 1024;

    /// <summary>Builds leave <see cref="IndexRoom.All"/> divided by this number to later writes.</summary>
    private const int ReserveDivisor = 16;

    /// <summary>The ceiling is announced again when it has changed by itself divided by this number.</summary>
    private const int CeilingToleranceDivisor = 16;

    private readonly Databases _databases;

    /// <summary>The indexes that may have a backlog, or are not published.</summary>
    private readonly List<LiveIndex> _changed = [];

    /// <summary>The indexes that were not built when they were last looked at.</summary>
    private readonly List<ListedIndex> _unbuilt = [];

    /// <summary>The indexes that are lost, or that the <see cref="IndexTable"/> lists as being built or with another ceiling.</summary>
    private List<ListedIndex> _unannounced = [];

    private long _ceiling = long.MaxValue;
    private long _memoryBytes;
    private long _backlogBytes;
    private bool _isOffThread;
    private bool _mustRecount;
    private volatile bool _lacksMemory;

    public IndexMaintainer(Databases databases, KeyHash hash) =>
        (_databases, Catalog) = (databases, new IndexCatalog(databases, new KeyComparer(hash), this));

    public IndexCatalog Catalog { get; }

    public IndexPace Pace { get; set; } = IndexPace.Default;

    public IndexRules Rules { get; set; } = IndexRules.Default;

    public IndexRoom Room
    {
        get;
        set
        {
            field = value;
            if (Math.Abs(value.Ceiling - _ceiling) > _ceiling / CeilingToleranceDivisor) (_ceiling, _mustRecount) = (value.Ceiling, true);
        }
    } = IndexRoom.Unlimited;

    /// <summary>The memory of all indexes, as far as they are built. For any thread.</summary>
    public long MemoryBytes => Volatile.Read(ref _memoryBytes);

    /// <summary>True if a build is paused for lack of <see cref="Room"/>. For any thread.</summary>
    public bool LacksMemory => _lacksMemory;

    /// <summary>
    /// The <see cref="IndexingWeight"/> of the current entry's writes and small builds for which no query has paid. It is the same on all
    /// replicas, however far their builds have come.
    /// </summary>
    public long UnpaidBytes { get; private set; }

    /// <summary>True if an entry has left work that its budget did not cover.</summary>
    public bool HasBacklog => _changed.Count > 0 && _changed.Exists(static index => index.HasBacklog);

    /// <inheritdoc cref="PrefixRouter.IsCrowded"/>
    public bool IsCrowded => _databases.First.Table.Observer is PrefixRouter { IsCrowded: true };

    /// <summary>True if queries in the log may have to finish a long build first, or many short ones.</summary>
    public bool HasLongBuild
    {
        get
        {
            if (!Catalog.IsPublished || _mustRecount) Refresh();
            return _unbuilt.Count > 0 && _unbuilt.Sum(static listed => listed.Index.BuildBytes) > Pace.InlineTableBytes;
        }
    }

    /// <summary>
    /// The indexes that the <see cref="IndexTable"/> does not list as this server has them. Each has this server's ceiling, or 0 if lost.
    /// </summary>
    public IEnumerable<ListedIndex> Unannounced => _unannounced.Count == 0 ? [] : _unannounced.Select(StateOf).OfType<ListedIndex>();

    /// <summary>The charge for the writes of the running command, see <see cref="IndexingWeight.ChargeFor"/>.</summary>
    public long WriteCharge { get; set; }

    private bool IsTableSmall => _databases.First.Table.ItemMemory.Bytes <= Pace.InlineTableBytes;

    /// <param name="isOffThread">True if the entry is applied off the replica's thread, and may take its time.</param>
    public void BeginEntry(bool isOffThread)
    {
        if (!Catalog.IsPublished) Refresh();
        (UnpaidBytes, WriteCharge, _isOffThread) = (-FreeBytes, 0, isOffThread);
    }

    /// <param name="mayBuild">False while an old log is replayed, which is faster without indexes.</param>
    public void EndEntry(bool mayBuild)
    {
        Refresh();
        Advance(_isOffThread ? long.MaxValue : Pace.EntryWork, mayBuild && _unbuilt.Count > 0 && IsTableSmall);
    }

    /// <summary>Does a little work between entries. Returns false if there was none.</summary>
    public bool Step(bool mayBuild)
    {
        Refresh();
        return Advance(Pace.StepWork, mayBuild);
    }

    /// <summary>
    /// Makes an index current for a query in the log, which has paid the <see cref="UnpaidBytes"/>. The query must get the same reply on
    /// every replica, so it is the other indexes that give way if there is no room.
    /// </summary>
    /// <param name="bytesMax">The most memory of the index. It must be the same on all replicas.</param>
    /// <returns>False if the current index would be larger. No more of it is built than it takes to know that.</returns>
    public bool TryComplete(LiveIndex index, long bytesMax)
    {
        var work = long.MaxValue;
        foreach (var changed in _changed)
            if (changed != index && changed.HasBacklog) WorkOff(changed, ref work);
        if (!Rules.UsesLoggedCeiling) bytesMax = Room.All;
        while (!index.IsCurrent && !(index.OnlyGrows && index.Content.MemoryBytes > bytesMax))
        {
            var slice = Pace.EntryWork;
            Work(index, ref slice, builds: true);
            if (_memoryBytes > Room.All) MakeRoomFor(index);

            // The rest of the queue may shrink the index again. A build from the start tells without exceeding the limit.
            if (!index.OnlyGrows && index.Content.MemoryBytes > Math.Max(bytesMax, Room.All)) Discard(index);
        }

        UnpaidBytes = Math.Min(UnpaidBytes, 0);
        return index.Content.MemoryBytes <= bytesMax;
    }

    /// <summary>Frees an index, which is then built again if it still exists.</summary>
    public void Discard(LiveIndex index)
    {
        var before = index.Content.MemoryBytes;
        _backlogBytes -= index.BacklogBytes;
        index.Discard();
        Volatile.Write(ref _memoryBytes, _memoryBytes + index.Content.MemoryBytes - before);
        (index.IsLost, _mustRecount) = (true, true);
    }

    /// <summary>Notes a new index that counts as built, so that a query in the same entry pays for the build.</summary>
    public void OnCreated(LiveIndex index) => UnpaidBytes += index.BuildBytes + (KeyTable.PartitionCount / IndexReader.IndexingCost);

    /// <summary>Notes that a document of an index is about to change. An item is null if the key has no document.</summary>
    public void OnChanging(LiveIndex index, Item? old, Item? item)
    {
        if (!Rules.FollowsRollbacks && _databases.UndoLog.IsRollingBack) return;
        var document = (item ?? old)!;
        if (!index.IsDropped) UnpaidBytes += index.Weight.Of(documents: 1, (old?.MemoryBytes ?? 0) + (item?.MemoryBytes ?? 0));

        // A queued key's item may be half changed.
        var work = long.MaxValue;
        if (_isOffThread && _backlogBytes > BacklogBytesMax && !index.IsQueued(document.Key)) WorkOff(index, ref work);
        if (index.BacklogBytes > 0 && _backlogBytes > Math.Max(BacklogBytesMax, Room.All - _memoryBytes)) Discard(index);
        _backlogBytes -= index.BacklogBytes;
        index.OnChanging(document.Key, document.Hash, old);
        _backlogBytes += index.BacklogBytes;
        NoteBacklog(index);
    }

    /// <summary>Charges the running command for a write, unless a rollback causes it.</summary>
    public void Charge(long elements) => WriteCharge += _databases.UndoLog.IsRollingBack ? 0 : elements;

    private ListedIndex? StateOf(ListedIndex listed) =>
        listed.BuildingSince != LogIndex.Zero ? (listed.Index.IsBuilt ? listed with { Ceiling = _ceiling } : null)
        : listed.Index.IsLost ? listed with { Ceiling = 0 }
        : listed.Ceiling != _ceiling ? listed with { Ceiling = _ceiling }
        : null;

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
        _unannounced = [.. Catalog.All.Where(listed => listed.BuildingSince != LogIndex.Zero || StateOf(listed) is not null)];
        Volatile.Write(ref _memoryBytes, Catalog.All.Sum(static listed => listed.Index.Content.MemoryBytes));
        _backlogBytes = Catalog.All.Sum(static listed => listed.Index.BacklogBytes);
        return true;
    }

    /// <summary>Works off backlogs, continues builds, and publishes what is current. Returns false if there was nothing to do.</summary>
    private bool Advance(long workMax, bool mayBuild)
    {
        if (_changed.Count == 0 && _unbuilt.Count == 0) return false;
        var work = workMax;
        foreach (var index in _changed)
        {
            WorkOff(index, ref work);
            index.Publish(Rules);
            index.IsScheduled = index.HasBacklog;
        }

        _changed.RemoveAll(static index => !index.IsScheduled);

        // Writes wait for backlogs only, however many small indexes are new.
        var (hasWorked, lacksMemory) = (work < workMax, false);
        work = workMax = Math.Min(work, Math.Max(Pace.EntryWork, Pace.StepWork));
        foreach (var (_, index, buildingSince) in _unbuilt)
        {
            var room = Math.Min(Room.All - (Room.All / ReserveDivisor), buildingSince == LogIndex.Zero ? long.MaxValue : Room.New);
            var fits = _memoryBytes <= room || index.Table.Count == 0;
            lacksMemory |= !fits;
            if (mayBuild && fits && work > 0) Work(index, ref work, builds: true);
            NoteBacklog(index);
            index.Publish(Rules);
        }

        _unbuilt.RemoveAll(static listed => listed.Index.IsBuilt);
        _lacksMemory = lacksMemory;
        return hasWorked || work < workMax;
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
        foreach (var (_, other, _) in Catalog.All)
            if (_memoryBytes > Room.All && other != index && other.Content.LastId > 0) Discard(other);
    }

    private void Work(LiveIndex index, ref long work, bool builds)
    {
        if (!builds && !index.HasBacklog) return;
        var before = index.Content.MemoryBytes;
        _backlogBytes -= index.BacklogBytes;
        if (builds) index.Build(ref work);
        else index.Update(ref work);
        _backlogBytes += index.BacklogBytes;
        Volatile.Write(ref _memoryBytes, _memoryBytes + index.Content.MemoryBytes - before);
    }
}
