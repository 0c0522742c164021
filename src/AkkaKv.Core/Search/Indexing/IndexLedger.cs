using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// What the current entry has done to the indexes, and what its queries have paid for (rule R34). All figures are the same on all replicas,
/// however far their builds have come. Work is an <see cref="IndexingWeight"/>.
/// </summary>
internal sealed class IndexLedger
{
    /// <summary>A write is not charged for this many indexes. Queueing its key in each further one costs some elements.</summary>
    private const int FreeIndexes = 4;
    private const int QueueCost = 32;

    /// <summary>The memory that each queried index had; null if it was too large.</summary>
    private readonly Dictionary<LiveIndex, long?> _queried = [];
    private long _queriedBytes;
    private long _allowance;

    /// <summary>The work that is neither paid for nor part of the <see cref="IndexDebt"/>; negative within the allowance.</summary>
    private long _unpaid;

    /// <summary>The <see cref="IndexDebt.Total"/> for which a query has paid.</summary>
    private long _paidDebt;
    private long _elements;

    /// <summary>The part of the entry's work that its allowance has covered.</summary>
    public long FreeWork => _allowance + Math.Min(0, _unpaid);

    public bool HasCharges => _elements > 0 || _unpaid > _allowance;

    /// <summary>Gives the entry an allowance, which covers replacing as much text as a batch of requests holds.</summary>
    public void BeginEntry(EntryBudget budget)
    {
        _allowance = budget.WorkBytes / 2 * IndexingWeight.TextFactor;
        (_unpaid, _paidDebt, _elements, _queriedBytes) = (-_allowance, 0, 0, 0);
        _queried.Clear();
    }

    public void AddWork(long weight) => _unpaid = Math.Min(IndexDebt.Max, _unpaid + weight);

    public void AddWrite(int indexes) => _elements += QueueCost * (long)Math.Max(0, indexes - FreeIndexes);

    /// <summary>Returns the charge for the running command, and the work that must be added to the debt.</summary>
    public (long Elements, long Weight) TakeCharges()
    {
        var charges = (_elements, Weight: _unpaid > _allowance ? _unpaid : 0);
        (_elements, _unpaid) = (0, _unpaid - charges.Weight);
        return charges;
    }

    /// <summary>Returns the work for which a query must pay before it may bring an index up to date.</summary>
    public long DueBeside(IndexDebt debt) => Math.Max(0, _unpaid) + Math.Max(0, debt.Total - Math.Max(debt.Settled, _paidDebt));

    public void OnPaid(IndexDebt debt) => (_unpaid, _paidDebt) = (Math.Min(_unpaid, 0), debt.Total);

    /// <summary>Returns the memory of the other indexes that the entry has queried. Its queries must not displace each other's.</summary>
    public long BytesBeside(LiveIndex index) => _queriedBytes - (_queried.GetValueOrDefault(index) ?? 0);

    public bool IsQueried(LiveIndex index) => _queried.GetValueOrDefault(index) is not null;

    public bool WasTooLarge(LiveIndex index) => _queried.TryGetValue(index, out var bytes) && bytes is null;

    /// <param name="bytes">The memory of the current index; null if it is too large.</param>
    public void OnQueried(LiveIndex index, long? bytes) => (_queriedBytes, _queried[index]) = (BytesBeside(index) + (bytes ?? 0), bytes);
}
