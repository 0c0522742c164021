namespace AkkaKv.Core.Search;

/// <summary>The part of <see cref="HeapShare.OldVersions"/> that one owner has. Used by one thread at a time.</summary>
internal sealed class OldVersionClaim(HeapTable heap)
{
    /// <summary>The share divided by this number remains to an owner, however much others keep, so that its small readers go on.</summary>
    private const int GuaranteedDivisor = 8;

    private readonly HeapClaim _claim = new(heap, HeapShare.OldVersions);

    public HeapTable Heap => heap;

    public long Bytes
    {
        get => _claim.Bytes;
        set => _claim.Bytes = value;
    }

    /// <summary>The bytes that the owner may add; negative if it must give some up.</summary>
    public long BytesLeft =>
        Math.Max(heap.LeftOf(HeapShare.OldVersions), (heap.LimitOf(HeapShare.OldVersions) / GuaranteedDivisor) - Bytes);
}
