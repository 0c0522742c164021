using System.Numerics;

namespace AkkaKv.Core.State;

/// <summary>How much of the memory of some tables can be on disk, and how much is.</summary>
/// <param name="SeparableBytes">See <see cref="KeySize.SeparableBytes"/>.</param>
/// <param name="DirtyBytes">The part of that which needs another checkpoint first.</param>
/// <param name="SavedBytes">The part that is cold on this server.</param>
/// <param name="Stubs">The number of cold values.</param>
/// <param name="FloorCollectionBytes">What the <see cref="KeyTable.LargeCollectionBytes"/> take if all separate values are cold.</param>
/// <param name="ResidentCollectionBytes">What they take on this server.</param>
internal readonly record struct TierSize(
    long SeparableBytes, long DirtyBytes, long SavedBytes, long Stubs, long FloorCollectionBytes, long ResidentCollectionBytes)
    : IAdditionOperators<TierSize, TierSize, TierSize>
{
    public static TierSize operator +(TierSize left, TierSize right) => new(
        left.SeparableBytes + right.SeparableBytes, left.DirtyBytes + right.DirtyBytes, left.SavedBytes + right.SavedBytes,
        left.Stubs + right.Stubs, left.FloorCollectionBytes + right.FloorCollectionBytes,
        left.ResidentCollectionBytes + right.ResidentCollectionBytes);

    public static TierSize Of(KeyTable table) => new(
        table.Files.SeparableBytes, table.Files.DirtySeparableBytes, table.Heap.Stubs.SavedBytes, table.Heap.Stubs.Count,
        table.LargeCollectionBytes - table.SeparableCollectionBytes, table.LargeCollectionBytes - table.Heap.Stubs.SavedCollectionBytes);
}
