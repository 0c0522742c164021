using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// What the current entry has done to the indexes, and what its queries have paid for (rule R34). All charges are the same on all replicas,
/// however far their builds have come. Work is an <see cref="IndexingWeight"/>.
/// </summary>
internal sealed class IndexLedger(Databases databases)
{
    /// <summary>A write is not charged for this many indexes. Queueing its key in each further one costs some elements.</summary>
    private const int FreeIndexes = 4;
    private const int QueueCost = 32;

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

    /// <summary>The work that no query has paid for, apart from <see cref="LargeWrites"/>; negative within the allowance.</summary>
    private long _unpaid;
    private bool _hasPaidDebt;
    private long _elements;

    public IndexDebt Debt => IndexDebt.Of(_debt.Find());

    /// <summary>The writes of large documents since the entry's last query.</summary>
    public LargeDocumentWrites LargeWrites { get; } = new();

    /// <summary>The free work of each entry, which covers replacing as much text as a batch of requests holds.</summary>
    public long Allowance => databases.Budget.WorkBytes / 2 * IndexingWeight.TextFactor;

    /// <summary>The part of the entry's work that its allowance has covered.</summary>
    public long FreeWork => _allowance + Math.Min(0, _unpaid);

    /// <summary>The weight that writes have added to documents so far. Removals do not reduce it. It differs between replicas.</summary>
    public long AddedWeight { get; private set; }

    /// <summary>The number of writes that have not made their documents smaller. It differs between replicas.</summary>
    public long GrowingWrites { get; private set; }

    /// <summary>Gives the entry its <see cref="Allowance"/>.</summary>
    /// <param name="isBulk">See <see cref="IndexMaintainer.IsBulk"/>.</param>
    public void BeginEntry(LogIndex entry, bool isBulk)
    {
        _allowance = Allowance;
        (_entry, _isBulk) = (entry, isBulk);
        _unpaid = -_allowance;
        _hasPaidDebt = false;
        _elements = 0;
        _queriedBytes = 0;
        _queried.Clear();
        ForgetWrites();
    }

    /// <summary>Returns the work that must be added to the <see cref="Debt"/>: none, unless it exceeds a second allowance.</summary>
    public long EndEntry()
    {
        var mayOwe = _unpaid + LargeWrites.WorstWeight > _allowance;
        AddWork(mayOwe ? LargeWrites.Measure(_entry, isLarge: false) : LargeWrites.WorstWeight);
        ForgetWrites();
        return _unpaid > _allowance ? _unpaid : 0;
    }

    public void AddWork(long weight) => _unpaid = Math.Min(IndexDebt.Max, _unpaid + weight);

    /// <summary>Notes that a key is about to change. An item is null if the key is absent.</summary>
    /// <param name="indexes">The indexes with a prefix of the key. Replicas differ in the dropped ones among them.</param>
    public void AddWrite(KeyTable table, List<LiveIndex> indexes, Item? old, Item? item)
    {
        var count = 0;
        var before = 0L;
        var after = 0L;
        foreach (var index in indexes)
        {
            var type = index.Definition.KeyType;
            if (index.IsDropped || (old?.Type != type && item?.Type != type)) continue;
            count++;
            if (old?.Type == type) before += index.Weight.WorstOfDocument(old.MemoryBytes);
            if (item?.Type == type) after += index.Weight.WorstOfDocument(item.MemoryBytes);
        }

        if (count == 0) return;
        _elements += QueueCost * (long)Math.Max(0, count - FreeIndexes);

        // Only the last version is indexed, so a further write adds only its growth. The versions spare the first write the lookup.
        var isRepeated = old is not null && old.Type == item?.Type && old.Version == item.Version && !_rewritten.Add(item.Hash);
        var weight = isRepeated ? Math.Max(0, after - before) : before + after;
        if (after >= before) (AddedWeight, GrowingWrites) = (AddedWeight + after - before, GrowingWrites + 1);
        if (!LargeWrites.TryAdd(table, old, item, weight)) AddWork(weight);
    }

    /// <summary>Returns what the running command must be charged for queueing its keys, in elements.</summary>
    public long TakeCharges()
    {
        var elements = _elements;
        _elements = 0;
        return elements;
    }

    /// <summary>Charges a query for the time and memory of indexing the writes before it. Returns false if it cannot afford that.</summary>
    /// <param name="isLarge">True in a large command (rule R27).</param>
    public bool TryPay(WorkBudget budget, bool isLarge)
    {
        const int WeightPerByte = 4;

        // A query that cannot pay indexes nothing, so the rollback that follows cancels the writes.
        var unpaid = _unpaid + LargeWrites.Measure(_entry, isLarge);
        var withheld = isLarge || _isBulk ? 0 : _allowance - (_allowance / OnThreadDivisor);
        var due = Math.Max(0, unpaid + withheld) + (_hasPaidDebt ? 0 : Debt.Owed);
        if (!budget.Visit(IndexReader.IndexingCost * due) || !budget.Allocate(due / WeightPerByte)) return false;
        (_unpaid, _hasPaidDebt) = (Math.Min(unpaid, -withheld), true);
        ForgetWrites();
        return true;
    }

    /// <summary>
    /// Adds the build of an index to the work of the entry's first query of it, and charges for holding it: an index that a script has
    /// created and dropped stays in the catalog's lists until the entry ends. Returns false if the query cannot afford that.
    /// </summary>
    public bool TryChargeFirstQuery(LiveIndex index, bool isBuilding, WorkBudget budget)
    {
        if (_queried.ContainsKey(index)) return true;
        if (isBuilding) AddWork(index.WorstBuildBytes);
        return budget.Visit(_queried.Count) && budget.Allocate(OpenBytes + index.Definition.ParsedBytes);
    }

    /// <summary>Returns the memory of the other indexes that the entry has queried. Its queries must not displace each other's.</summary>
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
