using System.Numerics;

namespace AkkaKv.Core.State;

/// <summary>How much of the memory of some tables can be on disk, and how much is.</summary>
/// <param name="OffloadableBytes">See <see cref="KeySize.OffloadableBytes"/>.</param>
/// <param name="DirtyBytes">The part of that which needs another checkpoint first.</param>
/// <param name="SavedBytes">The part that is cold on this server.</param>
/// <param name="Stubs">The number of cold values.</param>
/// <param name="AlwaysResidentCollectionBytes">
/// What the <see cref="KeyTable.LargeCollectionBytes"/> take if all separate values are cold.
/// </param>
/// <param name="ResidentCollectionBytes">What they take on this server.</param>
/// <param name="OverrideBytes">See <see cref="TableFiles.OverrideBytes"/>.</param>
internal readonly record struct TierSize(
    long OffloadableBytes, long DirtyBytes, long SavedBytes, long Stubs, long AlwaysResidentCollectionBytes, long ResidentCollectionBytes,
    long OverrideBytes)
    : IAdditionOperators<TierSize, TierSize, TierSize>
{
    public static TierSize operator +(TierSize left, TierSize right) => new(
        left.OffloadableBytes + right.OffloadableBytes, left.DirtyBytes + right.DirtyBytes, left.SavedBytes + right.SavedBytes,
        left.Stubs + right.Stubs, left.AlwaysResidentCollectionBytes + right.AlwaysResidentCollectionBytes,
        left.ResidentCollectionBytes + right.ResidentCollectionBytes, left.OverrideBytes + right.OverrideBytes);

    public static TierSize Of(KeyTable table) => new(
        table.Files.OffloadableBytes, table.Files.DirtyOffloadableBytes, table.Heap.Stubs.SavedBytes, table.Heap.Stubs.Count,
        table.LargeCollectionBytes - table.OffloadableCollectionBytes, table.LargeCollectionBytes - table.Heap.Stubs.SavedCollectionBytes,
        table.Files.OverrideBytes);
}
