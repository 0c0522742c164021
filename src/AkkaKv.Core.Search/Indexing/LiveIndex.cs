using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Keeps one index in step with one key table (rule R34). A write only queues its key with the previous document, and
/// <see cref="Update"/> works off the queue. An <see cref="IndexBuild"/> adds the existing keys. A version is published only when
/// the queue is empty, and withdrawn by the next write, so no query sees an index that lags. A document that has expired or was evicted
/// is only hidden at first, and <see cref="Purge"/> does the rest.
/// </summary>
/// <remarks>
/// Indexed documents are pinned, so that the previous version of a large one is still intact when it is written. Used by the thread that
/// applies entries, apart from the members that say otherwise.
/// </remarks>
internal sealed class LiveIndex
{
    /// <summary>The queue waits for the batch of the build until it has this many bytes, or half of the batch's limit.</summary>
    private const long DeferredBytesMax = 8 * 1024 * 1024;

    private readonly TreeWriter _writer;
    private readonly IndexWorkspace _workspace;
    private readonly ReaderGuard _readers;
    private readonly IndexingWeight _weight, _legacyWeight;

    /// <summary>Null while no key is queued.</summary>
    private KeyQueue? _queue;

    /// <summary>Null while no document is hidden.</summary>
    private HiddenDocuments? _hidden;

    private DocumentUpdate _update;
    private KeyTable? _table;
    private volatile IndexVersion? _published;
    private volatile bool _isBuilt;

    /// <summary>The <see cref="IndexContent.HeapBytes"/> after the last work, and without documents.</summary>
    private long _contentBytes;
    private long _emptyBytes;

    /// <summary>The memory of a saved index while any part belongs to no key. It is not in <see cref="_contentBytes"/>.</summary>
    private long _loadedBytes;

    /// <summary>The memory of the build and the update after the last work.</summary>
    private long _scratchBytes;

    /// <summary>By how much the queued writes change <see cref="IndexContent.DocumentBytes"/>.</summary>
    private long _queuedGrowth;

    private volatile IndexBuild? _build;
    private volatile IndexLoad? _load;

    /// <summary>Null unless the contents have <see cref="IndexContent.Unmatched"/> documents.</summary>
    private UnmatchedSweep? _sweep;

    public LiveIndex(byte[] encoded, IndexDefinition definition, KeyTable table, IndexWorkspace workspace, ReaderGuard readers)
    {
        Encoded = encoded;
        Definition = definition;
        _table = table;
        _writer = new TreeWriter(workspace.Pages);
        _workspace = workspace;
        _readers = readers;
        _weight = new IndexingWeight(Definition, countsNestedPaths: true);
        _legacyWeight = new IndexingWeight(Definition, countsNestedPaths: false);
        Discard();
    }

    public required byte[] Name { get; init; }

    /// <summary>The last entry that had flushed, swapped or restored the database when the index got its <see cref="Table"/>.</summary>
    public LogIndex ReplacedAt { get; init; }

    /// <summary>The stored form of the <see cref="Definition"/>.</summary>
    public byte[] Encoded { get; }

    public IndexDefinition Definition { get; }

    public ref readonly IndexingWeight Weight => ref _workspace.Features.ChargesAllWork ? ref _weight : ref _legacyWeight;

    public IndexCounters Counters { get; } = new();

    /// <summary>The <see cref="Weight"/> of a whole build, if all keys of the table were documents.</summary>
    public long BuildBytes => Weight.Of(Table.Count, Table.ItemMemory.Bytes);

    /// <summary>Like <see cref="BuildBytes"/>, if all their bytes were different words.</summary>
    public long WorstBuildBytes => Weight.WorstOf(Table.Count, Table.ItemMemory.Bytes);

    /// <summary>Valid until <see cref="Close"/>.</summary>
    public KeyTable Table => _table!;

    public KeyComparer Comparer => _workspace.Comparer;

    /// <inheritdoc cref="ReadingLimit.MemoryBytes"/>
    public int DocumentBytesMax => _workspace.Reading.MemoryBytes;

    /// <summary>The writer's version, which is consistent only if the index is built and has no backlog.</summary>
    public IndexContent Content { get; private set; }

