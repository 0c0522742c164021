using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>An index as it is between two writes to its documents. It does not change while a reader is inside it.</summary>
/// <param name="superseded">The end of the list. The documents that are written while this version is read follow it.</param>
internal sealed class IndexVersion(IndexContent content, SupersededDocument superseded) : ITreeOwner
{
    private TreeOwnership _ownership;

    public IndexContent Content => content;

    public SupersededDocument Superseded => superseded;

    public ref TreeOwnership Ownership => ref _ownership;

    public long OwnedSince => 0;
}

/// <summary>
/// A link in the list of the documents that have been replaced or removed while queries were running. The key table has no old versions,
/// so this is how a query returns documents as they were when it began. The writer holds only the last link, so the rest is garbage once
/// the queries have ended.
/// </summary>
/// <param name="document">Null in the first link.</param>
internal sealed class SupersededDocument(CollectionItem? document)
{
    private volatile SupersededDocument? _next;

    public CollectionItem? Document => document;

    public SupersededDocument? Next => _next;

    /// <summary>Returns the new end of the list.</summary>
    public SupersededDocument Append(CollectionItem next) => _next = new SupersededDocument(next);
}
