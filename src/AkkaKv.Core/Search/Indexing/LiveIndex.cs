using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Keeps one index in step with one key table (rule R34). A write only queues its key with the previous document, and
/// <see cref="Update"/> works off the queue. A <see cref="KeyScan"/> adds the existing keys. A version is published only when
/// nothing is left to do, and withdrawn by the next write, so no query sees an index that lags.
/// </summary>
/// <remarks>
/// Indexed documents are pinned, so that the previous version of a large one is still intact when it is written. Used by the thread that
/// applies entries, apart from the members that say otherwise.
/// </remarks>
internal sealed class LiveIndex
{
    private const int RetainedKeysMax = 16 * 1024;

    /// <summary>The queue waits for the batch of the build until its documents have this many bytes.</summary>
    private const long DeferredBytesMax = 8 * 1024 * 1024;

    /// <summary>The memory of a key's places in the queue and in the dictionary, with their spare capacity.</summary>
    private const int QueuedKeyBytes = 64;

    private readonly TreeWriter _writer;
    private readonly ReadingLimit _limit;
    private readonly Queue<byte[]> _queue = [];

    /// <summary>Maps the queued keys to the documents that the index has for them.</summary>
    private readonly Dictionary<byte[], CollectionItem?>.AlternateLookup<ReadOnlySpan<byte>> _previous;

    private DocumentUpdate _update;
    private SupersededDocument _superseded = new(null);
    private volatile IndexVersion? _published;
    private volatile bool _isBuilt;

    /// <summary>The <see cref="IndexContent.MemoryBytes"/> after the last work, and without documents.</summary>
    private long _contentBytes;
    private long _emptyBytes;

    /// <summary>By how much the queued writes change <see cref="IndexContent.DocumentBytes"/>.</summary>
    private long _queuedGrowth;

    /// <summary>Null once all existing keys have been indexed. Writes to keys that it has not reached need no attention.</summary>
    private volatile KeyScan? _scan;

    public LiveIndex(byte[] encoded, KeyTable table, KeyComparer comparer, PagePool pages, ReadingLimit limit)
    {
        (Encoded, Definition, Table, Comparer) = (encoded, DefinitionCodec.Decode(encoded)!, table, comparer);
        (_writer, _previous, _limit) = (new TreeWriter(pages), comparer.NewMap<CollectionItem?>(), limit);
        Weight = new IndexingWeight(Definition);
        Discard();
    }

    /// <summary>The stored form of the <see cref="Definition"/>.</summary>
    public byte[] Encoded { get; }

    public IndexDefinition Definition { get; }

    public IndexingWeight Weight { get; }

    /// <summary>The <see cref="Weight"/> of a whole build, if all keys of the table were documents.</summary>
    public long BuildBytes => Weight.Of(Table.Count, Table.ItemMemory.Bytes);

    /// <summary>Like <see cref="BuildBytes"/>, if all their bytes were different words.</summary>
    public long WorstBuildBytes => Weight.WorstOf(Table.Count, Table.ItemMemory.Bytes);

    public KeyTable Table { get; }

    public KeyComparer Comparer { get; }

    /// <summary>The writer's version, which is consistent only if the index <see cref="IsCurrent"/>.</summary>
    public IndexContent Content { get; private set; }

    /// <summary>The version for queries outside the log; null while there is work to do. For any thread.</summary>
    public IndexVersion? Published => _published;

    /// <summary>True once all existing keys have been indexed. For any thread.</summary>
    public bool IsBuilt => _isBuilt;

    /// <summary>The share of the keys that the build has passed. For any thread.</summary>
    public double Progress => (double)NextPartition / KeyTable.PartitionCount;

    /// <summary>True once the index no longer exists. It then only serves the queries that are still running.</summary>
    public bool IsDropped { get; set; }

    /// <summary>True from the time at which the index had to give up its contents until it is built again.</summary>
    public bool IsLost { get; set; }

    /// <summary>True while the <see cref="IndexMaintainer"/> lists the index as changed.</summary>
    public bool IsScheduled { get; set; }

    /// <summary>True if <see cref="Update"/> should run.</summary>
    public bool HasBacklog => !_update.IsDone || (_queue.Count > 0 && (_scan?.HasUnfinished != true || BacklogBytes > DeferredBytesMax));

    /// <summary>The memory of the queued keys and documents.</summary>
    public long BacklogBytes { get; private set; }

    /// <summary>Growth is not predicted: a long document may have nothing to index, and a cache would be emptied for it.</summary>
    public IndexUsage Usage => new(_contentBytes, _contentBytes - ShareOf(Math.Max(0, -_queuedGrowth)), BacklogBytes);

    public bool IsCurrent => _scan is null && !HasBacklog;

    /// <summary>True if the index has nothing to remove, so that its memory can only grow until it is current.</summary>
    public bool OnlyGrows => _queue.Count == 0 && _update.IsDone;

    /// <summary>True if a query may still be reading a withdrawn version.</summary>
    public bool HasReaders
    {
        get
        {
            _writer.EndBorrows();
            return _writer.HasBorrowers;
        }
    }

    private int NextPartition => _scan?.NextPartition ?? KeyTable.PartitionCount;

