using System.Runtime.InteropServices;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// The format of a saved index: its <see cref="IndexSummary"/>, the fingerprints of its documents, and the elements of its trees. Only the
/// build that wrote a file reads it, so the format may change at any time.
/// </summary>
internal static class IndexFile
{
    /// <summary>Returns the seed of the checksums, which ties a file to one build, one cluster and one definition.</summary>
    public static ulong SeedOf(LiveIndex index, ulong build) => index.Comparer.Hash.Compute(index.Encoded) ^ build;

    /// <exception cref="IndexVersionReleasedException">The version was released meanwhile.</exception>
    /// <param name="hasTiering">True if neither saving nor loading may read the values that can be cold.</param>
    public static void Write(IndexSnapshot index, IndexSummary summary, bool hasTiering, BlockStream output)
    {
        var (content, hasher) = (index.Content!, HasherOf(index.Listed!.Index));
        output.Write(MemoryMarshal.AsBytes([summary.Documents, summary.LastId, summary.ContentBytes, summary.Version]));
        for (var id = content[IndexTree.Ids].First; id.IsFound; id.MoveNext())
        {
            Invariant.Holds(content.Documents.TryGet(id.Key[sizeof(uint)..], out var record));
            var key = new DocumentRecord(record).Key;
            var found = (hasTiering ? hasher.OutlineFingerprintOf(index.FindStored(key)) : null) ?? hasher.FingerprintOf(index.Load(key));
            if (found is { } fingerprint) output.Add(id.Key, MemoryMarshal.AsBytes([fingerprint]));
        }

        output.EndTree();
        foreach (var tree in SavedTreesOf(content))
        {
            for (var element = content[tree].First; element.IsFound; element.MoveNext()) output.Add(element.Key, element.Value);
            output.EndTree();
        }
    }

    /// <summary>Returns null if the file is damaged or foreign, or if it leaves too few ids for new documents.</summary>
    public static IndexSummary? ReadSummary(BlockStream input) =>
        input.TryRead(out var block)
        && MemoryMarshal.Cast<byte, long>(block) is [var documents, < DocumentId.Max / 2 and var lastId, var bytes, var version]
            ? new IndexSummary(documents, lastId, bytes, version)
            : null;

    /// <summary>Returns null if the file is damaged or foreign.</summary>
    public static LoadedIndex? Read(BlockStream input, LiveIndex index)
    {
        if (ReadSummary(input) is not { } summary || !input.TryReadTree(out var fingerprints)) return null;
        var unmatched = new IdSet(summary.Documents, summary.LastId);
        var content = new IndexContent(index.Definition) { LastId = summary.LastId, Unmatched = unmatched };
        foreach (var tree in SavedTreesOf(content))
        {
            if (!input.TryReadTree(out content[tree])) return null;
            if (content.HasPostings(tree)) CountTerms(content, content[tree]);
        }

        for (var document = content.Documents.First; document.IsFound; document.MoveNext())
        {
            content.Unmatched.Add(DocumentId.In(document.Key));
            content.CountWords(new DocumentRecord(document.Value), sign: 1);
        }

        return new LoadedIndex(content, HasherOf(index), summary.MatchingBytes) { Fingerprints = fingerprints };
    }

    private static DocumentHasher HasherOf(LiveIndex index) => new(index.Comparer.Hash, index.ReplacedAt);

    /// <summary>The other trees name documents by their keys. The build fills them again.</summary>
    private static IEnumerable<IndexTree> SavedTreesOf(IndexContent content) => Enumerable.Range(0, content.TreeCount)
        .Select(static number => (IndexTree)number).Where(static tree => tree is not (IndexTree.Failures or IndexTree.FieldExpiries));

    private static void CountTerms(IndexContent content, Tree lists)
    {
        for (var block = lists.First; block.IsFound; block.MoveNext())
            if (PostingLists.IsLast(block)) content.Count(PostingLists.TermAt(block).Length, before: 0, PostingLists.CountAt(block));
    }
}

/// <summary>What is needed to tell whether a saved index is worth loading, and when it should be replaced.</summary>
/// <param name="ContentBytes">The <see cref="IndexContent.HeapBytes"/>.</param>
/// <param name="Version">About the highest version of a document. Only the time of the next save depends on it.</param>
internal sealed record IndexSummary(long Documents, long LastId, long ContentBytes, long Version)
{
    /// <summary>An element of <see cref="LoadedIndex.Fingerprints"/>.</summary>
    private const int FingerprintBytes = 2 + sizeof(uint) + DocumentId.Bytes + sizeof(ulong);

    private const int Samples = 251;

    /// <summary>The memory that a <see cref="LoadedIndex"/> has beside its contents.</summary>
    public long MatchingBytes => Tree.HeapBytesOf(FingerprintBytes * Documents) + IdSet.BytesOf(Documents, LastId);

    /// <summary>The memory of the loaded file, and about its length.</summary>
    public long Bytes => ContentBytes + MatchingBytes;

    /// <summary>
    /// Estimates the share of the documents that a load would have to index or to remove. Counting writes instead would take one busy key
    /// for many.
    /// </summary>
    /// <param name="later">A later version of the saved contents.</param>
    public double ChangedShareOf(IndexContent later)
    {
        var count = later.Documents.Count;
        var (samples, unchanged) = (Math.Min(count, Samples), 0);
        for (var i = 0; i < samples; i++)
        {
            var document = later.Documents.At(count * i / samples);
            if (DocumentId.In(document.Key) <= LastId && new DocumentRecord(document.Value).Version <= Version) unchanged++;
        }

        var byCount = count == 0 ? Math.Sign(Documents) : 1 - ((double)unchanged / samples * count / Math.Max(count, Documents));

        // A few long documents may be most of an index.
        return Math.Max(byCount, (double)Math.Abs(later.HeapBytes - ContentBytes) / Math.Max(later.HeapBytes, ContentBytes));
    }
}
