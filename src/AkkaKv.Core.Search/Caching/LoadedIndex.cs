using System.Runtime.InteropServices;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// The contents of a saved index, from which a build starts. All its documents are <see cref="IndexContent.Unmatched"/> until the build
/// finds them unchanged in the key table. An <see cref="UnmatchedSweep"/> then removes the rest.
/// </summary>
/// <param name="matchingBytes">See <see cref="IndexSummary.MatchingBytes"/>.</param>
internal sealed class LoadedIndex(IndexContent content, DocumentHasher hasher, long matchingBytes)
{
    /// <summary>The cost of looking a document up, in elements.</summary>
    private const int MatchCost = 40;

    private const int HashedBytesPerElement = 32;

    public IndexContent Content => content;

    /// <summary>Maps the keys of <see cref="IndexTree.Ids"/> to the results of the <see cref="DocumentHasher"/>.</summary>
    public Tree Fingerprints { get; set; }

    public long MatchingBytes => matchingBytes;

    /// <summary>Returns true if the contents have a document exactly as it is now. They then keep it.</summary>
    public bool TryMatch(CollectionItem document, ref long work)
    {
        if (hasher.FingerprintOf(document) is not { } fingerprint) return false;
        work -= document.Elements.Bytes / HashedBytesPerElement;
        return TryMatch(document, fingerprint, ref work);
    }

    /// <summary>
    /// Like <see cref="TryMatch(CollectionItem, ref long)"/>, for a document that was saved with tiering. It reads no value.
    /// </summary>
    public bool TryMatchOutline(Item document, ref long work) =>
        hasher.OutlineFingerprintOf(document) is { } fingerprint && TryMatch(document, fingerprint, ref work);

    private bool TryMatch(Item document, ulong fingerprint, ref long work)
    {
        work -= MatchCost;
        var start = IndexContent.IdKey(stackalloc byte[sizeof(uint) + DocumentId.Bytes], document.Hash, id: 0);
        for (var saved = Fingerprints.Find(start); saved.MoveNext() && saved.Key.StartsWith(start[..sizeof(uint)]);)
            if (MemoryMarshal.Read<ulong>(saved.Value) == fingerprint) return content.Unmatched!.Remove(DocumentId.In(saved.Key));
        return false;
    }
}
