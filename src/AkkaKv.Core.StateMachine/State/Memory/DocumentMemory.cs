using System.Numerics;

namespace AkkaKv.Core.State;

/// <summary>
/// The memory with which derived state may read one document (rule R34). It decides whether the document is indexed, so it follows from the
/// logged limits, and is the same on all replicas.
/// </summary>
internal static class DocumentMemory
{
    /// <summary>The limit in the smallest heap. A document that needs no more is indexed under every limit.</summary>
    public const int BytesMin = 8 * 1024 * 1024;

    /// <summary>The limit in a large heap, and in any heap below level 8.</summary>
    public const int BytesMax = Limits.OrdinaryMemoryBytesMax;

    /// <summary>
    /// Returns half of what a command has on a full store, because buffers double. It is rounded down to a power of two, so that it rarely
    /// changes with the size of the heaps.
    /// </summary>
    public static int Of(Features features, MemoryLimits? limits) => features.LimitsIndexingByHeap && limits is { Servers.Heap: var heap }
        ? 1 << BitOperations.Log2((uint)Math.Clamp(heap.CommandBytes / 2, BytesMin, BytesMax))
        : BytesMax;
}
