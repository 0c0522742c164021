using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic;

/// <summary>
/// Makes a <see cref="SparseValue"/> count against the memory limit with its full size from its creation. A short command can allocate
/// many chunks, so the limit could not be enforced while they are written.
/// </summary>
internal sealed class Reservation : ICollectionIndex
{
    /// <summary>A chunk's key, array header and entry in its parent node together take its size divided by this number.</summary>
    private const int OverheadDivisor = 25;

    private Reservation(long memoryBytes) => MemoryBytes = memoryBytes;

    public Tree AuxiliaryElements => default;

    /// <summary>The correction of the tree's estimate. It is negative for a full tree, whose pages are larger than usual.</summary>
    public long MemoryBytes { get; }

    public long ReservedBytes => MemoryBytes;

    /// <summary>Returns the reservation of a value; null if it is so small that it can be stored as a record.</summary>
    /// <param name="fullBytes">The total length of its regions.</param>
    public static Reservation? Of(Tree elements, long fullBytes)
    {
        if (fullBytes <= Page.OnlyPageBytesMax) return null;
        return new(BytesOf(Math.Max(fullBytes, elements.Bytes)) - Tree.HeapBytesOf(elements.Bytes));
    }

    /// <summary>Returns the memory of regions of this total length.</summary>
    public static long BytesOf(long fullBytes) => fullBytes + (fullBytes / OverheadDivisor);
}
