using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// What all indexes of a replica share while they work, so that an idle index keeps no buffer. A buffer is lent for one piece of work, and
/// counted by the index that has it. One small buffer of each kind is kept for the next.
/// </summary>
/// <param name="pages">A pool of the thread that uses the workspace.</param>
internal sealed class IndexWorkspace(KeyComparer comparer, PagePool pages)
{
    /// <summary>More room does not make comparing the terms of a field any faster.</summary>
    private const long TermBytesMax = 16 * 1024 * 1024;

    private DocumentScratch? _scratch;
    private KeyQueue? _queue;

    public KeyComparer Comparer => comparer;

    public PagePool Pages => pages;

    public ReadingLimit Reading { get; } = new();

    /// <summary>The features with which the last entry began. They decide its charges.</summary>
    public Features Features { get; set; } = Features.Current;

    /// <summary>The entry that is being applied, or was last.</summary>
    public LogIndex LastEntry { get; set; }

    /// <summary>The limit of <see cref="HeapShare.Indexing"/>, by which the buffers are sized.</summary>
    public long BytesMax { get; set; } = long.MaxValue;

    /// <summary>The memory of a build's batch. The other half of the share is left to the backlogs.</summary>
    public long BatchBytes => BytesMax / 2;

    /// <summary>The pages that applying a batch may copy. They are held only for that moment, in the share of a command.</summary>
    public long CopiedPageBytes => 4 * Math.Min(BatchBytes, int.MaxValue);

    /// <summary>The memory of the <see cref="TermChanges"/> of one document.</summary>
    public long TermBytes => Math.Min(BytesMax / 2, TermBytesMax);

    /// <summary>The memory of the buffers that no index has.</summary>
    public long PooledBytes => (_scratch?.MemoryBytes ?? 0) + (_queue?.MemoryBytes ?? 0);

    public DocumentScratch RentScratch() => Take(ref _scratch) ?? new DocumentScratch(comparer.Hash);

    public KeyQueue RentQueue() => Take(ref _queue) ?? new KeyQueue(comparer);

    public void Return(DocumentScratch scratch)
    {
        scratch.Clear();
        _scratch = scratch;
    }

    /// <param name="queue">An empty queue.</param>
    public void Return(KeyQueue queue)
    {
        Invariant.Holds(queue.Count == 0);
        if (queue.MemoryBytes <= BytesMax / 8 && queue.IsSmall) _queue = queue;
    }

    private static T? Take<T>(ref T? pooled)
        where T : class
    {
        var taken = pooled;
        pooled = null;
        return taken;
    }
}

/// <summary>The buffers of one <see cref="DocumentUpdate"/>.</summary>
internal sealed class DocumentScratch(KeyHash hash)
{
    public DocumentValues Before { get; } = new();

    public DocumentValues After { get; } = new();

    public TermChanges Changes { get; } = new(hash);

    public RecordBuilder Record { get; } = new();

    public long MemoryBytes => Before.MemoryBytes + After.MemoryBytes + Changes.MemoryBytes + Record.MemoryBytes;

    /// <summary>Forgets the document, and frees the buffers that have grown large.</summary>
    public void Clear()
    {
        Before.Clear();
        After.Clear();
        Changes.Clear();
        Record.Clear();
    }
}
