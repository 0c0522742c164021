using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Computes what the commands of the current entry are charged for indexing (rule R34). Writes only queue their keys, but a query in the
/// log must index all earlier writes before it runs, so that work counts against the query's budget.
/// </summary>
/// <remarks>
/// A charge decides whether a command fails, so it must be the same on all replicas. It is therefore an estimate from the data and the
/// definitions, an <see cref="IndexingWeight"/>, and never the work that this server has left. Each entry has an <see cref="Allowance"/>
/// that is not charged. Much more work than that is carried over to later entries as the <see cref="IndexDebt"/>.
/// </remarks>
internal sealed class IndexCharges(Databases databases)
{
    /// <summary>A write is not charged for this many indexes. Queueing its key in each further one costs some elements.</summary>
    private const int UnchargedIndexes = 4;
    private const int QueueCost = 32;

    /// <summary>Finding an index with a prefix of the key costs this many elements, even if it is for another type.</summary>
    private const int LookupCost = 4;

    /// <summary>The memory of an empty <see cref="LiveIndex"/>.</summary>
    private const int OpenBytes = 16 * 1024;

    /// <summary>A query that may run on the replica's thread gets the allowance divided by this number.</summary>
    private const int OnThreadDivisor = 16;

    private readonly SystemTableReference _debt = new(databases, IndexDebt.Table);

    /// <summary>The memory that each queried index had; null if it was too large.</summary>
    private readonly Dictionary<LiveIndex, long?> _queried = [];

    /// <summary>The hashes of the keys that the entry has written more than once, and since its last query.</summary>
    private readonly SortedSet<ulong> _rewritten = [];
    private long _queriedBytes;
    private long _allowance;
    private LogIndex _entry;
    private bool _isBulk;

    /// <summary>The work that no query has been charged for, minus the allowance. It excludes <see cref="LargeWrites"/>.</summary>
    private long _uncharged;
    private bool _hasChargedDebt;
    private long _queueingCost;
    private long _lookupCost;

    public IndexDebt Debt => IndexDebt.Of(_debt.Find());

    /// <summary>The writes of large documents since the entry's last query.</summary>
    public LargeDocumentWrites LargeWrites { get; } = new(databases.Loads);

    /// <summary>The work per entry that no query is charged for. It covers replacing as much text as a batch of requests holds.</summary>
    public long Allowance => databases.Budget.WorkBytes / 2 * IndexingWeight.TextFactor;

    /// <summary>The part of the entry's work that its allowance has covered.</summary>
    public long UsedAllowance => _allowance + Math.Min(0, _uncharged);

    /// <summary>The weight that writes have added to documents so far. Removals do not reduce it. It differs between replicas.</summary>
    public long AddedWeight { get; private set; }

    /// <summary>The number of writes that have not made their documents smaller. It differs between replicas.</summary>
    public long GrowingWrites { get; private set; }

    /// <summary>Resets the counters for the next entry.</summary>
    /// <param name="isBulk">See <see cref="IndexMaintainer.IsBulk"/>.</param>
    public void BeginEntry(LogIndex entry, bool isBulk)
    {
        _allowance = Allowance;
        (_entry, _isBulk) = (entry, isBulk);
        _uncharged = -_allowance;
        _hasChargedDebt = false;
        _queueingCost = 0;
        _lookupCost = 0;
        _queriedBytes = 0;
        _queried.Clear();
        ForgetWrites();
    }

    /// <summary>Returns the work to add to the <see cref="Debt"/>: 0 unless the entry has left over twice its allowance.</summary>
    public long EndEntry()
    {
        var mayLeaveDebt = _uncharged + LargeWrites.WorstWeight > _allowance;
        AddWork(mayLeaveDebt ? LargeWrites.Measure(_entry, isLarge: false) : LargeWrites.WorstWeight);
        ForgetWrites();
        return _uncharged > _allowance ? _uncharged : 0;
    }

    public void AddWork(long weight) => _uncharged = Math.Min(IndexDebt.Max, _uncharged + weight);

