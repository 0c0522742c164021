namespace AkkaKv.Core.State;

/// <summary>
/// Heap sizes in a 64-bit process, in bytes. An object has a 16-byte header, an array a 24-byte header, and both are padded to a multiple
/// of 8. Spare capacity in tables is estimated by an average, because the actual amount depends on history and differs between replicas.
/// </summary>
internal static class HeapSize
{
    /// <summary>One item's share of a hash table that is between three eighths and three quarters full.</summary>
    public const int TableCell = 16;

    /// <summary>A <see cref="State.KeyPartition"/> and the header of its array.</summary>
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

    /// <summary>
    /// The extra fields of an <see cref="ExpiringItem"/>, and its share of the expiry heap, which doubles when it is full.
    /// </summary>
    public const int Expiry = 20;

    /// <summary>The overhead of one result retained in a session, without the reply bytes.</summary>
    public const int Result = 80;

    /// <summary>Returns the size of a byte array.</summary>
    public static long OfBytes(int length) => (24L + length + 7) & ~7L;

    /// <summary>
    /// Returns the size of a tree with the given bytes of elements. A large tree has about one page per 700 bytes, and each page costs 70
    /// bytes for its header and its entry in the parent node.
    /// </summary>
    public static long OfTree(long bytes) => 28 + bytes + (bytes <= Collections.Page.OnlyPageBytesMax ? 0 : bytes / 10);
}
