using System.Collections.Immutable;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>An index as it is between two writes to its documents. It does not change while a reader is inside it.</summary>
internal sealed class IndexVersion(IndexContent content, KeyTable table) : ITreeOwner
{
    private static readonly ImmutableSortedDictionary<byte[], SupersededDocument> NoDocuments =
        ImmutableSortedDictionary.Create<byte[], SupersededDocument>(KeyComparer.Sorter);

    private volatile VersionParts? _parts = new(content, table, NoDocuments);
    private TreeOwnership _ownership;

    /// <summary>All that the version keeps alive; null once it has been released, even if it still has readers. For any thread.</summary>
    public VersionParts? Parts => _parts;

    public ref TreeOwnership Ownership => ref _ownership;

    public long OwnedSince => 0;

    public void Keep(SupersededDocument old) => _parts = _parts! with { Superseded = _parts.Superseded.Add(old.Document.KeyArray, old) };

    public void Release() => _parts = null;
}

/// <param name="Table">The table that has the documents, apart from the superseded ones.</param>
/// <param name="Superseded">
/// The documents that have been replaced or removed since the version was withdrawn, each as it was before its first change. The key table
/// has no old versions, so this is how a query returns documents as they were when it began.
/// </param>
internal sealed record VersionParts(IndexContent Content, KeyTable Table, ImmutableSortedDictionary<byte[], SupersededDocument> Superseded);

/// <summary>The old version of a document, which several versions of an index may share.</summary>
internal sealed class SupersededDocument(CollectionItem document)
{
    public CollectionItem Document => document;

    /// <summary>The number of index versions that keep it.</summary>
    public int Holders { get; set; }

    /// <summary>The memory with which it is counted.</summary>
    public long Bytes { get; set; }

    /// <summary>True if its key has been written since <see cref="Bytes"/> was measured.</summary>
    public bool IsStale { get; set; }
}

/// <summary>Ends a query whose version of the index was released, because old versions had used up their share of the heap.</summary>
internal sealed class IndexVersionReleasedException : Exception;