    /// <summary>Notes that a key is about to change. An item is null if the key is absent.</summary>
    /// <param name="indexes">The indexes with a prefix of the key. Replicas differ in the dropped ones among them.</param>
    public void AddWrite(KeyTable table, List<LiveIndex> indexes, Item? old, Item? item)
    {
        var found = 0;
        var count = 0;
        var before = 0L;
        var after = 0L;
        foreach (var index in indexes)
        {
            if (index.IsDropped) continue;
            found++;
            var type = index.Definition.KeyType;
            if (old?.Type != type && item?.Type != type) continue;
            count++;
            if (old?.Type == type) before += index.Weight.WorstOfDocument(old.MemoryBytes);
            if (item?.Type == type) after += index.Weight.WorstOfDocument(item.MemoryBytes);
        }

        _lookupCost += LookupCost * (long)Math.Max(0, found - UnchargedIndexes);
        if (count == 0) return;
        if (!databases.UndoLog.IsRollingBack) databases.Loads.CountKept(old ?? item, holders: count);
        _queueingCost += QueueCost * (long)Math.Max(0, count - UnchargedIndexes);

        // Only the last version is indexed, so a repeated write of a key adds only its growth. Equal versions show that this entry has
        // written the key before, so a first write needs no lookup in the set.
        var isRepeated = old is not null && old.Type == item?.Type && old.Version == item.Version && !_rewritten.Add(item.Hash);
        var weight = isRepeated ? Math.Max(0, after - before) : before + after;
        if (after >= before) (AddedWeight, GrowingWrites) = (AddedWeight + after - before, GrowingWrites + 1);
        if (!LargeWrites.TryAdd(table, old, item, weight)) AddWork(weight);
    }

    /// <summary>Returns what the running command must be charged for queueing its keys, in elements.</summary>
    public long TakeCharges(Features features)
    {
        var elements = _queueingCost + (features.ChargesAllWork ? _lookupCost : 0);
        (_queueingCost, _lookupCost) = (0, 0);
        return elements;
    }

    /// <summary>Charges a query for the time and memory of indexing the writes before it. Returns false if it exceeds the budget.</summary>
    /// <param name="isLarge">True in a large command (rule R27).</param>
    public bool TryChargeBacklog(WorkBudget budget, bool isLarge)
    {
        const int WeightPerByte = 4;

        // The counters change only on success. A query over its budget indexes nothing, and its script or transaction is rolled back.
        var uncharged = _uncharged + LargeWrites.Measure(_entry, isLarge);
        var unusableAllowance = isLarge || _isBulk ? 0 : _allowance - (_allowance / OnThreadDivisor);
        var weight = Math.Max(0, uncharged + unusableAllowance) + (_hasChargedDebt ? 0 : Debt.Owed);
        if (!budget.Visit(IndexReader.IndexingCost * weight) || !budget.Allocate(weight / WeightPerByte)) return false;
        (_uncharged, _hasChargedDebt) = (Math.Min(uncharged, -unusableAllowance), true);
        ForgetWrites();
        return true;
    }

    /// <summary>
    /// Adds the build of an index to the work of the entry's first query of it, and charges for holding it: an index that a script has
    /// created and dropped stays in the catalog's lists until the entry ends. Returns false if that exceeds the query's budget.
    /// </summary>
    public bool TryChargeFirstQuery(LiveIndex index, bool isBuilding, Features features, WorkBudget budget)
    {
        if (_queried.ContainsKey(index)) return true;
        if (isBuilding) AddWork(index.WorstBuildBytes);
        if (features.ChargesAllWork)
        {
            // Each swap of databases in a script makes another index, so their memory must add up over its queries.
            databases.UndoLog.Reserve(OpenBytes + index.Definition.ObjectBytes);
            budget.Compare(index.Definition.ObjectBytes);
        }

        return budget.Visit(_queried.Count) && budget.Allocate(OpenBytes + index.Definition.ParsedBytes);
    }

    /// <summary>Returns the memory of the other indexes that the entry has queried. They must all fit into memory together.</summary>
    public long BytesBeside(LiveIndex index) => _queriedBytes - (_queried.GetValueOrDefault(index) ?? 0);

    public bool IsQueried(LiveIndex index) => _queried.GetValueOrDefault(index) is not null;

    public bool WasTooLarge(LiveIndex index) => _queried.TryGetValue(index, out var bytes) && bytes is null;

    /// <param name="bytes">The memory of the current index; null if it is too large.</param>
    public void OnQueried(LiveIndex index, long? bytes) => (_queriedBytes, _queried[index]) = (BytesBeside(index) + (bytes ?? 0), bytes);

    private void ForgetWrites()
    {
        LargeWrites.Clear();
        _rewritten.Clear();
    }
}
