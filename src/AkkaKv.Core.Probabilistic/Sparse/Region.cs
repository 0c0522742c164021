namespace AkkaKv.Core.Probabilistic;

/// <summary>One byte array of a <see cref="SparseValue"/>.</summary>
/// <param name="Number">Identifies the array within its value, from 1.</param>
/// <param name="Length">The length in bytes.</param>
internal readonly record struct Region(int Number, long Length)
{
    public long Chunks => (Length + SparseValue.ChunkBytes - 1) / SparseValue.ChunkBytes;

    /// <summary>Returns the key of the element with an index: the region's number, then the index.</summary>
    public ulong KeyOf(long index) => ((ulong)Number << 32) | (uint)index;

    /// <summary>Returns the length of a chunk. Only the last one is shorter than <see cref="SparseValue.ChunkBytes"/>.</summary>
    public int LengthOf(long chunk) => (int)Math.Min(SparseValue.ChunkBytes, Length - (chunk * SparseValue.ChunkBytes));
}