    /// <summary>The version for queries outside the log; null while there is work to do. For any thread.</summary>
    public IndexVersion? Published => _published;

    /// <summary>True once all existing keys have been indexed. For any thread.</summary>
    public bool IsBuilt => _isBuilt;

    /// <summary>Null once all existing keys have been indexed. Writes to keys that it has not reached need no attention.</summary>
    public IndexBuild? Building => _build;

    /// <summary>Null before and after the build.</summary>
    public KeyScan? Scan => _build?.Scan;

    /// <summary>True if <see cref="Build"/> has nothing to do until the <see cref="Scan"/> advances.</summary>
    public bool AwaitsKeys => _build is { AwaitsKeys: true } && !HasBacklog;

    /// <summary>The saved index that is on offer, or is being read. For any thread.</summary>
    public IndexLoad? Load => _load;

    /// <summary>True once the index has had a <see cref="Load"/>. For the thread that offers it.</summary>
    public bool WasOffered { get; private set; }

    /// <summary>True from the acceptance of a <see cref="Load"/> until the build ends or starts over.</summary>
    public bool UsesFile => _loadedBytes > 0;

    /// <summary>The memory that the index has for its documents. For any thread.</summary>
    public long EntryBytes => Volatile.Read(ref _contentBytes) - _emptyBytes;

    /// <summary>The share of the keys that the build has passed. For any thread.</summary>
    public double Progress => (double)NextPartition / KeyTable.PartitionCount;

    /// <summary>True once the index no longer exists. It then only serves the queries that are still running.</summary>
    public bool IsDropped { get; set; }

    /// <summary>True from the time at which the index had to give up its contents until it is built again.</summary>
    public bool IsLost { get; set; }

    /// <summary>True while the <see cref="IndexMaintainer"/> lists the index as changed.</summary>
    public bool IsScheduled { get; set; }

    /// <summary>True if <see cref="Update"/> should run.</summary>
    public bool HasBacklog => !_update.IsDone || (_queue is not null
        && (_build?.HasUnfinished != true || _queue.MemoryBytes > Math.Min(DeferredBytesMax, _workspace.BatchBytes / 2)));

    /// <summary>True if <see cref="Purge"/> should run.</summary>
    public bool HasHidden => _hidden is not null;

    /// <summary>
    /// The memory of the index. Queued additions are not estimated: a long document may have nothing to index, and an estimate from its
    /// size would evict keys needlessly.
    /// </summary>
    public IndexUsage Usage
    {
        get
        {
            var (hidden, removed) = (_hidden?.MemoryBytes ?? 0, Math.Max(0, (_hidden?.DocumentBytes ?? 0) - _queuedGrowth));
            var working = _scratchBytes + (_queue?.MemoryBytes ?? 0) + hidden;
            return new(_contentBytes + _loadedBytes, _contentBytes - ShareOf(removed), working, hidden);
        }
    }

    /// <summary>True if <see cref="Build"/> should run.</summary>
    public bool MustBuild => _build is not null || HasBacklog;

    /// <summary>True if <see cref="Discard"/> would free nothing.</summary>
    public bool IsEmpty => Usage.TotalBytes == _emptyBytes;

    /// <summary>True if the index has exactly the documents of its table, as a query in the log needs it.</summary>
    public bool IsCurrent => !MustBuild && !HasHidden;

    /// <summary>True if the index has nothing to remove, so that its memory can only grow until it is current.</summary>
    public bool OnlyGrows => _queue is null && _update.IsDone && !HasHidden && !UsesFile;

    /// <summary>The withdrawn versions that may still have readers; null if there are none.</summary>
    public WithdrawnVersions? Withdrawn { get; private set; }

    /// <summary>True if a query may still be reading a withdrawn version.</summary>
    public bool HasReaders
    {
        get
        {
            Withdrawn?.ReleaseUnread();
            return Withdrawn is { IsEmpty: false };
        }
    }

    private int NextPartition => _build is { } build ? build.Scan?.NextPartition ?? 0 : KeyTable.PartitionCount;

