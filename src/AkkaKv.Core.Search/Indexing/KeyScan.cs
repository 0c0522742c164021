using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Adds the existing documents of a table to an index, partition by partition. It copies the documents of a partition when it passes that,
/// so later writes to them must be applied after it has no <see cref="HasUnfinished"/> work.
/// </summary>
internal sealed class KeyScan
{
    /// <summary>The cost of looking at one key, in elements.</summary>
    private const int KeyCost = 16;

    /// <summary>The work after which the scan looks whether the batch is full.</summary>
    private const int SliceWork = 10_000;

    private readonly IndexContent _content;
    private readonly KeyTable _table;
    private readonly BatchWriter _batch;
    private readonly DocumentUpdate _update;
    private readonly List<Item> _items = [];
    private readonly Queue<CollectionItem> _documents = [];
    private long _copiedBytes;
    private volatile int _nextPartition;

    public KeyScan(IndexContent content, KeyTable table, IndexWorkspace workspace)
    {
        _content = content;
        _table = table;
        _batch = new BatchWriter(content, workspace);
        _update = new DocumentUpdate(content, _batch, workspace);
    }

    /// <summary>The keys of this and later partitions have not been looked at. For any thread.</summary>
    public int NextPartition => _nextPartition;

    /// <summary>True if the index lacks documents of the partitions that have been passed.</summary>
    public bool HasUnfinished => !_batch.IsEmpty || HasDocuments;

    public bool IsDone => _nextPartition == KeyTable.PartitionCount && !HasUnfinished;

    public long MemoryBytes => _batch.MemoryBytes + _update.MemoryBytes + _copiedBytes;

    private bool HasDocuments => _documents.Count > 0 || !_update.IsDone;

    /// <summary>Continues until the work is used up, or until a batch has been applied and nothing is unfinished.</summary>
    /// <param name="mayAdvance">False to pass no further partition.</param>
    public void Continue(ref long work, bool mayAdvance)
    {
        while (work > 0 && (HasUnfinished || (mayAdvance && !IsDone)))
        {
            var mayPass = mayAdvance && _nextPartition < KeyTable.PartitionCount && !_batch.IsNearlyFull;
            if (HasDocuments && !_batch.IsFull) Index(ref work);
            else if (mayPass && !HasDocuments) Pass(ref work);
            else _batch.Apply(ref work);
            mayAdvance &= mayPass || HasUnfinished;
        }
    }

    private void Pass(ref long work)
    {
        work--;
        if (_table.PartitionAt(_nextPartition++) is not { } partition) return;
        partition.CopyTo(_items, ItemAccess.View);
        work -= KeyCost * _items.Count;
        foreach (var item in _items)
        {
            if (!_content.Definition.Covers(item)) continue;
            _documents.Enqueue((CollectionItem)item.Pin());
            if (item is RecordItem) _copiedBytes += KeyQueue.BytesOf(item);
        }

        _items.Clear();
    }

    private void Index(ref long work)
    {
        var slice = (long)SliceWork;
        if (_update.IsDone)
        {
            _content.DocumentBytes += IndexContent.SizeOf(_documents.Peek());
            _update.Begin(before: null, _documents.Dequeue(), ref slice);
            if (_documents.Count == 0) _copiedBytes = 0;
        }

        _update.Continue(ref slice);
        work -= SliceWork - slice;
    }
}
