using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// The withdrawn versions of one index that queries are still reading, and the memory that they keep alive: the documents and the pages
/// that writes have replaced since. Used by the thread that applies entries.
/// </summary>
internal sealed class WithdrawnVersions(KeyTable table)
{
    /// <summary>The memory of a version's reference to a document.</summary>
    private const int HolderBytes = 64;

    /// <summary>The most bytes of pages and nodes that one element of indexing work usually replaces.</summary>
    private const int ReplacedBytesPerWork = 8;

    /// <summary>The oldest first.</summary>
    private readonly List<Withdrawn> _versions = [];

    /// <summary>The large documents whose keys have been written since they were measured.</summary>
    private readonly List<SupersededDocument> _stale = [];
    private long _documentBytes;

    public KeyTable Table => table;

    public bool IsEmpty => _versions.Count == 0;

    public long Bytes => _documentBytes + _versions.Sum(static withdrawn => withdrawn.Pages.Bytes);

    public void Add(IndexVersion version) => _versions.Add(new Withdrawn(version));

    /// <summary>Keeps a document that is about to change, for the versions that have no older one for its key.</summary>
    /// <param name="pinned">The same document, if the caller has pinned it.</param>
    /// <returns>The growth of <see cref="Bytes"/>. A copy counts at once, and any other document from the next measurement.</returns>
    public long OnChanging(Item old, CollectionItem? pinned)
    {
        var before = _documentBytes;
        var key = pinned?.KeyArray ?? old.Key.ToArray();
        SupersededDocument? added = null;
        for (var i = _versions.Count - 1; i >= 0; i--)
        {
            var version = _versions[i].Version;
            if (version.Parts!.Superseded.TryGetValue(key, out var kept))
            {
                MarkStale(kept);
                continue;
            }

            // An index pins its documents, so one that has been edited in place is in no version.
            if (!(pinned ??= LiveIndex.Pin(table, old)).Ownership.TryPin()) break;
            added ??= NewDocument(pinned, isCold: table.Heap.StubOf(old) is not null);
            version.Keep(added);
            added.Holders++;
            _documentBytes += HolderBytes;
        }

        return _documentBytes - before;
    }

    /// <summary>Notes indexing work, which has replaced pages of the newest version.</summary>
    public void OnIndexed(long work)
    {
        if (_versions is [.., var newest]) newest.Pages.AddAtMost(work * ReplacedBytesPerWork);
    }

    /// <summary>Notes that the index shares no pages with its versions any longer.</summary>
    public void OnDiscarded()
    {
        if (_versions is [.., var newest]) newest.Pages.AddAtMost(newest.Version.Parts!.Content.HeapBytes);
    }

    /// <summary>Releases the versions whose readers have all left.</summary>
    public void ReleaseUnread()
    {
        for (var i = _versions.Count - 1; i >= 0; i--)
            if (!_versions[i].Version.Ownership.HasReaders) Release(i);
    }

    /// <summary>Releases the oldest version. Its queries fail.</summary>
    public void ReleaseOldest() => Release(0);

    /// <summary>Brings <see cref="Bytes"/> up to date. Must not be called in the middle of a write.</summary>
    /// <param name="current">The writer's version of the index.</param>
    /// <param name="isExact">False to leave out the comparisons that can change little.</param>
    /// <param name="isTiered">True if a document's successor may become cold, and then shares nothing with it.</param>
    public void Measure(IndexContent current, bool isExact, bool isTiered)
    {
        for (var i = 0; i < _versions.Count; i++)
        {
            var (withdrawn, next) = (_versions[i], i + 1 < _versions.Count ? _versions[i + 1].Version.Parts!.Content : current);
            if (withdrawn.Pages.IsDue(isExact)) withdrawn.Pages.Set(withdrawn.Version.Parts!.Content.UnsharedBytes(next));
        }

        foreach (var stale in _stale)
        {
            var document = stale.Document;
            var successor = table.FindStored(document.Key, document.Hash) as CollectionItem;
            if (isTiered && successor is not null && DataFileFormat.IsSeparate(successor)) successor = null;
            var unshared = TreeDiff.UnsharedBytes(document.Elements, successor?.Elements ?? default) + (document.Index?.MemoryBytes ?? 0);
            SetBytes(stale, Math.Min(KeyQueue.BytesOf(document), KeyQueue.PlaceBytes + unshared));
            stale.IsStale = false;
        }

        _stale.Clear();
    }

    /// <summary>A small or cold document is a copy. Any other shares most pages with its successor, so it must be compared.</summary>
    private SupersededDocument NewDocument(CollectionItem document, bool isCold)
    {
        var added = new SupersededDocument(document);
        if (isCold || document.Elements.Bytes <= Page.OnlyPageBytesMax) SetBytes(added, KeyQueue.BytesOf(document));
        else MarkStale(added);
        return added;
    }

    /// <summary>A document that is counted with most of its size is not worth comparing again.</summary>
    private void MarkStale(SupersededDocument kept)
    {
        if (kept.IsStale || kept.Bytes > kept.Document.MemoryBytes / 4 * 3) return;
        kept.IsStale = true;
        _stale.Add(kept);
    }

    private void SetBytes(SupersededDocument kept, long bytes) =>
        (_documentBytes, kept.Bytes) = (_documentBytes + bytes - kept.Bytes, bytes);

    private void Release(int position)
    {
        var released = _versions[position];
        foreach (var kept in released.Version.Parts!.Superseded.Values)
        {
            Invariant.Holds(kept.Holders > 0);
            _documentBytes -= HolderBytes;
            if (--kept.Holders == 0) SetBytes(kept, 0);
        }

        _stale.RemoveAll(static stale => stale.Holders == 0);

        // The version before it may have the same pages.
        if (position > 0) _versions[position - 1].Pages.AddAtMost(released.Pages.Bytes);
        released.Version.Release();
        _versions.RemoveAt(position);
    }

    private sealed record Withdrawn(IndexVersion Version)
    {
        /// <summary>The pages that the version has, and the next one has not.</summary>
        public RetainedPages Pages { get; } = new();
    }
}
