using System.Numerics;
using static AkkaKv.Core.Operations.LittleEndian;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>The parameters and counters of a cuckoo filter.</summary>
/// <param name="Buckets">The number of buckets of the first sub-filter, a power of two.</param>
/// <param name="BucketSize">The number of fingerprints in a bucket, of one byte each.</param>
/// <param name="IterationsMax">How many fingerprints an insertion may displace.</param>
/// <param name="Expansion">The size of each sub-filter relative to the one before: a power of two, or 0 if there is only one.</param>
internal sealed record CuckooHeader(long Buckets, long BucketSize, long IterationsMax, long Expansion) : IFilterHeader
{
    public const long DefaultCapacity = 1024;
    public const long DefaultBucketSize = 2;
    public const long DefaultIterations = 20;
    public const long DefaultExpansion = 1;

    private const int EncodedBytes = 38;

    /// <summary>The number of items that were added and not deleted.</summary>
    public long Count { get; set; }

    /// <summary>The number of items that were deleted since the last compaction.</summary>
    public long Deletions { get; set; }

    public int Filters { get; set; } = 1;

    public long Bytes
    {
        get
        {
            var bytes = 0L;
            for (var filter = 0; filter < Filters; filter++) bytes += RegionOf(filter).Length;
            return bytes;
        }
    }

    public bool IsValid => Count >= 0 && Deletions >= 0 && Filters is > 0 and <= FilterType.FiltersMax && BitOperations.IsPow2(Buckets)
        && BucketSize is > 0 and <= byte.MaxValue && IterationsMax is > 0 and <= ushort.MaxValue
        && (Expansion == 0 ? Filters == 1 : BitOperations.IsPow2(Expansion) && Expansion <= FilterType.ExpansionMax)
        && Log2BucketsOf(Filters - 1) <= long.Log2(SparseLimits.FilterBytesMax) && Bytes <= SparseLimits.FilterBytesMax;

    /// <summary>Returns the header of an empty filter. The number of buckets and the expansion are rounded up.</summary>
    public static CuckooHeader Create(
        long capacity = DefaultCapacity, long bucketSize = DefaultBucketSize, long iterations = DefaultIterations,
        long expansion = DefaultExpansion) => new(RoundUp(capacity / bucketSize), bucketSize, iterations, RoundUp(expansion));

    public static CuckooHeader Of(SparseValue value) => Parse(value.Header) ?? Create();

    /// <inheritdoc cref="FilterType.Parse"/>
    public static CuckooHeader? Parse(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != EncodedBytes) return null;
        var count = Take(ref bytes);
        var buckets = Take(ref bytes);
        var deletions = Take(ref bytes);
        var filters = Take(ref bytes);
        var header = new CuckooHeader(
            buckets, Take(ref bytes, sizeof(ushort)), Take(ref bytes, sizeof(ushort)), Take(ref bytes, sizeof(ushort)))
        {
            Count = count,
            Deletions = deletions,
            Filters = int.CreateSaturating(filters),
        };
        return header.IsValid ? header : null;
    }

    public long BucketsOf(int filter) => 1L << (int)Log2BucketsOf(filter);

    public Region RegionOf(int filter) => new(filter + 1, BucketsOf(filter) * BucketSize);

    public byte[] Encode()
    {
        var bytes = new byte[EncodedBytes];
        var rest = bytes.AsSpan();
        foreach (var number in (ReadOnlySpan<long>)[Count, Buckets, Deletions, Filters]) Put(ref rest, number);
        foreach (var number in (ReadOnlySpan<long>)[BucketSize, IterationsMax, Expansion]) Put(ref rest, number, sizeof(ushort));
        return bytes;
    }

    private static long RoundUp(long number) => (long)BitOperations.RoundUpToPowerOf2((ulong)number);

    private long Log2BucketsOf(int filter) => long.Log2(Buckets) + (filter * long.Log2(Expansion));
}
