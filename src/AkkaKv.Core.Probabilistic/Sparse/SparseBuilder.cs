using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic;

/// <summary>Builds the tree of a <see cref="SparseValue"/> from elements in the order of their keys.</summary>
internal sealed class SparseBuilder
{
    private readonly TreeBuilder _tree = new();

    public void Add(ulong key, ReadOnlySpan<byte> value) =>
        Invariant.Holds(_tree.TryAdd(SparseValue.Encode(key, stackalloc byte[sizeof(ulong)]), value, isOrdered: true));

    /// <summary>Adds bytes of a region, and leaves out the chunks of zeroes.</summary>
    /// <param name="index">The index of the chunk at which the bytes begin.</param>
    public void Add(Region region, ReadOnlySpan<byte> bytes, long index = 0)
    {
        for (; !bytes.IsEmpty; index++)
        {
            var chunk = bytes[..Math.Min(bytes.Length, SparseValue.ChunkBytes)];
            if (chunk.ContainsAnyExcept((byte)0)) Add(region.KeyOf(index), chunk);
            bytes = bytes[chunk.Length..];
        }
    }

    /// <summary>Adds the header and returns the tree. The builder cannot be used afterwards.</summary>
    public Tree Complete(ReadOnlySpan<byte> header) =>
        _tree.Complete().Put(SparseValue.Encode(SparseValue.HeaderKey, stackalloc byte[sizeof(ulong)]), header, writer: null);
}
