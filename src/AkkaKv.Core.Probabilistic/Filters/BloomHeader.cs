using AkkaKv.Lua;
using static AkkaKv.Core.Operations.LittleEndian;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>The parameters of one sub-filter of a Bloom filter.</summary>
/// <param name="Bits">The bits that are in use. Sub-filters from old versions of Redis do not use all of their last bytes.</param>
/// <param name="Count">The number of items that were added.</param>
/// <param name="Log2Bits">0, unless an old version of Redis has rounded the bits up to 2 to this power.</param>
internal readonly record struct BloomLayer(
    long Bytes, long Bits, long Count, double ErrorRate, double BitsPerItem, long Hashes, long Capacity, long Log2Bits)
{
    /// <summary>More than the lowest error rate that a double can express needs.</summary>
    private const int HashesMax = 1100;

    /// <summary>Keeps the sums over all sub-filters far from an overflow.</summary>
    private const long CapacityMax = 1L << 50;

    /// <summary>The square of ln 2, with the digits that reproduce the sizes in Redis's dumps.</summary>
    private const double Ln2Squared = 0.480453013918201;
    private const double Ln2 = 0.693147180559945;

    public bool IsValid => Bytes is > 0 and <= SparseLimits.FilterBytesMax && Bits > 0 && Bits <= 8 * Bytes && ErrorRate is > 0 and < 1
        && Hashes is > 0 and <= HashesMax && Capacity is > 0 and <= CapacityMax && Count >= 0 && Count <= Capacity
        && (Log2Bits == 0 || (Log2Bits is > 0 and < 63 && Bits == 1L << (int)Log2Bits));

    /// <summary>Returns an empty sub-filter of the optimal size, in whole words; null if it would be too large.</summary>
    /// <param name="errorRate">At most 0.5.</param>
    public static BloomLayer? For(double capacity, double errorRate)
    {
        var bitsPerItem = -PreciseMath.Log(errorRate) / Ln2Squared;
        if (capacity * bitsPerItem > 8 * SparseLimits.FilterBytesMax) return null;
        var bits = ((long)(capacity * bitsPerItem) + 63) / 64 * 64;
        return new(bits / 8, bits, Count: 0, errorRate, bitsPerItem, (long)Math.Ceiling(Ln2 * bitsPerItem), (long)capacity, Log2Bits: 0);
    }
}

/// <summary>The parameters of a scalable Bloom filter (Almeida et al., 2007), and its sub-filters from the oldest to the newest.</summary>
internal sealed class BloomHeader(long options, long expansion, List<BloomLayer> layers) : IFilterHeader
{
    public const double DefaultErrorRate = 0.01;
    public const long DefaultCapacity = 100;
    public const long DefaultExpansion = 2;

    /// <summary>The option of filters with 64-bit hashes. Only those from the first versions of Redis's module lack it.</summary>
    public const long WideHashes = 4;

    private const long UnroundedSizes = 1;
    private const long NonScaling = 8;
    private const long AllOptions = 15;

    /// <summary>Each sub-filter has this fraction of the error rate of the one before, so that their sum stays below the promise.</summary>
    private const double Tightening = 0.5;

    /// <summary>As in Redis, a higher error rate is lowered to this one.</summary>
    private const double ErrorRateMax = 0.25;

    private const int FixedBytes = 20;
    private const int LayerBytes = 53;

    public long Options => options;

    public long Expansion => expansion;

    public List<BloomLayer> Layers => layers;

    public bool IsScaling => (options & NonScaling) == 0 && expansion > 0;

    public int Filters => layers.Count;

    public long Bytes => Sum(static layer => layer.Bytes);

    public long Count => Sum(static layer => layer.Count);

    public long Capacity => Sum(static layer => layer.Capacity);

    public bool IsValid => (options & ~AllOptions) == 0 && (options & WideHashes) != 0 && expansion is >= 0 and <= uint.MaxValue
        && Filters is > 0 and <= FilterType.FiltersMax && layers.TrueForAll(static layer => layer.IsValid)
        && Bytes <= SparseLimits.FilterBytesMax;

    /// <summary>Returns the header of an empty filter; null if it would be too large.</summary>
    public static BloomHeader? Create(double errorRate, long capacity, long expansion, bool isScaling) =>
        BloomLayer.For(capacity, Math.Min(errorRate, ErrorRateMax) * (isScaling ? Tightening : 1)) is { } layer
            ? new(UnroundedSizes | WideHashes | (isScaling ? 0 : NonScaling), expansion, [layer])
            : null;

    public static BloomHeader Of(SparseValue value) =>
        Parse(value.Header) ?? Create(DefaultErrorRate, DefaultCapacity, DefaultExpansion, isScaling: true)!;

    /// <inheritdoc cref="FilterType.Parse"/>
    public static BloomHeader? Parse(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < FixedBytes) return null;
        var (count, filters) = (Take(ref bytes), Take(ref bytes, sizeof(uint)));
        var (options, expansion) = (Take(ref bytes, sizeof(uint)), Take(ref bytes, sizeof(uint)));
        if (filters > FilterType.FiltersMax || bytes.Length != filters * LayerBytes) return null;
        var header = new BloomHeader(options, expansion, new List<BloomLayer>((int)filters));
        while (!bytes.IsEmpty)
        {
            header.Layers.Add(new BloomLayer(
                Bytes: Take(ref bytes), Bits: Take(ref bytes), Count: Take(ref bytes), ErrorRate: TakeDouble(ref bytes),
                BitsPerItem: TakeDouble(ref bytes), Hashes: Take(ref bytes, sizeof(uint)), Capacity: Take(ref bytes),
                Log2Bits: Take(ref bytes, sizeof(byte))));
        }

        return header.IsValid && header.Count == count ? header : null;
    }

    public Region RegionOf(int filter) => new(filter + 1, layers[filter].Bytes);

    /// <summary>Adds a sub-filter. Returns false if that would exceed a limit.</summary>
    public bool TryGrow()
    {
        var next = BloomLayer.For((double)layers[^1].Capacity * expansion, layers[^1].ErrorRate * Tightening);
        if (next is not { } layer || Filters == FilterType.FiltersMax || Bytes + layer.Bytes > SparseLimits.FilterBytesMax) return false;
        layers.Add(layer);
        return true;
    }

    public byte[] Encode()
    {
        var bytes = new byte[FixedBytes + (Filters * LayerBytes)];
        var rest = bytes.AsSpan();
        Put(ref rest, Count);
        Put(ref rest, Filters, sizeof(uint));
        Put(ref rest, options, sizeof(uint));
        Put(ref rest, expansion, sizeof(uint));
        foreach (var layer in layers)
        {
            Put(ref rest, layer.Bytes);
            Put(ref rest, layer.Bits);
            Put(ref rest, layer.Count);
            PutDouble(ref rest, layer.ErrorRate);
            PutDouble(ref rest, layer.BitsPerItem);
            Put(ref rest, layer.Hashes, sizeof(uint));
            Put(ref rest, layer.Capacity);
            Put(ref rest, layer.Log2Bits, sizeof(byte));
        }

        return bytes;
    }

    private long Sum(Func<BloomLayer, long> figure)
    {
        var sum = 0L;
        foreach (var layer in layers) sum += figure(layer);
        return sum;
    }
}
