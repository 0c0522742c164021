using static AkkaKv.Core.Operations.LittleEndian;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>The parameters and totals of a t-digest. Its merged centroids precede those that wait for a compression.</summary>
/// <param name="Compressions">How often waiting centroids have been merged.</param>
internal readonly record struct TDigestHeader(
    long Compression, double Min = double.MaxValue, double Max = double.MinValue, long Merged = 0, long Unmerged = 0,
    long MergedWeight = 0, long UnmergedWeight = 0, long Compressions = 0)
{
    public const long DefaultCompression = 100;

    /// <summary>A compression sorts six times as many centroids, which takes about a tenth of a second.</summary>
    public const long CompressionMax = 100_000;

    /// <summary>The most observations. Redis's dumps hold weights as doubles, which are exact up to this number.</summary>
    public const long WeightMax = 1L << 53;

    /// <summary>The size of a stored centroid: its mean and its weight.</summary>
    public const int CentroidBytes = sizeof(double) + sizeof(long);

    private const int EncodedBytes = 8 * sizeof(long);

    /// <summary>The number of centroids for which Redis allocates memory. It leaves the last place vacant.</summary>
    public long Capacity => (6 * Compression) + 10;

    /// <summary>The number of centroids that can be added before a compression; negative if one is overdue.</summary>
    public long FreeCount => Capacity - 1 - Count;

    public long Count => Merged + Unmerged;

    public long Weight => MergedWeight + UnmergedWeight;

    public Region Centroids => new(1, Capacity * CentroidBytes);

    public bool IsValid => Compression is > 0 and <= CompressionMax && double.IsFinite(Min) && double.IsFinite(Max) && Compressions >= 0
        && Merged >= 0 && Unmerged >= 0 && Merged <= Capacity - Unmerged
        && MergedWeight >= 0 && UnmergedWeight >= 0 && MergedWeight <= WeightMax - UnmergedWeight;

    public static TDigestHeader Of(SparseValue value) => Parse(value.Header) ?? new(DefaultCompression);

    /// <summary>Decodes a header that is not trusted. Returns null if it is invalid.</summary>
    public static TDigestHeader? Parse(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != EncodedBytes) return null;
        var header = new TDigestHeader(
            Take(ref bytes), TakeDouble(ref bytes), TakeDouble(ref bytes), Take(ref bytes), Take(ref bytes), Take(ref bytes),
            Take(ref bytes), Take(ref bytes));
        return header.IsValid ? header : null;
    }

    /// <summary>Returns the header after a centroid has been appended.</summary>
    public TDigestHeader With(Centroid centroid) => this with
    {
        Min = Math.Min(Min, centroid.Mean),
        Max = Math.Max(Max, centroid.Mean),
        Unmerged = Unmerged + 1,
        UnmergedWeight = UnmergedWeight + centroid.Weight,
    };

    public byte[] Encode()
    {
        var bytes = new byte[EncodedBytes];
        var rest = bytes.AsSpan();
        Put(ref rest, Compression);
        PutDouble(ref rest, Min);
        PutDouble(ref rest, Max);
        foreach (var number in (ReadOnlySpan<long>)[Merged, Unmerged, MergedWeight, UnmergedWeight, Compressions]) Put(ref rest, number);
        return bytes;
    }
}
