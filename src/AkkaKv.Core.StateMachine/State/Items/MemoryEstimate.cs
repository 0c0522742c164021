using System.Numerics;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// An amount of memory by the formulas of all feature levels. Totals keep both figures, so that raising the level needs no pass over the
/// keys.
/// </summary>
/// <param name="Bytes">The memory as it is stored.</param>
/// <param name="ObjectBytes">The memory if every item were an object. That is the estimate below level 6.</param>
internal readonly record struct MemoryEstimate(long Bytes, long ObjectBytes)
    : IAdditionOperators<MemoryEstimate, MemoryEstimate, MemoryEstimate>
{
    public static MemoryEstimate operator +(MemoryEstimate left, MemoryEstimate right) =>
        new(left.Bytes + right.Bytes, left.ObjectBytes + right.ObjectBytes);

    public static MemoryEstimate operator +(MemoryEstimate left, long bytes) => new(left.Bytes + bytes, left.ObjectBytes + bytes);

    public static MemoryEstimate operator -(MemoryEstimate left, MemoryEstimate right) =>
        new(left.Bytes - right.Bytes, left.ObjectBytes - right.ObjectBytes);

    public static MemoryEstimate operator *(int factor, MemoryEstimate memory) => new(factor * memory.Bytes, factor * memory.ObjectBytes);

    /// <summary>Estimates the item that a header describes. It need not fit in a record.</summary>
    public static MemoryEstimate Of(in RecordHeader header)
    {
        var hasExpiry = header.ExpireAt != Item.NoExpiry;
        var order = header.OrderLength == 0 ? 0 : SortedOrder.MemoryBytesOf(header.OrderLength);
        var objectBytes = header.Type == ItemType.String
            ? HeapSize.OfString(header.KeyLength, header.ValueLength, hasExpiry)
            : HeapSize.OfCollection(header.KeyLength, header.ValueLength, order);
        return header.Fits
            ? new MemoryEstimate(HeapSize.TableCell + SizeClass.BytesOf(header.Class) + (hasExpiry ? HeapSize.ExpiryEntry : 0), objectBytes)
            : OfObject(objectBytes);
    }

    /// <summary>Estimates an item that is stored as an object.</summary>
    public static MemoryEstimate OfObject(long objectBytes) => new(objectBytes + HeapSize.ObjectAddress, objectBytes);

    /// <summary>Returns the figure that counts at a feature level.</summary>
    public long At(Features features) => features.EstimatesRecords ? Bytes : ObjectBytes;
}