    public bool IsQueued(ReadOnlySpan<byte> key) => _previous.ContainsKey(key);

    /// <summary>Estimates the memory that the index has for one of its documents.</summary>
    public long BytesOf(Item document) => HasPassed(document.Hash) ? ShareOf(IndexContent.SizeOf(document)) : 0;

    /// <summary>Notes that a key with one of the prefixes is about to change. An item is null if the key has no document.</summary>
    public void OnChanging(Item? old, Item? item)
    {
        Withdraw();
        var key = (item ?? old)!.Key;
        var hash = (item ?? old)!.Hash;
        if (HasPassed(hash)) _queuedGrowth += IndexContent.SizeOf(item) - IndexContent.SizeOf(old);
        var (hasReaders, mustQueue) = (HasReaders, HasPassed(hash) && !IsQueued(key));
        if (!hasReaders && !mustQueue) return;
        var previous = old is null ? null : (CollectionItem)Table.Heap.Read(old.Location.Address, hash)!.Pin();
        if (hasReaders && previous is not null) _superseded = _superseded.Append(previous);
        if (mustQueue) Enqueue(previous?.KeyArray ?? key.ToArray(), previous);
    }

    /// <summary>Works off the queue, until it is empty or the work is used up.</summary>
    /// <param name="work">The elements that may be visited, which it reduces.</param>
    public void Update(ref long work)
    {
        _scan?.Continue(ref work, mayAdvance: false);
        _writer.EndBorrows();
        for (_update.Continue(ref work); work > 0 && _queue.TryDequeue(out var key); _update.Continue(ref work))
        {
            _previous.Dictionary.Remove(key, out var previous);
            BacklogBytes -= BytesOf(key, previous);
            var item = Table.Find(key, previous?.Hash ?? Table.Hash(key), ItemAccess.View);
            var current = item?.Type == Definition.KeyType ? (CollectionItem)item.Pin() : null;
            var growth = IndexContent.SizeOf(current) - IndexContent.SizeOf(previous);
            (_queuedGrowth, Content.DocumentBytes) = (_queuedGrowth - growth, Content.DocumentBytes + growth);
            _update.Begin(previous, current, ref work);
        }

        _contentBytes = Content.MemoryBytes;
        if (_queue.Count == 0) _queuedGrowth = 0;
        if (_queue.Count > 0 || _queue.Capacity <= RetainedKeysMax) return;
        _queue.TrimExcess();
        _previous.Dictionary.TrimExcess();
    }

    /// <summary>Like <see cref="Update"/>, and then continues with the existing keys.</summary>
    public void Build(ref long work)
    {
        while (work > 0 && !IsCurrent)
        {
            if (HasBacklog) Update(ref work);
            else _scan!.Continue(ref work, mayAdvance: true);
            if (_scan?.IsDone == true) _scan = null;
        }

        _contentBytes = Content.MemoryBytes;
    }

    /// <summary>Opens the index to queries outside the log, if it is current. Must not be called in the middle of an entry.</summary>
    public void Publish(IndexRules rules)
    {
        var ignoresBacklog = !rules.PublishesOnlyCurrent || (!rules.AwaitsLongDocuments && _limit.IsBlocking);
        if (!(IsCurrent || (ignoresBacklog && _isBuilt)) || _published is not null) return;
        _published = new IndexVersion(Content.Clone(), _superseded);
        (_isBuilt, IsLost) = (true, false);
    }

    /// <summary>Frees the index's memory. The build starts over; running queries are not disturbed.</summary>
    [MemberNotNull(nameof(Content), nameof(_update))]
    public void Discard()
    {
        Withdraw();
        (_isBuilt, BacklogBytes, _queuedGrowth) = (false, 0, 0);
        _queue.Clear();
        _previous.Dictionary.Clear();
        Content = new IndexContent(Definition);
        _contentBytes = _emptyBytes = Content.MemoryBytes;
        _update = new DocumentUpdate(Content, Comparer.Hash, new DirectWriter(Content, _writer), _limit);
        _scan = new KeyScan(Content, Table, Comparer, _limit);

        // The new trees have no published version, and the writer must not keep the old one alive.
        _writer.SetItem(null);
        _writer.Acquire();
    }

    private static long BytesOf(byte[] key, CollectionItem? previous) =>
        QueuedKeyBytes + HeapSize.OfBytes(key.Length) + (previous?.MemoryBytes ?? 0);

    private bool HasPassed(ulong hash) => KeyTable.NumberOf(hash) < NextPartition;

    /// <summary>Returns the part of the contents that documents of this <see cref="IndexContent.SizeOf"/> have on average.</summary>
    private long ShareOf(long documentBytes) => documentBytes == 0 || Content.DocumentBytes <= 0
        ? 0
        : (long)((_contentBytes - _emptyBytes) * Math.Min(1, (double)documentBytes / Content.DocumentBytes));

    private void Withdraw()
    {
        if (_published is not { } version) return;
        _published = null;
        _writer.SetItem(version);
        _writer.Acquire();
    }

    private void Enqueue(byte[] key, CollectionItem? previous)
    {
        _previous.Dictionary.Add(key, previous);
        _queue.Enqueue(key);
        BacklogBytes += BytesOf(key, previous);
    }
}
