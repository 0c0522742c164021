namespace AkkaKv.Core.State;

/// <summary>
/// What things take on the heap of a 64-bit process, in bytes. An object has a head of 16, an array one of 24, and each ends at a multiple
/// of 8. Where a table has room to spare, an average stands for it: how much there is at a moment depends on what was there before, and
/// differs between replicas.
/// </summary>
internal static class HeapSize
{
    /// <summary>A slot of a table that is between three eighths and three quarters full.</summary>
    public const int Slot = 16;

    /// <summary>A <see cref="State.KeyPartition"/> and the head of its array.</summary>
    public const int Partition = 56;

    /// <summary>A <see cref="State.SmallItem"/> without its bytes.</summary>
    public const int SmallItem = 36;

    /// <summary>A <see cref="State.LargeItem"/> without its arrays.</summary>
    public const int LargeItem = 56;

    /// <summary>A <see cref="State.CollectionItem"/> without its key and its elements.</summary>
    public const int CollectionItem = 96;

    /// <summary>A <see cref="Collections.SortedOrder"/> without its elements.</summary>
    public const int SortedOrder = 40;

    /// <summary>A <see cref="Collections.FieldExpiryIndex"/> without its elements.</summary>
    public const int FieldTimes = 88;

    /// <summary>What an <see cref="ExpiringItem"/> has beyond that, and its place in a heap that doubles when it is full.</summary>
    public const int Expiry = 20;

    /// <summary>What is remembered of a request in a session, without its bytes.</summary>
    public const int Result = 80;

    /// <summary>An array of bytes.</summary>
    public static long OfBytes(int length) => (24L + length + 7) & ~7L;

    /// <summary>
    /// A tree with so many bytes of elements. A large one has a page for each 700 bytes or so, which takes 70 for its head and its place in
    /// the node above.
    /// </summary>
    public static long OfTree(long bytes) => 28 + bytes + (bytes <= Collections.Page.OnlyPageBytesMax ? 0 : bytes / 10);
}