    /// <summary>Returns a version of a table's document that never changes.</summary>
    public static CollectionItem Pin(KeyTable table, Item document) =>
        (CollectionItem)ColdItem.LoadAndPin(table.Heap.Read(document.Location.Address, document.Hash)!);

    /// <summary>Pins a document for indexing, and subtracts the work of loading it if it is cold.</summary>
    public static CollectionItem Pin(Item document, ref long work)
    {
        if (document is ColdItem) work -= ValueLoad.WorkOf(document) / Limits.ElementWorkBytes;
        return (CollectionItem)ColdItem.LoadAndPin(document);
    }

    /// <summary>Estimates the memory that the index has for one of its documents.</summary>
    public long BytesOf(Item document) => HasPassed(document.Hash) ? ShareOf(IndexContent.SizeOf(document)) : 0;

    /// <summary>Forgets <see cref="Withdrawn"/>, and returns false, unless the index <see cref="HasReaders"/>.</summary>
    public bool KeepWithdrawn()
    {
        if (!HasReaders) Withdrawn = null;
        return Withdrawn is not null;
    }

    /// <summary>Returns true if the queue would read an old document from the disk.</summary>
    public bool WouldLoad(Item? old) => old is not null && HasPassed(old.Hash) && Table.Heap.StubOf(old) is not null;

    /// <summary>Returns true if the queue would keep an old document itself. It copies a record, and loads a cold value.</summary>
    public bool KeepsWithoutCopy(Item old) => old.Location.Address.IsObject && Table.Heap.StubOf(old) is null;

    /// <summary>Notes that a key with one of the prefixes is about to change. An item is null if the key has no document.</summary>
    /// <param name="isRemoved">True if the key expires or is evicted.</param>
    public void OnChanging(Item? old, Item? item, bool isRemoved)
    {
        Withdraw();
        var (document, previous) = ((item ?? old)!, (CollectionItem?)null);
        if (HasPassed(document.Hash))
        {
            _queuedGrowth += IndexContent.SizeOf(item) - IndexContent.SizeOf(old);
            if (!(_queue ??= _workspace.RentQueue()).TryUpdate(document.Key, isRemoved))
            {
                previous = old is null ? null : Pin(Table, old);
                _queue.Enqueue(previous?.KeyArray ?? document.Key.ToArray(), new QueuedKey(previous, isRemoved));
            }
        }

        if (old is not null && HasReaders) _readers.Keep(Withdrawn!, old, previous);
    }

    /// <summary>Works off the queue, until it is empty or the work is used up.</summary>
    /// <param name="work">The elements that may be visited, which it reduces.</param>
    public void Update(ref long work)
    {
        var start = BeginWork(work);
        _build?.Continue(ref work, mayWait: false);
        _update.Continue(ref work);
        while (work > 0 && _queue is not null)
        {
            BeginNext(ref work);
            _update.Continue(ref work);
        }

        EndWork(start - work);
    }

    /// <summary>Removes the values of hidden documents, until none is left or the work is used up.</summary>
    public void Purge(ref long work)
    {
        if (_hidden is null) return;
        var start = BeginWork(work);
        _hidden.Purge(ref work);
        if (_hidden.IsEmpty) _hidden = null;
        EndWork(start - work);
    }

    /// <summary>Like <see cref="Update"/>, and then continues with the keys that the <see cref="Scan"/> has passed.</summary>
    public void Build(ref long work)
    {
        while (work > 0 && MustBuild && !AwaitsKeys)
        {
            if (HasBacklog) Update(ref work);
            else if (_build!.IsDone) _sweep?.Continue(ref work);
            else _build.Continue(ref work, mayWait: true);
            if (_build?.IsDone == true && Content.Unmatched is null) (_build, _sweep) = (null, null);
        }

        EndWork(0);
    }

    /// <summary>Opens the index to queries outside the log, if it lacks nothing. Must not be called in the middle of an entry.</summary>
    public void Publish()
    {
        if (MustBuild || _published is not null || IsDropped) return;
        _published = new IndexVersion(Content.Clone(), Table);
        (_isBuilt, IsLost) = (true, false);
    }

    /// <summary>Offers a saved index, once. For the thread that reads files.</summary>
    public void Offer(IndexLoad load) => (WasOffered, _load) = (true, load);

