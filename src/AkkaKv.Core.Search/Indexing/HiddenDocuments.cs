using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// The expired and evicted documents that an index hides from queries, and whose values it still has to purge from its trees. Neither
/// writes nor queries outside the log wait for that (rule R34).
/// </summary>
/// <param name="update">An update that does nothing else.</param>
internal sealed class HiddenDocuments(IndexContent content, DocumentUpdate update)
{
    /// <summary>The first one stays here while it is being purged.</summary>
    private readonly Queue<(long Id, CollectionItem Document)> _documents = [];
    private long _bytes;

    public bool IsEmpty => _documents.Count == 0;

    public long MemoryBytes => _bytes + update.MemoryBytes;

    /// <summary>Their part of <see cref="IndexContent.DocumentBytes"/>.</summary>
    public long DocumentBytes { get; private set; }

    public void Add(long id, CollectionItem document)
    {
        Invariant.Holds(id > 0 && id <= content.LastId);
        _documents.Enqueue((id, document));
        Count(document, 1);
    }

    /// <summary>Continues until all documents are purged, or the work is used up.</summary>
    public void Purge(ref long work)
    {
        while (work > 0 && _documents.TryPeek(out var first))
        {
            if (update.IsDone) update.BeginPurge(first.Id, first.Document, ref work);
            update.Continue(ref work);
            if (!update.IsDone) return;
            _documents.Dequeue();
            Count(first.Document, -1);
            content.DocumentBytes -= IndexContent.SizeOf(first.Document);
        }
    }

    private void Count(CollectionItem document, int sign)
    {
        _bytes += sign * (KeyQueue.PlaceBytes + KeyQueue.BytesOf(document));
        DocumentBytes += sign * IndexContent.SizeOf(document);
    }
}
