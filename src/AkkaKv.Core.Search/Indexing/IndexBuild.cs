using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Adds the existing documents of a table to an index, in batches. It gets them as they were when the <see cref="Scan"/> passed them, so
/// later writes to them must be applied after it has no <see cref="HasUnfinished"/> work.
/// </summary>
internal sealed class IndexBuild
{
    /// <summary>The work after which the build looks whether the batch is full.</summary>
    private const int SliceWork = 10_000;

    private readonly IndexContent _content;
    private readonly IndexWorkspace _workspace;
    private readonly BatchWriter _batch;
    private readonly DocumentUpdate _update;
    private readonly Queue<CollectionItem> _documents = [];
    private long _copiedBytes;

    public IndexBuild(IndexContent content, IndexWorkspace workspace, LoadedIndex? loaded)
    {
        Loaded = loaded;
        _content = content;
        _workspace = workspace;
        _batch = new BatchWriter(content, workspace);
        _update = new DocumentUpdate(content, _batch, workspace);
    }

    /// <summary>What the contents have begun with; null if they were empty.</summary>
    public LoadedIndex? Loaded { get; }

    /// <summary>Null until the build begins.</summary>
    public KeyScan? Scan { get; set; }

    /// <summary>True if the index lacks documents of the partitions that have been passed.</summary>
    public bool HasUnfinished => !_batch.IsEmpty || HasDocuments;

    public bool IsDone => Scan is { IsAtEnd: true } && !HasUnfinished;

    /// <summary>True if there is nothing to do until the scan advances.</summary>
    public bool AwaitsKeys =>
        !HasDocuments && Scan is not { IsAtEnd: true } && (_batch.IsEmpty || !(_batch.IsNearlyFull || Scan!.IsFlushing));

    public long MemoryBytes => _batch.MemoryBytes + _update.MemoryBytes + _copiedBytes;

    public bool HasDocuments => _documents.Count > 0 || !_update.IsDone;

    /// <summary>Returns true if the loaded contents have a document that may be cold, so that it need not be added.</summary>
    public bool TryKeep(Item document, ref long work)
    {
        // A query can finish a build in the middle of an entry, which may write the document again under the same version.
        if (document.Version == _workspace.LastEntry || Loaded?.TryMatchOutline(document, ref work) != true) return false;
        _content.DocumentBytes += IndexContent.SizeOf(document);
        return true;
    }

    /// <param name="isCopy">True if the key table does not have this object, so that its memory counts here.</param>
    public void Add(CollectionItem document, bool isCopy)
    {
        _documents.Enqueue(document);
        if (isCopy) _copiedBytes += KeyQueue.BytesOf(document);
    }

    /// <summary>Continues until the work is used up, or nothing is unfinished.</summary>
    /// <param name="mayWait">True to keep a batch that has room for further documents.</param>
    public void Continue(ref long work, bool mayWait)
    {
        while (work > 0 && HasUnfinished && !(mayWait && AwaitsKeys))
        {
            if (HasDocuments && !_batch.IsFull) Index(ref work);
            else _batch.Apply(ref work);
        }
    }

    private void Index(ref long work)
    {
        var slice = (long)SliceWork;
        if (_update.IsDone)
        {
            var document = _documents.Dequeue();
            _content.DocumentBytes += IndexContent.SizeOf(document);
            if (Loaded?.TryMatch(document, ref slice) == true) slice -= _update.Keep(document);
            else _update.Begin(before: null, document, ref slice);
            if (_documents.Count == 0) _copiedBytes = 0;
        }

        _update.Continue(ref slice);
        work -= SliceWork - slice;
    }
}
