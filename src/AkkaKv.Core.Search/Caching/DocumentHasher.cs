using System.IO.Hashing;
using System.Runtime.InteropServices;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Computes the fingerprint of a document: a hash of all that its entries in an index depend on. The version alone would not do. It stays
/// when a field expires, and another database or a restored one may have other values with the same versions.
/// </summary>
/// <param name="secret">Keeps clients from making two documents with one fingerprint.</param>
/// <param name="replacedAt">See <see cref="LiveIndex.ReplacedAt"/>.</param>
internal sealed class DocumentHasher(KeyHash secret, LogIndex replacedAt)
{
    private readonly XxHash3 _hash = new((long)secret.Compute("fingerprint"u8));

    /// <summary>
    /// Returns a fingerprint that needs no value; null for a document that is never cold. Such a document has no expiring fields, so within
    /// one table and between entries, its version and size identify it.
    /// </summary>
    public ulong? OutlineFingerprintOf(Item document)
    {
        if (!DataFileFormat.IsSeparate(document)) return null;
        _hash.Reset();
        _hash.Append(MemoryMarshal.AsBytes([~replacedAt.Value, document.Version.Value, document.ExpireAt, document.SnapshotBytes]));
        _hash.Append(document.Key);
        return _hash.GetCurrentHashAsUInt64();
    }

    /// <summary>Returns null for a document that is too long to hash on the replica's thread. It always counts as changed.</summary>
    public ulong? FingerprintOf(CollectionItem document)
    {
        if (document.Elements.Bytes > DocumentValues.BytesMax) return null;
        _hash.Reset();

        // The work that a path may take follows from the memory.
        _hash.Append(MemoryMarshal.AsBytes([document.Version.Value, document.ExpireAt, document.MemoryBytes, document.Key.Length]));
        _hash.Append(document.Key);
        AppendPages(document.Elements.Root);
        return _hash.GetCurrentHashAsUInt64();
    }

    private void AppendPages(object? node)
    {
        if (Child.ChildrenOf(node) is not { } children)
        {
            _hash.Append(((byte[]?)node).AsSpan());
            return;
        }

        foreach (var child in children) AppendPages(child.Node);
    }
}
