using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// Heap sizes in a 64-bit process, in bytes. An object has a 16-byte header, an array a 24-byte header, and both are padded to a multiple
/// of 8. Spare capacity in tables is estimated by an average, because the actual amount depends on history and differs between replicas.
/// </summary>
internal static class HeapSize
{
    /// <summary>One item's share of a hash table that is between four ninths and three quarters full.</summary>
    public const int TableCell = 16;

    /// <summary>The entry of a record in the <see cref="ExpiryIndex"/>.</summary>
    public const int ExpiryEntry = 8;

    /// <summary>What an object needs to have an address in a <see cref="SlabHeap"/>.</summary>
    public const int ObjectAddress = 32;

    /// <summary>A <see cref="Collections.SortedOrder"/> without its elements.</summary>
    public const int SortedOrder = 40;

    /// <summary>A <see cref="Collections.FieldExpiryIndex"/> without its elements.</summary>
    public const int FieldTimes = 88;

    /// <summary>The overhead of one result retained in a session, without the reply bytes.</summary>
    public const int Result = 80;

    /// <summary>The unused ends of slabs that the heap's share for the runtime covers.</summary>
    public const int UncountedSlabBytes = 8 * 1024 * 1024;

    /// <summary>A <see cref="KeyPartition"/>, the header of its array, and the cells that are spare while it has few keys.</summary>
    public static MemoryEstimate Partition { get; } = new(Bytes: 88, ObjectBytes: 56);

    /// <summary>
    /// Returns the <see cref="MemoryEstimate.ObjectBytes"/> of a string. Releases up to 0.2.0 kept a short one without an expiry inside its
    /// object, in one of 21 sizes.
    /// </summary>
    public static long OfString(int keyLength, int valueLength, bool hasExpiry)
    {
        const int InlineObject = 36, ObjectWithArrays = 56, Expiry = 20;
        const int FineMax = 268, FineStep = 16, CoarseMax = 524, CoarseStep = 64;
        var bytes = (long)keyLength + valueLength;
        if (hasExpiry || bytes > CoarseMax)
            return TableCell + ObjectWithArrays + OfBytes(keyLength) + OfBytes(valueLength) + (hasExpiry ? Expiry : 0);
        var (max, step) = bytes <= FineMax ? (FineMax, FineStep) : (CoarseMax, CoarseStep);
        return TableCell + InlineObject + max - ((max - bytes) / step * step);
    }

    /// <summary>Returns the <see cref="MemoryEstimate.ObjectBytes"/> of a collection.</summary>
    public static long OfCollection(int keyLength, long elementBytes, long indexBytes)
    {
        const int CollectionObject = 96;
        return TableCell + CollectionObject + OfBytes(keyLength) + Tree.HeapBytesOf(elementBytes) + indexBytes;
    }

    /// <summary>Returns the size of a byte array.</summary>
    public static long OfBytes(int length) => (24L + length + 7) & ~7L;
}
