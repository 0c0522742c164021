using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State;

/// <summary>The size of one key, or of several.</summary>
/// <param name="Bytes">The sum of the keys' <see cref="Item.SnapshotBytes"/>.</param>
/// <param name="LargeBytes">The part of that in values that are <see cref="IsLarge"/>.</param>
/// <param name="LongStringBytes">The part of that which is neither in large values nor in records.</param>
/// <param name="OffloadableBytes">The memory that stubs would save in place of all separate values. It is the same on all replicas.</param>
internal readonly record struct KeySize(long Count, long Bytes, long LargeBytes, long LongStringBytes, long OffloadableBytes)
{
    /// <summary>The longest string that is not <see cref="IsLarge"/>. An ordinary entry changes few of these.</summary>
    private const int OrdinaryStringBytesMax = 16 * 1024 * 1024;

    /// <summary>Returns the size of an item that is stored in a table.</summary>
    public static KeySize Of(Item item) => item.Location.Address.IsObject ? OfObject(item) : OfRecord(item.Header!.Value);

    public static KeySize OfRecord(in RecordHeader header) =>
        new(1, RecordItem.SnapshotBytesOf(header), 0, 0, DataFileFormat.IsSeparateRecord(header) ? StubTable.SavedBy(header) : 0);

    public static KeySize OfObject(Item item)
    {
        var (bytes, isLarge) = (item.SnapshotBytes, IsLarge(item));
        return new KeySize(1, bytes, isLarge ? bytes : 0, isLarge ? 0 : bytes, OffloadableBytesOf(item));
    }

    /// <summary>Returns 0 for a key that always stays in memory with its value.</summary>
    public static long OffloadableBytesOf(Item item) => DataFileFormat.IsSeparate(item) ? StubTable.SavedBy(item) : 0;

    /// <summary>Returns true for a value of any size that a cheap command can change, after which all of it must be written.</summary>
    public static bool IsLarge(Item item) =>
        item.Location.Address.IsObject && (item.Type != ItemType.String || item.SnapshotBytes > OrdinaryStringBytesMax);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public KeySize Plus(in KeySize other, int sign) => new(
        Count + (sign * other.Count), Bytes + (sign * other.Bytes), LargeBytes + (sign * other.LargeBytes),
        LongStringBytes + (sign * other.LongStringBytes), OffloadableBytes + (sign * other.OffloadableBytes));
}