    public void RefuseLoad() => _load = null;

    /// <summary>Gives up what has been built, and counts the memory of the <see cref="Load"/> instead.</summary>
    public void AcceptLoad()
    {
        Discard();
        _loadedBytes = _load!.Summary.Bytes;
        _load.Accept();
    }

    /// <summary>Frees the index's memory. The build starts over; running queries are not disturbed.</summary>
    /// <param name="loaded">What the next build starts from; null for nothing.</param>
    [MemberNotNull(nameof(Content), nameof(_update))]
    public void Discard(LoadedIndex? loaded = null)
    {
        if (_load is { IsAccepted: true }) _load = null;
        Withdraw();
        Withdrawn?.OnDiscarded();
        _isBuilt = false;
        _queue = null;
        _hidden = null;
        _queuedGrowth = 0;
        Content = new IndexContent(Definition);
        _emptyBytes = Content.HeapBytes;
        Content = loaded?.Content ?? Content;
        _update = NewUpdate();
        _build = new IndexBuild(Content, _workspace, loaded);
        _sweep = loaded is null ? null : new UnmatchedSweep(Content, new DirectWriter(Content, _writer));
        EndWork(0);

        // The new trees have no published version.
        _writer.SetItem(null);
        _writer.Acquire();
    }

    /// <summary>Releases the table of a dropped index. Waiting requests may keep the index itself alive for a long time.</summary>
    public void Close() => (_table, _build) = (null, null);

    private DocumentUpdate NewUpdate() => new(Content, new DirectWriter(Content, _writer), _workspace);

    private bool HasPassed(ulong hash) => KeyTable.NumberOf(hash) < NextPartition;

    /// <summary>Returns the part of the contents that documents of this <see cref="IndexContent.SizeOf"/> have on average.</summary>
    private long ShareOf(long documentBytes) => documentBytes == 0 || Content.DocumentBytes <= 0
        ? 0
        : (long)((_contentBytes - _emptyBytes) * Math.Min(1, (double)documentBytes / Content.DocumentBytes));

    private long BeginWork(long work)
    {
        Withdraw();
        _writer.EndBorrows();
        return work;
    }

    private void EndWork(long spent)
    {
        var bytes = Content.HeapBytes;
        var unmatched = Content.Unmatched is { Count: > 0 } ? bytes - _emptyBytes : 0;
        _loadedBytes = unmatched + (_build?.Loaded?.MatchingBytes ?? 0);
        (_contentBytes, _scratchBytes) = (bytes - unmatched, _update.MemoryBytes + (_build?.MemoryBytes ?? 0));
        Withdrawn?.OnIndexed(spent);
    }

    /// <summary>Takes the first key from the queue, and begins its update.</summary>
    private void BeginNext(ref long work)
    {
        var key = _queue!.Dequeue(out var queued);
        var (previous, item) = (queued.Previous, Table.FindStored(key, queued.Previous?.Hash ?? Table.Hash(key)));
        var current = item?.Type == Definition.KeyType ? Pin(item, ref work) : null;
        var growth = IndexContent.SizeOf(current) - IndexContent.SizeOf(previous);
        _queuedGrowth -= growth;
        if (_queue.Count == 0)
        {
            _workspace.Return(_queue);
            (_queue, _queuedGrowth) = (null, 0);
        }

        var id = 0L;
        if (queued.IsRemoved && previous is not null && current is null) id = _update.Hide(previous, ref work);
        else _update.Begin(previous, current, ref work);
        if (id != 0) (_hidden ??= new HiddenDocuments(Content, NewUpdate())).Add(id, previous!);
        else Content.DocumentBytes += growth;
    }

    private void Withdraw()
    {
        if (_published is not { } version) return;
        _published = null;
        _writer.SetItem(version);
        _writer.Acquire();

        // The writer refers to the version until the next one, and must not keep its pages alive.
        if (!version.Ownership.HasReaders)
        {
            version.Release();
            return;
        }

        if (Withdrawn is null) _readers.Add(this);
        (Withdrawn ??= new WithdrawnVersions(Table)).Add(version);
    }
}
