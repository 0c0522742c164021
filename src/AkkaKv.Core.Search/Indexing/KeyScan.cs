using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// One pass over the keys of a table, partition by partition, which gives each document to the builds of all its members. An index is a
/// member for as long as this is its <see cref="LiveIndex.Scan"/>.
/// </summary>
internal sealed class KeyScan
{
    /// <summary>The cost of looking at one key, in elements.</summary>
    private const int KeyCost = 16;

    private readonly KeyTable _table;
    private readonly List<LiveIndex> _members;
    private readonly List<Item> _items = [];

    /// <summary>The members that may have work to do before the next partition.</summary>
    private readonly Stack<LiveIndex> _busy = [];

    /// <summary>The least working memory of all indexes since the batches were last applied.</summary>
    private long _otherBytes = long.MaxValue;

    private volatile int _nextPartition;

    /// <param name="members">Unbuilt indexes of one table that have passed the same partitions. They leave their previous scan.</param>
    public KeyScan(List<LiveIndex> members)
    {
        (_table, _members) = (members[0].Table, members);
        _nextPartition = members[0].Scan?.NextPartition ?? 0;
        foreach (var index in members) index.Building!.Scan = this;
        WakeAll();
    }

    /// <summary>The keys of this and later partitions have not been looked at. For any thread.</summary>
    public int NextPartition => _nextPartition;

    public bool IsAtEnd => _nextPartition == KeyTable.PartitionCount;

    /// <summary>True while the members must apply their batches, however small each is.</summary>
    public bool IsFlushing { get; private set; }

    /// <summary>True if the scan has begun with several members.</summary>
    public bool IsShared => _members.Count > 1;

    public IEnumerable<LiveIndex> Members => _members.Where(index => index.Scan == this);

    /// <summary>Returns a member whose <see cref="LiveIndex.Build"/> must run; null if the scan may <see cref="Advance"/>.</summary>
    /// <param name="workingBytes">The working memory of all indexes.</param>
    /// <param name="batchBytes">The memory that the batches of all members may have together.</param>
    public LiveIndex? NextBusy(long workingBytes, long batchBytes)
    {
        _otherBytes = Math.Min(_otherBytes, workingBytes);
        if (IsShared && !IsFlushing && workingBytes - _otherBytes > batchBytes * BatchWriter.NearlyFull)
        {
            IsFlushing = true;
            WakeAll();
        }

        for (; _busy.TryPeek(out var index); _busy.Pop())
            if (index.Scan == this && !index.AwaitsKeys) return index;
        if (IsFlushing) (IsFlushing, _otherBytes) = (false, workingBytes);
        return null;
    }

    /// <summary>Passes partitions until a member has got a document, or the work is used up.</summary>
    public void Advance(ref long work)
    {
        while (work > 0 && _busy.Count == 0 && !IsAtEnd)
        {
            _table.PartitionAt(_nextPartition++)?.CopyTo(_items, ItemAccess.View);
            work -= 1 + (KeyCost * _items.Count);
            foreach (var item in _items)
                if (PrefixRouter.IsDocument(item)) Distribute(item, ref work);
            _items.Clear();
        }

        if (IsAtEnd) WakeAll();
    }

    private void Distribute(Item item, ref long work)
    {
        CollectionItem? document = null;
        foreach (var index in ((PrefixRouter)_table.Observer!).IndexesOf(item.Key))
        {
            if (index.Scan != this || index.Definition.KeyType != item.Type || index.Building!.TryKeep(item, ref work)) continue;
            if (!index.Building.HasDocuments) _busy.Push(index);
            index.Building.Add(document ??= LiveIndex.Pin(item, ref work), isCopy: item is not CollectionItem);
        }
    }

    /// <summary>The first member is left to the last, so the scan has no work left once that is built.</summary>
    private void WakeAll()
    {
        _busy.Clear();
        foreach (var index in Members) _busy.Push(index);
    }
}
